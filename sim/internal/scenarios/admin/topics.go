package admin

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// The model tracks each topic's ID, replicas and configs, each partition's record and byte counts,
// and each broker's rack. The controller chooses IDs and replicas, so the model validates them when
// a topic is created and requires them to stay the same afterward.

func topicsSetup(d *scenario.Draws) scenario.Setup {
	s := randomCluster(d).With("num.partitions", scenario.Pick(d, "1", "2", "3"), "auto.create.topics.enable", scenario.Pick(d, "true", "true", "false"))
	if d.OneIn(8) {
		s = s.With("delete.topic.enable", "false")
	}
	if s.Brokers > 1 {
		s = s.With("default.replication.factor", scenario.Pick(d, "1", "2", "3"))
	}
	s.NodeSettings = make(map[int32][]plan.Setting)
	for id := int32(1); id <= int32(s.Brokers); id++ {
		s.NodeSettings[id] = []plan.Setting{{Name: "broker.rack", Value: firstRack(s.Brokers, id)}}
	}
	return s
}

// firstRack returns a node's initial rack. Only four-node clusters start with racks.
func firstRack(nodes int, id int32) string {
	if nodes < 4 {
		return ""
	}
	return []string{"west", "east", "west", "east"}[id-1]
}

// topic is the model of one topic.
type topic struct {
	id         protocol.UUID
	partitions []partition
}

type partition struct {
	replicas       []int32
	records, bytes int64
}

func (t *topic) replicas() (all [][]int32) {
	for _, p := range t.partitions {
		all = append(all, p.replicas)
	}
	return all
}

// topicsWalk is one run of the admin-topics scenario.
type topicsWalk struct {
	*configModel
	outage
	names     []string // the valid topic names that this run uses
	topics    map[string]*topic
	ids       []protocol.UUID // IDs of all topics ever created
	racks     map[int32]string
	clusterID string
}

const offsetsTopic = "__consumer_offsets"

func playTopics(r *scenario.Run) {
	w := &topicsWalk{configModel: newConfigModel(r), topics: map[string]*topic{}, racks: map[int32]string{}}
	w.names = append(chooseFew(r, []string{"a-0", "azAZ09", "...", "_", "__own", strings.Repeat("n", 249)}, 3), "a", "b", "a.b", "a_b")
	for _, id := range r.Brokers() {
		w.racks[id] = firstRack(len(r.Nodes()), id)
	}
	for range 40 {
		w.step()
		r.Settle()
		scenario.Pick(r, w.checkMetadata, w.checkMetadata, w.checkPages, w.checkCluster, w.checkLogDirs, w.checkConfigs)(scenario.Pick(r, r.Serving()...))
	}
	w.end(r)
	if r.OneIn(6) {
		w.checkRequestLimits()
	}
	for _, id := range r.Brokers() {
		w.checkMetadata(id)
		w.checkLogDirs(id)
	}
}

func (w *topicsWalk) step() {
	r := w.r
	switch {
	case w.isDue(r):
		w.disrupt(r)
	case w.downBroker == 0 && r.OneIn(50):
		id, rack := scenario.Pick(r, r.Brokers()...), scenario.Pick(r, "west", "north", "")
		r.Step("broker %d moves to rack %q", id, rack)
		r.Configure(id, plan.Setting{Name: "broker.rack", Value: rack})
		r.Restart(id)
		w.racks[id] = rack
	case w.topics[offsetsTopic] == nil && r.OneIn(40):
		w.createOffsetsTopic()
	default:
		scenario.Pick(r, w.create, w.create, w.create, w.grow, w.grow, w.remove, w.write, w.write)()
	}
}

// chooseName chooses a random name, usually of an existing topic if exists is set and of a missing
// one otherwise.
func (w *topicsWalk) chooseName(exists bool) string {
	r := w.r
	if r.OneIn(12) {
		return scenario.Pick(r, invalidNames()...)
	}
	for _, name := range scenario.Shuffled(r, w.names) {
		if (w.topics[name] != nil) == exists || r.OneIn(6) {
			return name
		}
	}
	return w.names[0]
}

// invalidNames returns invalid topic names. Most contain a character adjacent to an allowed range.
func invalidNames() []string {
	return []string{"", ".", "..", "a/b", "a:", "@", "[", "`", "{", "a b", "ä", strings.Repeat("n", 250)}
}

// nameErrors returns the errors expected when creating a topic with this name.
func (w *topicsWalk) nameErrors(name string) (errs expectedErrors) {
	plain := strings.NewReplacer(".", "_").Replace
	errs.addIf(slices.Contains(invalidNames(), name) || name == "__cluster_metadata", protocol.ErrInvalidTopicException)
	errs.addIf(w.topics[name] != nil, protocol.ErrTopicAlreadyExists)
	for _, other := range sortedKeys(w.topics) {
		errs.addIf(other != name && plain(other) == plain(name) && w.topics[name] == nil, protocol.ErrInvalidTopicException)
	}
	return errs
}

// adopt adds a new topic to the model, without partitions.
func (w *topicsWalk) adopt(name string) {
	created := w.r.Image().Topics.At(name)
	if created == nil || created.ID.IsZero() || slices.Contains(w.ids, created.ID) {
		w.r.Wrong("new topic %s does not exist or has no unique ID", name)
	}
	w.topics[name], w.ids = &topic{id: created.ID}, append(w.ids, created.ID)
}

// growth describes the partitions that a request adds to a topic.
type growth struct {
	count, factor int
	manual        [][]int32 // nil if the controller chooses the replicas
	isOnlyItem    bool      // no other item of the request has placed replicas
}

// adoptPartitions validates a topic's new partitions and adds them to the model.
func (w *topicsWalk) adoptPartitions(name string, g growth) {
	r, t := w.r, w.topics[name]
	scenario.Same(r, "partition count of "+name, r.Image().Topics.At(name).Partitions.Len(), len(t.partitions)+g.count)
	for i := range g.count {
		p := r.Partition(name, int32(len(t.partitions)))
		if p == nil {
			r.Wrong("%s lacks partition %d", name, len(t.partitions))
		}
		if g.manual != nil {
			scenario.Same(r, "replicas of a new partition of "+name, p.Replicas, g.manual[i])
		} else {
			checkPlacement(r, w.brokerLoads(), t.replicas(), p.Replicas, g.factor, g.isOnlyItem)
		}
		inSync := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return id == w.downBroker })
		scenario.Same(r, "leader, leader epoch and ISR of a new partition of "+name,
			[]any{p.Leader, p.LeaderEpoch, p.ISR}, []any{inSync[0], int32(0), inSync})
		t.partitions = append(t.partitions, partition{replicas: slices.Clone(p.Replicas)})
	}
}

// brokerLoads returns each broker's load across all topics.
func (w *topicsWalk) brokerLoads() (all []brokerLoad) {
	for _, id := range w.r.Brokers() {
		all = append(all, brokerLoad{Broker: id, Rack: w.racks[id], Away: id == w.downBroker})
	}
	for _, name := range sortedKeys(w.topics) {
		all = withLoad(all, w.topics[name].replicas()...)
	}
	return all
}

// createOffsetsTopic triggers the creation of an internal topic. It has its own partition count and
// configs, and partitions cannot be added to it.
func (w *topicsWalk) createOffsetsTopic() {
	r := w.r
	r.Step("send FindCoordinator")
	r.Coordinator(scenario.GroupCoordinator, "group")
	r.AwaitMetadata()
	w.adopt(offsetsTopic)
	w.adoptPartitions(offsetsTopic, growth{count: 2, factor: min(3, len(r.Brokers())), isOnlyItem: true})
	w.dynamic[resource{resourceTopic, offsetsTopic}] = configValues{"cleanup.policy": "compact", "compression.type": "producer", "segment.bytes": "104857600"}
	request := &protocol.CreatePartitionsRequest{Topics: []protocol.CreatePartitionsTopic{{Name: offsetsTopic, Count: 3}}, TimeoutMs: timeoutMs}
	r.Expect(scenario.CallController[*protocol.CreatePartitionsResponse](r, request, scenario.Latest), protocol.ErrInvalidPartitions)
}

// write produces to some partitions. The offsets show that a recreated topic inherits no records
// from its predecessor.
func (w *topicsWalk) write() {
	r, name := w.r, w.chooseName(true)
	if w.topics[name] == nil {
		return
	}
	for i := range w.topics[name].partitions {
		if p := &w.topics[name].partitions[i]; r.Leader(name, int32(i)) > 0 && r.OneIn(2) {
			b := r.Values(strings.Repeat("v", r.Below(100)))
			r.Step("produce to %s-%d", name, i)
			scenario.Same(r, "offset of the record", r.Write(name, int32(i), b), p.records)
			p.records, p.bytes = p.records+1, p.bytes+int64(len(b.Bytes()))
		}
	}
}

// checkRequestLimits validates requests at and above the limit on new partitions per request.
func (w *topicsWalk) checkRequestLimits() {
	const limit = 10_000
	r := w.r
	first, beyond := int32(r.Between(1, limit-1)), r.OneIn(2)
	second, errs := limit-first, expectedErrors{}
	if errs.addIf(beyond, protocol.ErrPolicyViolation); beyond {
		second++
	}
	r.Step("validate %d and %d more partitions", first, second)
	if r.OneIn(2) {
		request := &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, ValidateOnly: true, Topics: []protocol.CreatableTopic{
			{Name: "first", NumPartitions: first, ReplicationFactor: 1}, {Name: "second", NumPartitions: second, ReplicationFactor: 1},
		}}
		errs.check(r, "CreateTopics", scenario.Code(scenario.CallController[*protocol.CreateTopicsResponse](r, request, scenario.Latest)))
		return
	}
	for _, name := range []string{"first", "second"} {
		r.MakeTopicOn(name, [][]int32{r.Brokers()[:1]})
		w.adopt(name)
		w.adoptPartitions(name, growth{count: 1, manual: [][]int32{r.Brokers()[:1]}})
	}
	request := &protocol.CreatePartitionsRequest{TimeoutMs: timeoutMs, ValidateOnly: true, Topics: []protocol.CreatePartitionsTopic{
		{Name: "first", Count: 1 + first}, {Name: "second", Count: 1 + second},
	}}
	errs.check(r, "CreatePartitions", scenario.Code(scenario.CallController[*protocol.CreatePartitionsResponse](r, request, scenario.Latest)))
}
