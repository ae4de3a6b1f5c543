package workload

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
)

// CompactedTopicPlan configures a CompactedTopic. The topic has one partition.
type CompactedTopicPlan struct {
	Topic              string
	SegmentBytes       string
	TombstoneRetention time.Duration // 0: tombstones may be removed at any time
	CompactionEnabled  bool          // the log cleaner is enabled
	StopAt             task.Instant
}

// CompactedTopic repeatedly overwrites and deletes a small set of keys, and occasionally reads the
// whole topic. As the topic's only client, it knows which records must survive compaction.
type CompactedTopic struct {
	client    *client.Client
	plan      CompactedTopicPlan
	model     *ledger.CompactionChecker
	producers [3]idempotentProducer
	writes    uint64
	finishing bool // Finish was called
	done      bool
}

// idempotentProducer is the state of one of the workload's producers. The first writes most
// batches, so that compaction reaches the last batches of the others.
type idempotentProducer struct {
	id             int64
	epoch          int16
	sequence       int32 // sequence of the next record
	lastBatch      []byte
	lastBaseOffset int64 // base offset of lastBatch
}

// StartCompactedTopic starts the workload.
func StartCompactedTopic(c *client.Client, plan CompactedTopicPlan) *CompactedTopic {
	k := &CompactedTopic{client: c, plan: plan, model: ledger.NewCompactionChecker()}
	k.model.Subjects = c.Hooks().Subjects
	c.Go("compacted topic", k.run)
	return k
}

// Finish requests the final check.
func (k *CompactedTopic) Finish() { k.finishing = true }

// Done reports whether the final check has completed.
func (k *CompactedTopic) Done() bool { return k.done }

func (k *CompactedTopic) run(t *task.Task) {
	k.createTopic(t, "cleanup.policy", "compact")
	for i := range k.producers {
		k.producers[i].sequence = k.client.FirstSequence(uint64(i))
		k.initProducerID(t, &k.producers[i])
	}
	for k.client.Now() < k.plan.StopAt {
		k.writeRandomBatch(t)
		if k.client.Random(25, StreamCompactedTopic, k.writes, 7) == 0 {
			k.resendLastBatch(t, &k.producers[k.client.Random(uint64(len(k.producers)), StreamCompactedTopic, k.writes, 8)])
		}
		if k.client.Random(25, StreamCompactedTopic, k.writes, 1) == 0 {
			k.check(t)
		}
		t.Sleep(k.client.Now().Add(time.Duration(k.client.Random(uint64(150*time.Millisecond), StreamCompactedTopic, k.writes, 2))))
	}
	for !k.finishing {
		t.Sleep(k.client.Now().Add(100 * time.Millisecond))
	}
	k.check(t)
	if k.plan.CompactionEnabled && k.singleBroker() {
		k.checkCompactionCompletes(t)
		k.check(t)
	}
	k.done = true
}

// retryOnLeader sends a request to the partition's leader until ok accepts the response.
func retryOnLeader[T protocol.Message](k *CompactedTopic, t *task.Task, request protocol.Message, version int16, ok func(T) bool) {
	retryOn(k, t, func() string {
		if k.singleBroker() {
			return k.client.Brokers()[0]
		}
		address, _ := k.client.Leader(t, k.partition())
		return address
	}, request, version, ok)
}

func (k *CompactedTopic) partition() ledger.Partition { return ledger.Partition{Topic: k.plan.Topic} }

// retryOn sends a request to the broker that target returns until ok accepts the response.
func retryOn[T protocol.Message](k *CompactedTopic, t *task.Task, target func() string, request protocol.Message, version int16, ok func(T) bool) {
	for {
		address := target()
		reply, err := k.client.SharedConn(address, true).Send(request, version, client.RequestTimeout).Wait(t)
		k.client.Hooks().CountOperation()
		if err == nil {
			ok := ok(reply.Message.(T))
			if reply.Release(); ok {
				return
			}
		}
		k.client.ForgetLeader(k.partition(), address)
		k.client.BackOff(t)
	}
}

func (k *CompactedTopic) singleBroker() bool { return len(k.client.Brokers()) == 1 }

func (k *CompactedTopic) createTopic(t *task.Task, configs ...string) {
	topic := protocoltest.Topic(k.plan.Topic, 1, -1, append(configs, "internal.segment.bytes", k.plan.SegmentBytes)...)
	request := protocoltest.CreateTopics(time.Second, topic)
	retryOn(k, t, k.client.RandomBroker, request, 7, func(m *protocol.CreateTopicsResponse) bool {
		return m.Topics[0].ErrorCode == protocol.ErrNone || m.Topics[0].ErrorCode == protocol.ErrTopicAlreadyExists
	})
}

func (k *CompactedTopic) initProducerID(t *task.Task, h *idempotentProducer) {
	retryOnLeader(k, t, protocoltest.InitProducerID("", time.Minute), 4, func(m *protocol.InitProducerIdResponse) bool {
		if h.id, h.epoch = m.ProducerId, m.ProducerEpoch; m.ErrorCode != protocol.ErrNone {
			return false
		}
		k.client.Hooks().Ledger.RecordProducerID(h.id)
		return true
	})
}

// writeRandomBatch writes one batch and waits for its acknowledgment.
func (k *CompactedTopic) writeRandomBatch(t *task.Task) {
	k.writes++
	h := &k.producers[0]
	if k.client.Random(20, StreamCompactedTopic, k.writes, 9) == 0 {
		h = &k.producers[1+k.client.Random(uint64(len(k.producers)-1), StreamCompactedTopic, k.writes, 10)]
	}
	b := record.NewBuilder(nil, 0, -1)
	b.SetProducer(h.id, h.epoch, h.sequence)
	now := k.client.Hooks().WallClock()
	var records []ledger.KeyedRecord
	for i := range 1 + k.client.Random(3, StreamCompactedTopic, k.writes, 3) {
		keys := uint64(9)
		if k.client.Random(3, StreamCompactedTopic, k.writes, 11, i) == 0 {
			keys = 200 // most of these keys are rarely overwritten
		}
		r := ledger.KeyedRecord{Key: fmt.Sprint("key ", k.client.Random(keys, StreamCompactedTopic, k.writes, 4, i)), Deletes: k.client.Random(5, StreamCompactedTopic, k.writes, 5, i) == 0}
		var value []byte
		if !r.Deletes {
			value = fmt.Appendf(nil, "%d.%d %0*d", k.writes, i, int(k.client.Random(400, StreamCompactedTopic, k.writes, 6, i)), 0)
			r.Value = string(value)
		}
		b.Append(now, []byte(r.Key), value)
		records = append(records, r)
	}
	k.produceAndRecord(t, h, b, records, now)
}

// produceAndRecord sends the batch in b and adds its records, with their offsets, to the model.
func (k *CompactedTopic) produceAndRecord(t *task.Task, h *idempotentProducer, b *record.Builder, records []ledger.KeyedRecord, now int64) {
	h.sequence = client.SequenceAfter(h.sequence, int32(len(records)))
	h.lastBatch = b.Finish(0)
	h.lastBaseOffset = k.sendLastBatch(t, h)
	for i, r := range records {
		r.Offset = h.lastBaseOffset + int64(i)
		k.model.RecordWrite(r, now)
	}
}

// sendLastBatch sends the producer's last batch until it is acknowledged, and returns its base
// offset.
func (k *CompactedTopic) sendLastBatch(t *task.Task, h *idempotentProducer) (base int64) {
	request := protocoltest.Produce(k.plan.Topic, 0, h.lastBatch, time.Second)
	retryOnLeader(k, t, request, 9, func(m *protocol.ProduceResponse) bool {
		row := &m.Responses[0].PartitionResponses[0]
		base = row.BaseOffset
		return row.ErrorCode == protocol.ErrNone
	})
	return base
}

// resendLastBatch sends a producer's last batch again, as after a lost response. The broker must
// detect the duplicate even if compaction has removed its records.
func (k *CompactedTopic) resendLastBatch(t *task.Task, h *idempotentProducer) {
	if h.lastBatch == nil {
		return
	}
	k.model.CheckRetry(h.lastBaseOffset, k.sendLastBatch(t, h), func(invariant, detail string) { k.client.Hooks().Violate(invariant, k.describe(detail)) })
}

// maxReadAttempts is the number of full reads that must fail the check before it reports a
// violation. One read can race with the removal of a tombstone.
const maxReadAttempts = 3

// check reads the whole topic and compares it with the model.
func (k *CompactedTopic) check(t *task.Task) {
	for try := 1; ; try++ {
		after := k.client.Hooks().WallClock() - k.plan.TombstoneRetention.Milliseconds()
		ok := k.model.Check(k.readAll(t), after, func(invariant, detail string) {
			if try == maxReadAttempts {
				k.client.Hooks().Violate(invariant, k.describe(detail))
			}
		})
		if ok || try == maxReadAttempts {
			return
		}
	}
}

// readAll reads the topic from its start to its end.
func (k *CompactedTopic) readAll(t *task.Task) (all []ledger.KeyedRecord) {
	for position, end := int64(0), k.model.End(); position < end; {
		request := protocoltest.Fetch(k.plan.Topic, 0, position)
		request.MaxWaitMs = 100
		retryOnLeader(k, t, request, 11, func(m *protocol.FetchResponse) bool {
			if len(m.Responses) != 1 || m.Responses[0].Partitions[0].ErrorCode != protocol.ErrNone {
				return false
			}
			row := &m.Responses[0].Partitions[0]
			end = max(end, row.HighWatermark)
			next, err := ledger.ReadKeyed(row.Records.Bytes, position, func(r ledger.KeyedRecord) { all = append(all, r) })
			if err != nil {
				k.client.Hooks().Violate("CorruptBatch", k.describe(err.Error()))
			}
			moved := next > position
			position = next
			return moved || position >= end // a new leader does not know the high watermark at once
		})
	}
	return all
}

// describe adds the topic to the detail of a violation.
func (k *CompactedTopic) describe(detail string) string {
	return k.client.Hooks().Subjects.Sprintf("%s: %s", violation.Topic(k.plan.Topic), detail)
}
