package storage

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// Kafka's files do not list commit markers. A follower that truncates one must not keep treating the
// transaction's records as committed, whether or not the import has read the marker.
func TestTruncationAfterAnImportKeepsNoUndecidedRecordsStable(t *testing.T) {
	for _, laterBatches := range []int{0, 20} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		r.step(func() {
			d.Vote([]byte("a vote"), nil)
			mustAppendAsLeader(d.Create([16]byte{15: 1}, 0, MetadataDir), newBatch(0, 1, 0, "metadata"), 0)
			_ = d.Create(topic, 0, "orders-0").CheckTransactionFormat() // it requests the format
		})
		r.advance(time.Second)
		r.step(func() {
			mustAppendAsLeader(r.replica(0), newTransactionalBatch(7, 0), 0)
			mustAppendAsLeader(r.replica(0), newMarker(7, true), 0)
			for range laterBatches {
				mustAppendAsLeader(r.replica(0), newBatch(0, 1, 0, strings.Repeat("v", 1000)), 0)
			}
		})
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.PowerLoss)
		r.markLeftByKafka(true)
		l := r.mustOpen().Find(topic, 0)
		marker := l.End() - 1 - record.Offset(laterBatches)
		if err := r.truncateGuarded(l, marker); err != nil || l.LastStableOffset(l.End()) != 0 {
			t.Errorf("%d later batches: got last stable offset %d and error %v, want 0", laterBatches, l.LastStableOffset(l.End()), err)
		}
	}
}
