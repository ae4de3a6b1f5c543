package tiered

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// producer is an idempotent or transactional producer of one partition.
type producer struct {
	next            scenario.Producer
	transactionalID string       // "" for an idempotent producer
	transaction     *transaction // the latest one, or nil
	last            *batch       // nil until it has written
}

func (h *harness) newProducer(p *partition, isTransactional bool) *producer {
	x := &producer{}
	if isTransactional {
		x.transactionalID = fmt.Sprintf("%v-%d", p, len(p.producers))
	}
	x.next = ops.NewProducer(h.Run, x.transactionalID)
	p.producers = append(p.producers, x)
	return x
}

func (x *producer) isInTransaction() bool { return x.transaction != nil && x.transaction.isOpen }

// writeAs appends a batch of the producer, and begins a transaction if it needs one.
func (h *harness) writeAs(p *partition, x *producer) {
	if x.transactionalID != "" && !x.isInTransaction() {
		ops.AddPartition(h.Run, x.transactionalID, x.next, p.topic, p.index)
		x.transaction = &transaction{first: p.end, isOpen: true}
	}
	b, identity := h.randomBatch(), x.next
	b.Producer, b.Transactional, b.LeaderEpoch = &identity, x.transactionalID != "", h.leaderEpoch(p)
	p.skipGap(h.leaderEpoch(p))
	scenario.Same(h.Run, "base offset of a producer's batch", h.produce(p, h.leader(p), &b, x.transactionalID), p.end)
	x.last = p.append(b, x.transaction)
	x.next.Sequence += int32(len(b.Records))
}

// endTransaction commits or aborts the producer's open transaction. The model copies the marker
// from the log, because the coordinator chooses its timestamp.
func (h *harness) endTransaction(p *partition, x *producer) {
	t := x.transaction
	t.isOpen, t.isAborted = false, !h.OneIn(3)
	h.Step("end the transaction from offset %d of %v (abort: %t)", t.first, p, t.isAborted)
	ops.EndTransaction(h.Run, x.transactionalID, x.next, !t.isAborted, ops.ExplicitTxnVersion)
	h.AwaitMarkersRecorded(x.transactionalID)
	got := h.ReadBatches(p.topic, p.index, p.end, false)
	if len(got) != 1 || !got[0].Control || got[0].Commits() == t.isAborted || got[0].Producer.ID != x.next.ID {
		h.Wrong("%v from offset %d: got %d batches, want only the marker of producer %d (abort: %t)", p, p.end, len(got), x.next.ID, t.isAborted)
	}
	p.append(got[0], nil)
}

func (h *harness) endTransactions(p *partition) {
	for _, x := range p.producers {
		if x.isInTransaction() {
			h.endTransaction(p, x)
		}
	}
}

// writeMixed takes that many steps, each of which appends a batch of any of the partition's
// producers, a batch without a producer, or a marker.
func (h *harness) writeMixed(p *partition, steps int) {
	for range steps {
		switch x := scenario.Pick(h, p.producers...); {
		case h.OneIn(3):
			h.write(p, 1)
		case x.isInTransaction() && h.OneIn(2):
			h.endTransaction(p, x)
		default:
			h.writeAs(p, x)
		}
	}
}

// checkProducers checks that the leader knows each producer whose last batch is not deleted, and
// recognizes a duplicate of that batch.
func (h *harness) checkProducers(p *partition) {
	active := ops.ActiveProducers(h.Run, p.topic, p.index)
	for _, x := range p.producers {
		if x.last == nil || x.last.First < p.start {
			continue
		}
		if x.transactionalID == "" {
			duplicate := x.last.Batch
			scenario.Same(h.Run, "base offset of a duplicate batch", h.produce(p, h.leader(p), &duplicate, ""), x.last.First)
		}
		i := slices.IndexFunc(active, func(s protocol.ProducerState) bool { return s.ProducerId == x.next.ID })
		if i < 0 {
			h.Wrong("the leader of %v does not know producer %d, which wrote offset %d", p, x.next.ID, x.last.First)
		}
		scenario.Same(h.Run, "last sequence and open transaction of a producer",
			[]any{active[i].LastSequence, active[i].CurrentTxnStartOffset >= 0},
			[]any{x.next.Sequence - 1, x.isInTransaction()})
	}
}
