package replicas

// In this scenario idempotent producers fill producer.state.max.entries, which differs between the
// brokers. Checkpoints are frequent, so that the producer state reaches them as increments.

import (
	"fmt"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

const (
	producerLimitConfig = "producer.state.max.entries"
	limitedTopic        = "limited"
	limitedPartitions   = 6
)

// producerLimitOf returns the limit that a broker is started with.
func producerLimitOf(broker int32) int { return 30 + 5*int(broker) }

func producerLimitSetup(d *scenario.Draws) scenario.Setup {
	s := scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3), NodeSettings: map[int32][]plan.Setting{}}
	for id := int32(1); id <= int32(s.Brokers); id++ {
		s.NodeSettings[id] = []plan.Setting{{Name: producerLimitConfig, Value: strconv.Itoa(producerLimitOf(id))}}
	}
	return s.With("journal.checkpoint.bytes", "16384")
}

// producerEntry is the model of one producer in one partition.
type producerEntry struct {
	partition int32
	last      *scenario.Batch
	offset    int64 // of the last batch
}

// producerLimitModel tracks the entries of a topic that has a replica on every broker.
type producerLimitModel struct {
	run     *scenario.Run
	entries []*producerEntry
	others  int // entries of other topics
	nextID  int64
	limitOf func(broker int32) int
}

func playProducerLimit(r *scenario.Run) {
	m := &producerLimitModel{run: r, nextID: 1 << 20, limitOf: producerLimitOf}
	r.MakeTopic(limitedTopic, limitedPartitions)
	r.MakeTopic("transactional", 1)
	commit := m.beginTransaction("transactional")
	for range 3 {
		m.produceRandomly(50)
		id := scenario.Pick(r, r.Brokers()...)
		r.Step("broker %d restarts with %d entries", id, len(m.entries))
		r.Restart(id)
		r.Calm()
		for _, e := range m.entries {
			m.retry(e)
		}
	}
	r.Step("a transaction commits offsets and ends, at the limit")
	commit()

	r.Step("the limit is raised")
	const raised = 55
	r.Set(scenario.BrokerSettings, "", producerLimitConfig, strconv.Itoa(raised))
	r.Calm()
	m.limitOf = func(int32) int { return raised }
	m.produceRandomly(40)

	r.Step("deleting the topic frees its entries")
	r.DeleteTopic(limitedTopic)
	r.MakeTopic(limitedTopic, limitedPartitions)
	m.entries = nil
	m.produceRandomly(5)
}

// produceRandomly sends batches of new and of known producers.
func (m *producerLimitModel) produceRandomly(batches int) {
	for range batches {
		if len(m.entries) == 0 || m.run.OneIn(2) {
			m.addProducer()
			continue
		}
		e := scenario.Pick(m.run, m.entries...)
		next := *e.last.Producer
		next.Sequence++
		e.last = m.run.Values("value")
		e.last.Producer = &next
		e.offset = m.run.Write(limitedTopic, e.partition, e.last)
	}
}

// addProducer sends the first batch of a producer, which is rejected if the leader is at its limit.
func (m *producerLimitModel) addProducer() {
	e := &producerEntry{partition: int32(m.run.Below(limitedPartitions)), last: m.run.Values("value")}
	m.nextID++
	e.last.Producer = &scenario.Producer{ID: m.nextID}
	leader := m.run.Leader(limitedTopic, e.partition)
	if len(m.entries)+m.others < m.limitOf(leader) {
		e.offset = m.run.Write(limitedTopic, e.partition, e.last)
		m.entries = append(m.entries, e)
		return
	}
	request := m.run.ProduceRequest(limitedTopic, e.partition, e.last.Bytes())
	m.run.Expect(scenario.Call[*protocol.ProduceResponse](m.run.To(leader), request, scenario.Latest), protocol.ErrPolicyViolation)
	m.run.Write(limitedTopic, e.partition, m.run.Values("no producer ID"))
}

// retry resends a producer's last batch, which must be recognized as a duplicate.
func (m *producerLimitModel) retry(e *producerEntry) {
	what := fmt.Sprintf("offset of the retried batch of producer %d", e.last.Producer.ID)
	scenario.Same(m.run, what, m.run.Write(limitedTopic, e.partition, e.last), e.offset)
}

// beginTransaction writes a transactional batch to the topic. The returned function commits an
// offset in the transaction, which adds an entry to an internal topic, and commits the transaction.
func (m *producerLimitModel) beginTransaction(topic string) (commit func()) {
	const id = "limited"
	producer := ops.InitTransactions(m.run, id, 15*time.Minute)
	m.run.Calm()
	batch := m.run.Values("value")
	batch.Producer, batch.Transactional = &producer, true
	request := m.run.ProduceRequest(topic, 0, batch.Bytes())
	request.TransactionalId = protocol.String(id)
	m.run.Expect(scenario.Call[*protocol.ProduceResponse](m.run.To(m.run.Leader(topic, 0)), request, scenario.Latest))
	m.others++

	return func() {
		// FindCoordinator creates __consumer_offsets, and the transaction coordinator rejects the
		// topic until it has learned of it.
		m.run.Coordinator(scenario.GroupCoordinator, id)
		m.run.Calm()
		offsets := protocol.NewTxnOffsetCommitRequest()
		offsets.TransactionalId, offsets.GroupId = id, id
		offsets.ProducerId, offsets.ProducerEpoch = producer.ID, producer.Epoch
		offsets.Topics = []protocol.TxnOffsetCommitRequestTopic{{Name: topic, Partitions: []protocol.TxnOffsetCommitRequestPartition{{}}}}
		const addsPartitionVersion = 5
		m.run.Expect(scenario.CallCoordinator[*protocol.TxnOffsetCommitResponse](m.run, scenario.GroupCoordinator, id, offsets, addsPartitionVersion))
		m.others++
		ops.EndTransaction(m.run, id, producer, true, scenario.Latest)
		m.run.AwaitMarkersRecorded(id)
	}
}
