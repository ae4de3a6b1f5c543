package controller

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// partitionsMax is how many partitions one request may add, as in Kafka. A topic may have more: they come with several requests.
const partitionsMax = 10_000

// CreateTopics makes topics, each one or none. Records of all of them are one batch.
func (c *Controller) CreateTopics(m *protocol.CreateTopicsRequest) (records []protocol.Record, answer *protocol.CreateTopicsResponse) {
	answer = &protocol.CreateTopicsResponse{}
	count := make(map[string]int)
	for i := range m.Topics {
		count[m.Topics[i].Name]++
	}
	partitions, bytes, there := 0, 0, topicsThere{c.settingsFor(""), c.collisions(m.Topics), c.places()}
	for i := range m.Topics {
		asked := &m.Topics[i]
		row := protocol.CreatableTopicResult{}
		row.Default()
		row.Name, row.ErrorMessage = asked.Name, protocol.NullString{}
		var given []string
		for k := range asked.Configs {
			bytes += listBytes(metadata.ResourceTopic, asked.Configs[k].Name, asked.Configs[k].Value)
			given = append(given, asked.Configs[k].Name)
		}
		var of []protocol.Record
		err := checkLists(bytes)
		if err == nil {
			of, err = c.createTopic(asked, count[asked.Name] > 1, &row, i, there)
		}
		if partitions += int(max(row.NumPartitions, 0)); err == nil && partitions > partitionsMax {
			err = refuse(protocol.ErrPolicyViolation, "more than %d partitions in one request", partitionsMax)
		}
		if err != nil {
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.Error())
			row.NumPartitions, row.ReplicationFactor = -1, -1
		} else if row.ErrorMessage = withoutEffect(metadata.ResourceTopic, given); !m.ValidateOnly {
			records = append(records, of...)
		}
		answer.Topics = append(answer.Topics, row)
	}
	return records, answer
}

// refusal is why a topic is not made.
type refusal struct {
	code protocol.Error
	text string
}

func (r *refusal) Error() string { return r.text }

func refuse(code protocol.Error, format string, args ...any) *refusal {
	return &refusal{code, fmt.Sprintf(format, args...)}
}

// checkName says whether a topic may be called so.
func checkName(name string) *refusal {
	if err := metadata.CheckTopicName(name); err != nil {
		return refuse(protocol.ErrInvalidTopicException, "%v", err)
	}
	if name == "__cluster_metadata" {
		return refuse(protocol.ErrInvalidTopicException, "topic name %q is reserved", name)
	}
	return nil
}

// topicsThere is what new topics meet.
type topicsThere struct {
	defaults  *config.Settings
	colliding map[string]string // see collisions
	places    []Place           // for the replicas of all
}

func (c *Controller) createTopic(asked *protocol.CreatableTopic, twice bool, row *protocol.CreatableTopicResult, index int,
	there topicsThere,
) ([]protocol.Record, *refusal) {
	if twice {
		return nil, refuse(protocol.ErrInvalidRequest, "topic %q is named twice in this request", asked.Name)
	}
	if err := checkName(asked.Name); err != nil {
		return nil, err
	}
	if _, ok := c.image.Topics.Get(asked.Name); ok {
		return nil, refuse(protocol.ErrTopicAlreadyExists, "topic %q already exists", asked.Name)
	}
	if other, ok := there.colliding[plain(asked.Name)]; ok {
		return nil, refuse(protocol.ErrInvalidTopicException, "topic name %q collides with %q: metric names can't tell . from _", asked.Name, other)
	}
	assignments, refused := c.assign(asked, there.places)
	if refused != nil {
		return nil, refused
	}
	id := c.newTopicID(index)
	records := []protocol.Record{at(0, &protocol.TopicRecord{Name: asked.Name, TopicId: id})}
	given, related := make(map[string]string), false
	for _, setting := range asked.Configs {
		if !setting.Value.Valid {
			return nil, refuse(protocol.ErrInvalidConfig, "setting %q of topic %q has no value", setting.Name, asked.Name)
		}
		if _, known := config.FindTopic(setting.Name); !known && index >= hintedMax {
			return nil, refuse(protocol.ErrInvalidConfig, "topic %q: there is no topic setting %s", asked.Name, setting.Name)
		}
		if err := c.options.ValidateConfig(setting.Name, setting.Value.Value); err != nil {
			return nil, refuse(protocol.ErrInvalidConfig, "topic %q: %v", asked.Name, err)
		}
		given[setting.Name], related = setting.Value.Value, related || config.IsRelated(setting.Name)
		records = append(records, at(0, &protocol.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: asked.Name, Name: setting.Name, Value: setting.Value,
		}))
	}
	settings := there.defaults.OfTopic(func(name string) (string, bool) { v, ok := given[name]; return v, ok })
	if err := settings.Check(); err != nil && related { // a topic is not refused because the brokers' defaults contradict each other
		return nil, refuse(protocol.ErrInvalidConfig, "topic %q: %v", asked.Name, err)
	}
	for i, replicas := range assignments {
		records = append(records, at(partitionVersion, c.newPartition(id, int32(i), replicas)))
	}
	row.TopicId, row.NumPartitions, row.ReplicationFactor = id, int32(len(assignments)), int16(len(assignments[0]))
	if row.Configs = []protocol.CreatableTopicConfigs{}; index < describedMax {
		row.Configs = describe(settings)
	}
	return records, nil
}

// hintedMax is of how many topics an answer says which setting may have been meant: to compare a name with all others takes long.
const hintedMax = 100

// describedMax is of how many topics an answer tells the settings: they are many times as long as the request.
const describedMax = 1000

// describe returns the settings as who makes a topic is told them (KIP-525).
func describe(settings config.TopicSettings) (rows []protocol.CreatableTopicConfigs) {
	for _, d := range settings.Describe() {
		rows = append(rows, protocol.CreatableTopicConfigs{
			Name: d.Name, Value: protocol.NullString{Value: d.Value, Valid: d.HasValue}, ConfigSource: int8(d.Source),
		})
	}
	return rows
}

// newPartition is the record of a new partition: all of its replicas that may lead are in sync, and the first leads.
func (c *Controller) newPartition(topic protocol.UUID, id int32, replicas []int32) *protocol.PartitionRecord {
	partition := &protocol.PartitionRecord{}
	partition.Default()
	partition.PartitionId, partition.TopicId, partition.LeaderEpoch, partition.PartitionEpoch = id, topic, 0, 0
	partition.Replicas, partition.Isr, partition.Leader = replicas, c.alive(replicas), c.alive(replicas)[0]
	for _, id := range replicas {
		partition.Directories = append(partition.Directories, c.directoryFor(id))
	}
	return partition
}

// collisions returns the topics whose names differ from those that are asked for only in . and _, as Kafka forbids, by their plain
// names. It is one look at all topics, however many are asked for.
func (c *Controller) collisions(all []protocol.CreatableTopic) map[string]string {
	asked, colliding := make(map[string]bool), make(map[string]string)
	for i := range all {
		if strings.ContainsAny(all[i].Name, "._") {
			asked[plain(all[i].Name)] = true
		}
	}
	if len(asked) == 0 {
		return nil
	}
	for other := range c.image.Topics.All {
		if name := plain(other); asked[name] {
			colliding[name] = other
		}
	}
	return colliding
}

// plain returns a topic's name as metrics have it.
func plain(name string) string { return strings.ReplaceAll(name, ".", "_") }

// alive returns those of the brokers that may lead.
func (c *Controller) alive(ids []int32) []int32 {
	var alive []int32
	for _, id := range ids {
		if c.mayLead(id) {
			alive = append(alive, id)
		}
	}
	return alive
}

// newTopicID draws an id nobody has, and none of those Kafka keeps for itself.
func (c *Controller) newTopicID(index int) protocol.UUID {
	for try := uint64(0); ; try++ {
		id := protocol.UUID(c.random.UUID(env.StreamTopicID, uint64(c.image.End), uint64(index), try))
		reserved := id.IsZero() || id == protocol.MetadataTopicID()
		if !reserved && id.String()[0] != '-' && c.image.Topic(id) == nil {
			return id
		}
	}
}

// assign returns the replicas of every partition.
func (c *Controller) assign(asked *protocol.CreatableTopic, places []Place) ([][]int32, *refusal) {
	if len(asked.Assignments) > 0 {
		return c.manual(asked)
	}
	partitions, factor := asked.NumPartitions, asked.ReplicationFactor
	if partitions == -1 {
		partitions = c.options.NumPartitions
	}
	if factor == -1 {
		factor = c.options.ReplicationFactor
	}
	if partitions < 1 || partitions > partitionsMax {
		return nil, refuse(protocol.ErrInvalidPartitions, "%d partitions: want 1 to %d, or -1 for the default", asked.NumPartitions, partitionsMax)
	}
	return spread(places, nil, int(partitions), int(factor))
}

// manual checks an assignment given by the client.
func (c *Controller) manual(asked *protocol.CreatableTopic) ([][]int32, *refusal) {
	if asked.NumPartitions != -1 || asked.ReplicationFactor != -1 {
		return nil, refuse(protocol.ErrInvalidRequest, "topic %q gives an assignment and also partitions or a replication factor", asked.Name)
	}
	all := make([][]int32, len(asked.Assignments))
	for _, a := range asked.Assignments {
		if a.PartitionIndex < 0 || int(a.PartitionIndex) >= len(all) || all[a.PartitionIndex] != nil {
			return nil, refuse(protocol.ErrInvalidReplicaAssignment, "partitions of an assignment are 0 to %d, each once", len(all)-1)
		}
		if len(a.BrokerIds) == 0 || len(a.BrokerIds) != len(asked.Assignments[0].BrokerIds) {
			return nil, refuse(protocol.ErrInvalidReplicaAssignment, "every partition has the same number of replicas, at least one")
		}
		if err := c.checkReplicas(int(a.PartitionIndex), a.BrokerIds); err != nil {
			return nil, err
		}
		all[a.PartitionIndex] = a.BrokerIds
	}
	return all, nil
}

// checkReplicas says what is wrong with a partition's brokers as a client gave them.
func (c *Controller) checkReplicas(partition int, ids []int32) *refusal {
	for k, id := range ids {
		if _, ok := c.image.Brokers.Get(id); !ok || slices.Contains(ids[:k], id) {
			return refuse(protocol.ErrInvalidReplicaAssignment, "partition %d: broker %d is unknown or named twice", partition, id)
		}
	}
	if len(c.alive(ids)) == 0 {
		return refuse(protocol.ErrInvalidReplicaAssignment, "partition %d: all of its brokers are fenced", partition)
	}
	return nil
}
