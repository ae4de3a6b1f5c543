package storage

import (
	"testing"

	"barnabas/sim/simdisk"
)

// The requested end is above the records that compaction has relied on, but its batch begins among them.
func TestTruncationThatRoundsDownIntoCompactedRecordsEmptiesTheLog(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	c := defaultConfig()
	c.SegmentBytes = 100
	r.addReplica(0, c, [][]byte{newBatch(0, 4, 0, "v"), newBatch(4, 4, 0, "v")})
	l := r.replica(0)
	l.compaction.offsetMapEnd = 6
	r.step(func() { l.Truncate(7) })
	if l.End() != 0 {
		t.Errorf("log end: got %d, want 0", l.End())
	}
}
