package admin

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/replica"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// The model tracks each partition's start and end offsets, each group's committed offsets, and what
// each process has received, sent and rejected since it started. A topic's counters are dropped
// with the topic.

type topicPartition struct {
	topic string
	index int32
}

// logOffsets holds the offsets of a partition. Consumers see the records below visible.
type logOffsets struct {
	start, highWatermark, end int64
	sequence                  int32 // sequence number of the idempotent producer's next record
}

// counters holds the counters of one process.
type counters struct {
	topics        map[string]*replica.Traffic // ReplicatedBytes is a lower bound on what followers fetched
	produceErrors map[protocol.Error]int64
	produces      int64
}

func (c *counters) traffic(topic string) *replica.Traffic {
	if c.topics[topic] == nil {
		c.topics[topic] = &replica.Traffic{}
	}
	return c.topics[topic]
}

// metricsWalk is one run of the admin-metrics scenario.
type metricsWalk struct {
	r *scenario.Run
	outage
	partitions []topicPartition
	logs       map[topicPartition]*logOffsets
	minISR     map[string]int
	committed  map[string]map[topicPartition]int64 // by group
	processes  map[*core.Broker]*counters
	producer   int64
}

// maxBatchBytes is the max.message.bytes of the topics.
const maxBatchBytes = 2000

func playMetrics(r *scenario.Run) {
	w := &metricsWalk{
		r: r, partitions: []topicPartition{{"a", 0}, {"a", 1}, {"a-0", 0}, {"b", 0}, {"b", 1}}, logs: map[topicPartition]*logOffsets{}, minISR: map[string]int{},
		committed: map[string]map[topicPartition]int64{"one": {}, "two": {}}, processes: map[*core.Broker]*counters{},
	}
	for _, topic := range []string{"a", "a-0", "b"} {
		w.createTopic(topic)
	}
	request := protocoltest.InitProducerID("", 0)
	response := scenario.CallWithRetry[*protocol.InitProducerIdResponse](r.Any, request, scenario.Latest, protocol.ErrCoordinatorLoadInProgress)
	r.Expect(response)
	w.producer = response.ProducerId
	for range 50 {
		w.step(scenario.Pick(r, w.partitions...))
		if r.OneIn(2) {
			r.Settle()
			w.check(scenario.Pick(r, r.Serving()...))
		}
	}
	w.endOutage()
	for _, id := range r.Brokers() {
		w.check(id)
	}
	if len(r.Nodes()) == 1 {
		checkConnections(r)
	}
}

func (w *metricsWalk) counters(broker int32) *counters {
	process := w.r.Process(broker)
	if w.processes[process] == nil {
		w.processes[process] = &counters{topics: map[string]*replica.Traffic{}, produceErrors: map[protocol.Error]int64{}}
	}
	return w.processes[process]
}

func (w *metricsWalk) createTopic(topic string) {
	r := w.r
	factor := r.Between(1, min(3, len(r.Brokers())))
	var replicas [][]int32
	for _, at := range w.partitions {
		if at.topic == topic {
			replicas, w.logs[at] = append(replicas, scenario.Shuffled(r, r.Brokers())[:factor]), &logOffsets{}
		}
	}
	w.minISR[topic] = r.Between(1, 3)
	r.MakeTopicOn(topic, replicas, "min.insync.replicas", fmt.Sprint(w.minISR[topic]), "max.message.bytes", fmt.Sprint(maxBatchBytes))
}

func (w *metricsWalk) step(at topicPartition) {
	r := w.r
	switch isDue := w.isDue(r); {
	case isDue && w.downBroker != 0:
		w.endOutage()
	case isDue:
		r.Sleep(time.Second) // lets followers learn the high watermark, which a new leader below min ISR cannot advance
		w.disrupt(r)
	case w.downBroker == 0 && r.OneIn(25):
		w.recreateTopic(at.topic)
	case w.downBroker == 0 && r.OneIn(20):
		r.Step("change the leader of %v", at)
		r.ElectLeader(at.topic, at.index, scenario.Pick(r, r.Partition(at.topic, at.index).ISR...))
	case r.Leader(at.topic, at.index) > 0:
		scenario.Pick(r, w.write, w.write, w.write, w.write, w.read, w.read, w.commit, w.commit, w.deleteRecords)(at)
	}
}

// endOutage ends the current outage, after which all records are committed.
func (w *metricsWalk) endOutage() {
	w.end(w.r)
	for _, at := range w.partitions {
		w.logs[at].highWatermark = w.logs[at].end
	}
}

// recreateTopic deletes a topic and creates a new one with the same name.
func (w *metricsWalk) recreateTopic(topic string) {
	r := w.r
	r.Step("delete and recreate topic %s", topic)
	r.DeleteTopic(topic)
	for _, id := range r.Brokers() {
		delete(w.counters(id).topics, topic)
	}
	for _, group := range sortedKeys(w.committed) {
		maps.DeleteFunc(w.committed[group], func(at topicPartition, _ int64) bool { return at.topic == topic })
	}
	w.createTopic(topic)
}

// isUnderMinISR reports whether a partition has fewer in-sync replicas than acks=all requires.
func (w *metricsWalk) isUnderMinISR(at topicPartition) bool {
	p := w.r.Partition(at.topic, at.index)
	return len(p.ISR) < min(w.minISR[at.topic], len(p.Replicas))
}

// write produces a batch, which may be rejected. A retried batch must be counted only once.
func (w *metricsWalk) write(at topicPartition) {
	r, p, log := w.r, w.r.Partition(at.topic, at.index), w.logs[at]
	b := r.Values(slices.Repeat([]string{strings.Repeat("v", scenario.Pick(r, 0, 30, 100, 100, maxBatchBytes))}, r.Between(1, 4))...)
	b.Codec, b.Producer = scenario.Pick(r, scenario.Uncompressed, scenario.Snappy), &scenario.Producer{ID: w.producer, Sequence: log.sequence}
	bytes := b.Bytes()
	request, to := r.ProduceRequest(at.topic, at.index, bytes), p.Leader
	if w.isUnderMinISR(at) && r.OneIn(2) {
		request.Acks = 1
	} else if r.OneIn(8) {
		to = scenario.Pick(r, r.Serving()...)
	}
	var errs expectedErrors
	errs.addIf(len(bytes) > maxBatchBytes, protocol.ErrMessageTooLarge)
	errs.addIf(to != p.Leader, protocol.ErrNotLeaderOrFollower)
	errs.addIf(request.Acks != 1 && w.isUnderMinISR(at), protocol.ErrNotEnoughReplicas)
	r.Step("produce %d bytes to %v on broker %d with acks=%d", len(bytes), at, to, request.Acks)
	c := w.counters(to)
	for range scenario.Pick(r, 1, 1, 2) {
		c.produces++
		if code := produce(r, to, request).ErrorCode; !errs.check(r, "produce", code) {
			c.produceErrors[code]++
		}
	}
	if len(errs) > 0 {
		return
	}
	t, size, records := c.traffic(at.topic), int64(len(bytes)), int64(len(b.Records))
	t.ProducedRecords, t.ProducedBytes, t.ProducedBatches = t.ProducedRecords+records, t.ProducedBytes+size, t.ProducedBatches+1
	if log.end, log.sequence = log.end+records, log.sequence+int32(records); request.Acks != 1 {
		log.highWatermark, t.ReplicatedBytes = log.end, t.ReplicatedBytes+size*int64(len(p.ISR)-1)
	}
}

func (w *metricsWalk) read(at topicPartition) {
	r, log, leader := w.r, w.logs[at], w.r.Leader(at.topic, at.index)
	request := r.FetchRequest(at.topic, at.index, int64(r.Between(int(log.start), int(log.highWatermark))))
	request.Topics[0].Partitions[0].PartitionMaxBytes = scenario.Pick[int32](r, 100, 1<<20)
	r.Step("fetch %v", at)
	response := scenario.Call[*protocol.FetchResponse](r.To(leader), request, r.Version(request, 0, scenario.Latest))
	r.Expect(response, protocol.ErrNone, protocol.ErrOffsetNotAvailable)
	w.counters(leader).traffic(at.topic).FetchedBytes += int64(len(response.Responses[0].Partitions[0].Records.Bytes))
}

// commit commits an offset, which may be before the partition's start or beyond its end.
func (w *metricsWalk) commit(at topicPartition) {
	r, group := w.r, scenario.Pick(w.r, sortedKeys(w.committed)...)
	offset := int64(r.Below(int(w.logs[at].end) + 2))
	row := protocol.OffsetCommitRequestPartition{PartitionIndex: at.index, CommittedOffset: offset, CommittedLeaderEpoch: -1}
	request := protocoltest.OffsetCommit(group, at.topic, row)
	request.Topics[0].TopicId = r.TopicID(at.topic)
	r.Step("group %s commits %d in %v", group, offset, at)
	r.Expect(scenario.CallCoordinator[*protocol.OffsetCommitResponse](r, scenario.GroupCoordinator, group, request, scenario.Latest))
	w.committed[group][at] = offset
}

// deleteRecords advances a partition's log start offset. It keeps the last record so that the
// partition retains the producer's state.
func (w *metricsWalk) deleteRecords(at topicPartition) {
	r, log := w.r, w.logs[at]
	if w.downBroker != 0 || log.start+1 >= log.highWatermark {
		return
	}
	log.start = int64(r.Between(int(log.start)+1, int(log.highWatermark)-1))
	r.Step("delete the records of %v below %d", at, log.start)
	ops.DeleteRecords(r, at.topic, at.index, log.start)
}
