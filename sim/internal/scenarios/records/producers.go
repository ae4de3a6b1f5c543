package records

// Each partition has one idempotent and two transactional producers, and the model tracks their
// sequence numbers and last batches. They exist for what they leave in the log: producer state,
// markers, aborted transactions, and a last stable offset below the log end.

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

const producersPerPartition = 3 // the first one is not transactional

type producerModel struct {
	next            *scenario.Producer // nil until it has a producer ID
	transactionalID string
	openTxn         *transaction
	lastRow         produceRow     // the last batch as sent
	lastStored      scenario.Batch // the last batch as stored
}

// maxExplicitTxnProduceVersion is the last Produce version in which a producer adds partitions to
// its transaction explicitly.
const maxExplicitTxnProduceVersion = 11

func (w *harness) producerFor(p *partition, slot int) *producerModel {
	x := &p.producerSlots[slot]
	if x.next != nil {
		return x
	}
	if slot > 0 {
		x.transactionalID = fmt.Sprintf("%v-%x-%d", p, p.id[:2], slot)
	}
	producer := ops.NewProducer(w.Run, x.transactionalID)
	x.next = &producer
	return x
}

// assignSequence gives a batch the producer's ID, epoch and next sequence number. The topic must be
// going to accept the batch.
func (x *producerModel) assignSequence(b *scenario.Batch) {
	producer := *x.next
	b.Producer, b.Transactional = &producer, x.transactionalID != ""
	x.next.Sequence += int32(len(b.Records))
}

// writeIdempotent writes a batch with the partition's idempotent producer.
func (w *harness) writeIdempotent(p *partition) {
	x, b := w.producerFor(p, 0), w.nextBatch(p)
	x.assignSequence(b)
	w.write(p, b)
	x.lastRow, x.lastStored = newProduceRow(p, b), p.batches[len(p.batches)-1]
}

// resendLastBatch resends the idempotent producer's last batch, which must get the same response as
// the first time.
func (w *harness) resendLastBatch(p *partition) {
	x := &p.producerSlots[0]
	if x.lastRow.partition == nil || x.lastStored.First < p.start {
		return
	}
	q := w.sendProduce(w.leader(p), minProduceVersionWithZstd, x.lastRow)
	if code, _ := w.expectedProduceError(q, x.lastRow); code != protocol.ErrNone { // the topic's configs have changed
		w.checkProduceResponse(q)
		return
	}
	row := w.awaitProduceResponse(q)[0]
	scenario.Same(w.Run, "error and offset of a duplicate batch",
		[]any{row.ErrorCode, row.BaseOffset}, []any{protocol.ErrNone, x.lastStored.First})
	if p.usesLogAppendTime() && x.lastStored.LogAppendTime {
		scenario.Same(w.Run, "log append time of a duplicate batch", row.LogAppendTimeMs, x.lastStored.MaxTime)
	}
}

// stepTransaction makes one of the partition's transactional producers write a batch or end its
// transaction.
func (w *harness) stepTransaction(p *partition) {
	x := w.producerFor(p, w.Between(1, producersPerPartition-1))
	if x.openTxn != nil && !w.OneIn(3) {
		w.endTransaction(p, x)
		return
	}
	ops.AddPartition(w.Run, x.transactionalID, *x.next, p.name, p.index)
	if x.openTxn == nil {
		x.openTxn = &transaction{producer: x.next.ID, first: p.end, marker: noMarker}
		p.transactions = append(p.transactions, x.openTxn)
	}
	b := w.nextBatch(p)
	x.assignSequence(b)
	produceRows := []produceRow{newProduceRow(p, b)}
	request := produceRequest(produceRows, -1)
	request.TransactionalId = protocol.String(x.transactionalID)
	w.checkProduceResponse(w.sendProduceAs(w.leader(p), request, maxExplicitTxnProduceVersion, produceRows))
}

// endTransaction commits or aborts a transaction. The model copies the marker from the log, because
// the coordinator chooses its timestamp.
func (w *harness) endTransaction(p *partition, x *producerModel) {
	t := x.openTxn
	x.openTxn, t.marker, t.aborted = nil, p.end, !w.OneIn(3)
	w.Step("end the transaction that starts at offset %d of %v (abort: %t)", t.first, p, t.aborted)
	ops.EndTransaction(w.Run, x.transactionalID, *x.next, !t.aborted, ops.ExplicitTxnVersion)
	w.awaitEnd(p, p.end+1)
	w.AwaitMarkersRecorded(x.transactionalID)
	got := w.ReadBatches(p.name, p.index, p.end, false)
	if len(got) != 1 || !got[0].Control || got[0].Commits() == t.aborted || got[0].Producer.ID != t.producer {
		w.Wrong("%v from offset %d: got %d batches, want only the marker of producer %d (abort: %t)", p, p.end, len(got), t.producer, t.aborted)
	}
	p.appendBatch(got[0])
	t.stable = p.readLimit(true)
}
