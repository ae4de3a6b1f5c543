package storage

import (
	"testing"

	"barnabas/sim/simdisk"
)

// The log start passes an abort marker that is still in the tail, from which the state at the anchor
// and the state after a truncation are computed.
func TestDeletedAbortedTransactionDoesNotReturn(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	for _, p := range [][]byte{newTransactionalBatch(1, 0), newMarker(1, false), newBatch(0, 1, 0, "v"), newBatch(0, 1, 0, "w")} {
		appendTransactional(t, r, l, p)
	}
	r.step(func() {
		l.AdvanceHighWatermark(3)
		l.AdvanceStart(2)
		l.Truncate(3)
	})
	if got := l.producers.Txns.Aborted(); len(got) > 0 {
		t.Errorf("aborted transactions after a truncation: got %v, want none", got)
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if got := r.mustOpen().Find(topic, 0).producers.AnchorTxns.Aborted(); len(got) > 0 {
		t.Errorf("aborted transactions in the checkpoint: got %v, want none", got)
	}
}

// A follower restarts its log at the leader's log start offset, which may lie inside a batch.
func TestFirstBatchBelowTheLogStartKeepsItsProducer(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		l.Reset(1)
		mustAppendAsFollower(l, newIdempotentBatch(9, 0, 0, 3))
		l.AdvanceHighWatermark(3)
	})
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if got := r.mustOpen().Find(topic, 0).producers.Len(); got != 1 {
		t.Errorf("producers after a restart: got %d, want 1", got)
	}
}
