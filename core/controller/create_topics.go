package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// maxPartitionsPerRequest limits the partitions that one request may add, as in Kafka. A topic can
// get more through several requests.
const maxPartitionsPerRequest = 10_000

// CreateTopics creates topics, each of which succeeds or fails as a whole. The records of all
// topics form one batch.
func (c *Controller) CreateTopics(m *protocol.CreateTopicsRequest) (records []protocol.Record, response *protocol.CreateTopicsResponse) {
	response = &protocol.CreateTopicsResponse{}
	count := make(map[string]int)
	for i := range m.Topics {
		count[m.Topics[i].Name]++
	}
	partitions, bytes, ctx := 0, 0, creationContext{c.brokerConfig(""), c.collidingTopics(m.Topics), c.topicsByLowerCase(), c.placementBrokers()}
	for i := range m.Topics {
		request := &m.Topics[i]
		row := protocol.CreatableTopicResult{}
		row.Default()
		row.Name, row.ErrorMessage = request.Name, protocol.NullString{}
		var given []string
		for k := range request.Configs {
			bytes += listBytes(metadata.ResourceTopic, request.Configs[k].Name, request.Configs[k].Value)
			given = append(given, request.Configs[k].Name)
		}
		var topicRecords []protocol.Record
		err := checkListBytes(bytes)
		if err == nil {
			topicRecords, err = c.createTopic(request, count[request.Name] > 1, &row, i, ctx)
		}
		if partitions += int(max(row.NumPartitions, 0)); err == nil && partitions > maxPartitionsPerRequest {
			err = apiErrorf(protocol.ErrPolicyViolation, "more than %d partitions in one request", maxPartitionsPerRequest)
		}
		if err != nil {
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.Error())
			row.NumPartitions, row.ReplicationFactor = -1, -1
		} else if row.ErrorMessage = ignoredConfigsMessage(metadata.ResourceTopic, given); !m.ValidateOnly {
			records = append(records, topicRecords...)
		}
		if err == nil && ctx.byLowerCase != nil {
			ctx.byLowerCase[strings.ToLower(request.Name)] = request.Name
		}
		response.Topics = append(response.Topics, row)
	}
	return records, response
}

// apiError is an error code with a message, for one item of a request.
type apiError struct {
	code    protocol.Error
	message string
}

func (r *apiError) Error() string { return r.message }

func apiErrorf(code protocol.Error, format string, args ...any) *apiError {
	return &apiError{code, fmt.Sprintf(format, args...)}
}

// checkTopicName validates the name of a new topic.
func checkTopicName(name string) *apiError {
	if err := metadata.CheckTopicName(name); err != nil {
		return apiErrorf(protocol.ErrInvalidTopicException, "%v", err)
	}
	if name == "__cluster_metadata" {
		return apiErrorf(protocol.ErrInvalidTopicException, "topic name %q is reserved", name)
	}
	return nil
}

// creationContext is the state shared by the topics of one CreateTopics request.
type creationContext struct {
	defaults    *config.Settings
	colliding   map[string]string // existing topics whose names differ from a requested one only in '.' and '_'
	byLowerCase map[string]string // see topicsByLowerCase; updated as topics are created
	brokers     []BrokerLoad      // broker loads, updated as replicas are placed
}

func (c *Controller) createTopic(request *protocol.CreatableTopic, isDuplicate bool, row *protocol.CreatableTopicResult, index int,
	ctx creationContext,
) ([]protocol.Record, *apiError) {
	if isDuplicate {
		return nil, apiErrorf(protocol.ErrInvalidRequest, "topic %q appears twice in the request", request.Name)
	}
	if err := checkTopicName(request.Name); err != nil {
		return nil, err
	}
	if _, ok := c.image.Topics.Get(request.Name); ok {
		return nil, apiErrorf(protocol.ErrTopicAlreadyExists, "topic %q already exists", request.Name)
	}
	if other, ok := ctx.colliding[metricName(request.Name)]; ok {
		return nil, apiErrorf(protocol.ErrInvalidTopicException, "topic name %q collides with %q, because metric names do not distinguish '.' from '_'", request.Name, other)
	}
	if other, ok := ctx.byLowerCase[strings.ToLower(request.Name)]; ok {
		return nil, apiErrorf(protocol.ErrInvalidTopicException,
			"topic name %q collides with %q, because the data directory's file system is case-insensitive", request.Name, other)
	}
	assignments, assignErr := c.assignReplicas(request, ctx.brokers)
	if assignErr != nil {
		return nil, assignErr
	}
	id := c.newTopicID(index)
	records := []protocol.Record{versioned(0, &protocol.TopicRecord{Name: request.Name, TopicId: id})}
	given, related := make(map[string]string), false
	for _, cfg := range request.Configs {
		if !cfg.Value.Valid {
			return nil, apiErrorf(protocol.ErrInvalidConfig, "config %q of topic %q has a null value", cfg.Name, request.Name)
		}
		if _, known := config.FindTopic(cfg.Name); !known && index >= maxTopicsWithHints {
			return nil, apiErrorf(protocol.ErrInvalidConfig, "topic %q: unknown topic config %s", request.Name, cfg.Name)
		}
		if err := c.options.ValidateConfig(cfg.Name, cfg.Value.Value); err != nil {
			return nil, apiErrorf(protocol.ErrInvalidConfig, "topic %q: %v", request.Name, err)
		}
		given[cfg.Name], related = cfg.Value.Value, related || config.HasCrossConstraint(cfg.Name)
		records = append(records, versioned(0, &protocol.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: request.Name, Name: cfg.Name, Value: cfg.Value,
		}))
	}
	settings := ctx.defaults.OfTopic(func(name string) (string, bool) { v, ok := given[name]; return v, ok })
	// a conflict among the brokers' defaults does not fail the topic
	if err := settings.Check(); err != nil && related {
		return nil, apiErrorf(protocol.ErrInvalidConfig, "topic %q: %v", request.Name, err)
	}
	if err := settings.CheckTiered(false); err != nil {
		return nil, apiErrorf(protocol.ErrInvalidConfig, "topic %q: %v", request.Name, err)
	}
	for i, replicas := range assignments {
		records = append(records, versioned(partitionRecordVersion, c.newPartition(id, int32(i), replicas)))
	}
	factor := len(assignments[0])
	if goal := c.creationGoal(request, factor); goal > 0 {
		records = append(records, metadata.GoalRecord(id, goal))
	}
	row.TopicId, row.NumPartitions, row.ReplicationFactor = id, int32(len(assignments)), int16(factor)
	if row.Configs = []protocol.CreatableTopicConfigs{}; index < maxTopicsWithConfigs {
		row.Configs = describeConfigs(settings.WithDefaultMinISR(c.image.DefaultMinISR(factor)))
	}
	return records, nil
}

// maxTopicsWithHints limits the topics per response that get a "did you mean" hint for an unknown
// config, because computing one is expensive.
const maxTopicsWithHints = 100

// maxTopicsWithConfigs limits the topics per response whose configs are returned, because they are
// many times larger than the request.
const maxTopicsWithConfigs = 1000

// describeConfigs returns a topic's configs for the CreateTopics response (KIP-525).
func describeConfigs(settings config.TopicSettings) (rows []protocol.CreatableTopicConfigs) {
	for _, d := range settings.Describe() {
		rows = append(rows, protocol.CreatableTopicConfigs{
			Name: d.Name, Value: protocol.NullString{Value: d.Value, Valid: d.HasValue}, ConfigSource: int8(d.Source),
		})
	}
	return rows
}

// newPartition returns the record of a new partition. Its active replicas form the ISR, and the
// first of them leads.
func (c *Controller) newPartition(topic protocol.UUID, id int32, replicas []int32) *protocol.PartitionRecord {
	partition := &protocol.PartitionRecord{}
	partition.Default()
	partition.PartitionId, partition.TopicId, partition.LeaderEpoch, partition.PartitionEpoch = id, topic, c.image.NewPartitionEpoch(), 0
	partition.Replicas, partition.Isr, partition.Leader = replicas, c.activeBrokers(replicas), c.activeBrokers(replicas)[0]
	for _, id := range replicas {
		partition.Directories = append(partition.Directories, c.directoryFor(id))
	}
	return partition
}

// collidingTopics returns the existing topics whose names differ from a requested name only in '.'
// and '_', which Kafka forbids, keyed by metricName. It scans the topics once per request.
func (c *Controller) collidingTopics(all []protocol.CreatableTopic) map[string]string {
	requested, colliding := make(map[string]bool), make(map[string]string)
	for i := range all {
		if strings.ContainsAny(all[i].Name, "._") {
			requested[metricName(all[i].Name)] = true
		}
	}
	if len(requested) == 0 {
		return nil
	}
	for other := range c.image.Topics.All {
		if name := metricName(other); requested[name] {
			colliding[name] = other
		}
	}
	return colliding
}

// topicsByLowerCase returns the existing topics by their names in lower case, or nil if the file
// system is case-sensitive.
func (c *Controller) topicsByLowerCase() map[string]string {
	if !c.options.IsCaseInsensitive {
		return nil
	}
	topics := make(map[string]string)
	for name := range c.image.Topics.All {
		topics[strings.ToLower(name)] = name
	}
	return topics
}

// metricName returns a topic's name as it appears in Kafka's metrics.
func metricName(name string) string { return strings.ReplaceAll(name, ".", "_") }

// activeBrokers returns the brokers among ids that are active.
func (c *Controller) activeBrokers(ids []int32) []int32 {
	var alive []int32
	for _, id := range ids {
		if c.isActive(id) {
			alive = append(alive, id)
		}
	}
	return alive
}

// newTopicID generates an unused topic ID that Kafka does not reserve.
func (c *Controller) newTopicID(index int) protocol.UUID {
	for try := uint64(0); ; try++ {
		id := protocol.UUID(c.random.UUID(env.StreamTopicID, uint64(c.image.End), uint64(index), try))
		reserved := id.IsZero() || id == protocol.MetadataTopicID()
		if !reserved && id.String()[0] != '-' && c.image.Topic(id) == nil {
			return id
		}
	}
}

// assignReplicas returns the replicas of every partition.
func (c *Controller) assignReplicas(request *protocol.CreatableTopic, brokers []BrokerLoad) ([][]int32, *apiError) {
	if len(request.Assignments) > 0 {
		return c.manualAssignment(request)
	}
	partitions, factor := request.NumPartitions, request.ReplicationFactor
	if partitions == -1 {
		partitions = c.options.NumPartitions
	}
	if factor == -1 {
		factor = cmp.Or(c.options.ReplicationFactor, int16(c.image.CapReplicas(metadata.DefaultReplicas)))
	}
	if partitions < 1 || partitions > maxPartitionsPerRequest {
		return nil, apiErrorf(protocol.ErrInvalidPartitions, "invalid partition count %d: must be 1 to %d, or -1 for the default", request.NumPartitions, maxPartitionsPerRequest)
	}
	return c.placePartitions(request.Name, brokers, nil, int(partitions), int(factor))
}

// manualAssignment validates and returns the client's replica assignment.
func (c *Controller) manualAssignment(request *protocol.CreatableTopic) ([][]int32, *apiError) {
	if request.NumPartitions != -1 || request.ReplicationFactor != -1 {
		return nil, apiErrorf(protocol.ErrInvalidRequest, "topic %q: a manual assignment cannot be combined with a partition count or replication factor", request.Name)
	}
	all := make([][]int32, len(request.Assignments))
	for _, a := range request.Assignments {
		if a.PartitionIndex < 0 || int(a.PartitionIndex) >= len(all) || all[a.PartitionIndex] != nil {
			return nil, apiErrorf(protocol.ErrInvalidReplicaAssignment, "a manual assignment must list each of the partitions 0 to %d once", len(all)-1)
		}
		if len(a.BrokerIds) == 0 || len(a.BrokerIds) != len(request.Assignments[0].BrokerIds) {
			return nil, apiErrorf(protocol.ErrInvalidReplicaAssignment, "all partitions must have the same number of replicas, at least one")
		}
		if err := c.checkReplicas(int(a.PartitionIndex), a.BrokerIds); err != nil {
			return nil, err
		}
		all[a.PartitionIndex] = a.BrokerIds
	}
	return all, nil
}

// checkReplicas validates a partition's replicas in a manual assignment.
func (c *Controller) checkReplicas(partition int, ids []int32) *apiError {
	for k, id := range ids {
		if _, ok := c.image.Brokers.Get(id); !ok || slices.Contains(ids[:k], id) {
			return apiErrorf(protocol.ErrInvalidReplicaAssignment, "partition %d: broker %d is unknown or listed twice", partition, id)
		}
	}
	if len(c.activeBrokers(ids)) == 0 {
		return apiErrorf(protocol.ErrInvalidReplicaAssignment, "partition %d: all of its brokers are fenced or shutting down", partition)
	}
	return c.checkNotCordoned(partition, ids)
}
