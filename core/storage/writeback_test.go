package storage

import (
	"testing"
	"time"

	"barnabas/sim/simdisk"
)

func TestCrowdedJournalIsCheckpointedInParts(t *testing.T) {
	r, c := newHarness(1, simdisk.PosixMin), defaultConfig()
	defer r.kernel.End()
	r.options.Journal.ArenaBytesMax, r.options.CheckpointBytes, c.SegmentBytes = 16<<20, 1<<20, 100
	d := r.mustOpen()
	r.addReplica(0, c, nil)
	l := r.replica(0)
	for !d.isJournalCrowded() {
		r.step(func() {
			for range 20 {
				_ = appendBytes(l, 1000) // retried until the journal is crowded
			}
		})
		r.advance(time.Millisecond)
	}
	for l.offsets.SyncedEnd() == 0 {
		r.advance(100 * time.Microsecond)
	}
	first := l.offsets.SyncedEnd()
	if r.advance(time.Minute); first != maxCheckpointSegments || l.offsets.SyncedEnd() != l.End() {
		t.Errorf("synced segments: got %d and then %d, want %d and then %d", first, l.offsets.SyncedEnd(), maxCheckpointSegments, l.End())
	}
}
