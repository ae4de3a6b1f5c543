package storage

import (
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A timestamp lookup waits for the disk between segments, and retention may delete the next segment
// meanwhile. Its missing file is not corruption.
func TestASegmentRemovedUnderItsReaderIsNotDamaged(t *testing.T) {
	r := newHarness(51, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	r.step(func() {
		l := r.directory.Create(topic, 0, "orders-0")
		c := defaultConfig()
		c.SegmentBytes = 5000
		l.Configure(c)
		for range 10 {
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 1500)), 0)
		}
	})
	r.checkpoint()
	l := r.directory.Find(topic, 0)
	first := l.segments[0]
	r.runTask(func(s *task.Task) {
		loaded := l.Load(0)
		l.AdvanceStart(9)
		if _, err := loaded.Wait(s); err != nil {
			t.Errorf("a load that was requested before the deletion failed: %v", err)
		}
	})
	r.checkpoint()
	r.advance(2 * time.Minute)
	r.runTask(func(s *task.Task) {
		if _, err := r.directory.env.Disk.Open("data/orders-0/00000000000000000000.log", env.OpenExisting).Wait(s); err == nil {
			t.Fatal("the file still exists, so the test is ineffective")
		}
		reader := &scanner{guard: l.guard(), segment: first, readSize: l.directory.knobs.readBytes}
		err := reader.scan(s, func(*record.Header, []byte) bool { return true }, nil)
		if !errors.Is(err, errStale) || len(l.CorruptRanges()) > 0 {
			t.Errorf("the lookup returned %v, with %d corrupt ranges", err, l.CorruptRanges())
		}
	})
}

// A misdirected write can move batches below the position at which their log is later truncated.
func TestScanSkipsMisplacedBatchesBeyondTheSegmentEnd(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	batch := func() []byte { return newBatch(0, 1, 0, strings.Repeat("v", 1000)) }
	var l *Log
	r.step(func() {
		l = r.directory.Create(topic, 0, "orders-0")
		for range 10 {
			mustAppendAsLeader(l, batch(), 0)
		}
	})
	r.advance(2 * time.Second)
	r.step(func() { l.AdvanceHighWatermark(10) })
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	l = r.reopenLog() // the tail no longer knows the positions
	r.machine.Rewrite("data/orders-0/00000000000000000000.log", func(p []byte) []byte {
		copy(p[100+2*len(batch()):], append(newBatch(8, 1, 0, "inside"), newBatch(9, 2, 0, "across the end")...))
		return p
	})
	r.runTask(func(s *task.Task) {
		reader := &scanner{guard: l.guard(), segment: l.segments[0], readSize: l.scanBytes()}
		err := reader.scan(s, func(h *record.Header, _ []byte) bool {
			if h.EndOffset() > l.End() {
				t.Errorf("the scan returned offset %d of a log that ends at %d", h.LastOffset(), l.End())
			}
			return true
		}, nil)
		if err != nil || !l.IsCorrupt() {
			t.Errorf("got the error %v and the corrupt ranges %d", err, l.CorruptRanges())
		}
	})
}

func TestIndexRebuildDoesNotWaitForAKnownBadBlock(t *testing.T) {
	r, _, _ := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	l := r.reopenLog()
	r.machine.Unreadable(simdisk.Target{Path: "data/orders-0/00000000000000000000.log"})
	r.runTask(func(s *task.Task) {
		for _, isKnown := range []bool{false, true} {
			begun, segment := s.Loop().Now(), l.segments[0]
			segment.index, segment.indexSums = nil, indexSums{}
			err := l.indexer().ensure(s, segment)
			if took := s.Loop().Now().Sub(begun); err != nil || !l.IsCorrupt() || (took < time.Second) != isKnown {
				t.Errorf("block known to be bad: %t; the rebuild took %v, with the error %v", isKnown, took, err)
			}
		}
	})
}

func TestScansWaitOnceForAnUnreadableBlock(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	for id := range int32(2) {
		r.addReplica(id, defaultConfig(), numberedBatches(12, 3000, 0))
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	l := r.reopenLog()
	check := func(name string, wantsBackoff bool, operation func(*task.Task)) {
		r.runTask(func(s *task.Task) {
			begun := s.Loop().Now()
			operation(s)
			if took := s.Loop().Now().Sub(begun); (took > time.Second) != wantsBackoff {
				t.Errorf("%s took %v, want a backoff: %t", name, took, wantsBackoff)
			}
		})
	}
	scan := func(s *task.Task) { scrubLog(s, l) }

	r.machine.Unreadable(simdisk.Target{Path: firstFile, Block: 5})
	check("the first scan", true, scan)
	check("the second scan", false, scan)
	r.advance(l.directory.env.Knobs.Duration(simhook.KnobHoleRescanInterval))
	check("a scan after the interval", true, scan)
	r.machine.Unreadable(simdisk.Target{Path: firstFile, Block: 2})
	check("a scan with another unreadable block", true, scan)
	check("the repair", false, func(s *task.Task) {
		if err := l.Repair(s, r.donors(new(int), 1), nil); err != nil {
			t.Errorf("the repair failed: %v", err)
		}
	})
}

// A truncation cuts at the last batch that it can read, so it must outlast a transient error even if
// an earlier scan has given up on the block.
func TestTruncationRetriesABlockThatAScanGaveUpOn(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), numberedBatches(12, 3000, 0))
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	l := r.reopenLog()
	r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpReadAt), Files: firstFile, Effect: simdisk.FailBefore, Error: env.ErrIO,
		Until: r.kernel.Now().Add(5 * time.Second),
	})
	r.runTask(func(s *task.Task) {
		scrubLog(s, l)
		if !l.IsCorrupt() {
			t.Error("the scan did not give up")
		}
		if got, err := (truncationPlanner{l}).planExactTruncation(s, 6); err != nil || got.cutoff != 6 {
			t.Errorf("got the cutoff %d and the error %v, want 6 and none", got.cutoff, err)
		}
	})
}
