package storage

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// newScrubHarness returns a log of 60 segments, whose scrub takes a minute from the next start.
func newScrubHarness(t *testing.T) *harness {
	r, c := newHarness(1, simdisk.PosixMin), defaultConfig()
	t.Cleanup(r.kernel.End)
	r.mustOpen()
	c.SegmentBytes = 100
	r.addReplica(0, c, numberedBatches(60, 100, 0))
	r.options.ScrubBytes = 1 << 20
	return r
}

func TestScrubResumesAfterARestart(t *testing.T) {
	r := newScrubHarness(t)
	r.machine.Flip(r.replica(0).dir.segmentPath(r.replica(0).segments[55]), 100)
	r.reopen()
	r.advance(40 * time.Second)
	r.crash(simdisk.ProcessDeath)
	r.mustOpen()
	r.advance(40 * time.Second)
	if got := fmt.Sprint(r.replica(0).CorruptRanges()); got != "[[55 56]]" {
		t.Errorf("corrupt ranges: got %s, want [[55 56]]", got)
	}
}

func TestMissingAndTruncatedFilesAreFoundAtTheStart(t *testing.T) {
	r := newScrubHarness(t)
	l := r.replica(0)
	r.crash(simdisk.PowerLoss)
	r.machine.Remove(l.dir.segmentPath(l.segments[50]))
	r.machine.Rewrite(l.dir.segmentPath(l.segments[55]), func(p []byte) []byte { return p[:80] })
	r.reopen()
	r.advance(time.Second)
	if got := fmt.Sprint(r.replica(0).CorruptRanges()); got != "[[50 51] [55 56]]" {
		t.Errorf("corrupt ranges: got %s, want [[50 51] [55 56]]", got)
	}
}

// The checksum of a batch omits its base offset, and its corrupt predecessor cannot confirm it.
func TestCorruptBaseOffsetAfterACorruptBatchIsNotServed(t *testing.T) {
	r, batches := newReplicaPair(t, 0)
	r.crash(simdisk.PowerLoss)
	r.machine.Rewrite(firstFile, func(p []byte) []byte {
		record.Patch(p[4*len(batches[0]):], 5, 0)
		return p
	})
	r.reopen()
	_ = r.scrubAndRepair(0, nil)
	if got := fmt.Sprint(r.replica(0).CorruptRanges()); got != "[[3 5]]" {
		t.Errorf("corrupt ranges: got %s, want [[3 5]]", got)
	}
}
