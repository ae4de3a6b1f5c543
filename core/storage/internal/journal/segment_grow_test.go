package journal

import (
	"errors"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"

	"pgregory.net/rapid"

	"barnabas/core/simhook"
)

// growableOptions allow segments to grow to four times their size.
func growableOptions() Options {
	o := smallOptions
	o.BytesMax, o.BatchBytesMax = 2<<20, 128<<10
	return o
}

// retryCapacity repeats CheckCapacity after each call of OnCapacity for a second, as a waiting
// request does, and returns the last result.
func (r *harness) retryCapacity(size int) (err error) {
	check := func() { err = r.journal.CheckCapacity(size) }
	r.step(func() {
		r.journal.OnCapacity(func() { r.loop.Later(check) })
		check()
	})
	r.advance(time.Second)
	return err
}

// A batch larger than a segment waits for a larger segment. Other batches do not wait.
func TestSegmentsGrowForALargeBatch(t *testing.T) {
	r := newHarness(5, simdisk.PosixMin, growableOptions())
	defer r.kernel.End()
	r.mustOpen()
	var issued history
	r.step(func() {
		r.append(&issued, 100)
		if err := r.journal.CheckCapacity(120_000); !errors.Is(err, ErrBusy) {
			t.Errorf("at first: %v", err)
		}
		if err := r.journal.CheckCapacity(20_000); err != nil {
			t.Errorf("others: %v", err)
		}
		r.append(&issued, 20_000)
	})
	for range 3 {
		if err := r.retryCapacity(120_000); err != nil {
			t.Fatalf("after a second: %v", err)
		}
		r.step(func() {
			r.append(&issued, 119_000)
			r.append(&issued, 100)
		})
		r.advance(100 * time.Millisecond)
	}
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	if err := issued.compare(r.replayed, len(issued.items)); err != nil {
		t.Error(err)
	}
}

// After a restart, a segment of the default size can follow a larger one. If its first commit is
// torn, recovery must rewrite the large batch before that commit beyond this segment.
func TestLargeBatchIsRewrittenBeyondASmallSegment(t *testing.T) {
	sample.Skip(t)
	for seed := range uint64(100) {
		r := newHarness(seed, simdisk.PosixMin, growableOptions())
		defer r.kernel.End()
		var issued history
		openAndGrow := func() {
			r.mustOpen()
			r.step(func() { r.append(&issued, 100) })
			r.advance(time.Second)
			r.step(func() { _ = r.journal.CheckCapacity(120_000) })
			r.advance(time.Second)
		}
		openAndGrow()
		for r.journal.segmentBytes(r.journal.position.Segment) == smallOptions.SegmentBytes {
			r.step(func() { r.append(&issued, 20_000) })
			r.advance(time.Second)
		}
		if err := r.close(); err != nil {
			t.Fatal(err)
		}
		openAndGrow()
		r.step(func() { r.append(&issued, 100_000) })
		r.advance(time.Second)
		acked := len(issued.items)
		r.step(func() {
			r.append(&issued, 80_000)
			r.append(&issued, 40_000)
			r.journal.seal()
			r.journal.submit()
		})
		r.crash(simdisk.ProcessDeath)
		r.mustOpen()
		if err := issued.compare(r.replayed, acked); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// On a full disk, the batch is rejected with the reason, and the journal keeps working.
func TestSegmentsDoNotGrowOnAFullDisk(t *testing.T) {
	r := newHarness(6, simdisk.PosixMin, growableOptions())
	defer r.kernel.End()
	r.mustOpen()
	r.advance(time.Second)
	var issued history
	r.machine.SetCapacity(1)
	r.step(func() { _ = r.journal.CheckCapacity(120_000) })
	r.advance(time.Second)
	r.step(func() {
		if err := r.journal.CheckCapacity(120_000); !errors.Is(err, ErrFull) || !errors.Is(err, env.ErrNoSpace) {
			t.Errorf("on a full disk: %v", err)
		}
		if err := r.journal.CheckCapacity(1000); err != nil {
			t.Errorf("a small one: %v", err)
		}
		r.append(&issued, 1000)
	})
	r.machine.SetCapacity(0)
	r.advance(time.Second)
	if err := r.retryCapacity(120_000); err != nil {
		t.Errorf("with space: %v", err)
	}
}

// A failed growth whose batch was never retried does not reject a batch long after the shortage.
func TestStaleGrowthShortageIsNotReported(t *testing.T) {
	r := newHarness(6, simdisk.PosixMin, growableOptions())
	defer r.kernel.End()
	r.mustOpen()
	r.advance(time.Second)
	r.machine.SetCapacity(1)
	r.step(func() { _ = r.journal.CheckCapacity(120_000) })
	r.advance(time.Second)
	r.machine.SetCapacity(0)
	r.advance(growthShortageTimeout)
	if err := r.retryCapacity(120_000); err != nil {
		t.Errorf("capacity after space was freed: %v", err)
	}
}

// The model test, with batches that make segments grow up to two times.
func TestEveryCrashKeepsLargeBatches(t *testing.T) {
	sample.Checks(t, 30)
	grown := 0
	rapid.Check(t, func(rt *rapid.T) {
		o := growableOptions()
		o.Synced = rapid.Bool().Draw(rt, "synced")
		seed := rapid.Uint64().Draw(rt, "seed")
		strictness := simdisk.Strictness(rapid.IntRange(0, 2).Draw(rt, "strictness"))
		m := &model{harness: newHarness(seed, strictness, o), t: rt, sizes: []int{-1, 100, 3000, 30_000, 60_000, 119_000}}
		probe := &seededProbe{random: env.NewRandom(seed, 12)}
		m.probe = probe
		m.reopen()
		for range rapid.IntRange(5, 60).Draw(rt, "actions") {
			m.act(rt)
		}
		m.closeAndReopen()
		grown += probe.seen[simhook.ProbeSegmentsGrown]
	})
	if grown == 0 {
		t.Error("segments never grew")
	}
}

// Each commit copies the previous commit's table. Entries that describe many batches must not make
// the table so long that a batch of half a segment no longer fits.
func TestLongEntriesLeaveRoomForALargeBatch(t *testing.T) {
	o := smallOptions
	o.CommitBytesMax, o.ChunkBytes = 32<<10, 64<<10
	r := newHarness(1, simdisk.Ordered, o)
	defer r.kernel.End()
	r.mustOpen()
	r.step(func() {
		for i := range 4 {
			r.journal.Append(Entry{Kind: CorruptRange, Flags: FlagRequired, Log: 1, Base: int64(i), End: int64(i) + 1, Body: make([]byte, 7800)}, nil, false)
		}
		r.journal.Append(Entry{Kind: Append, Flags: FlagRequired, Log: 1, Base: 0, End: 1}, newBatch(0, o.SegmentBytes/2-200), false)
	})
	r.advance(100 * time.Millisecond)
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	if n := len(r.replayed.items); n != 5 {
		t.Errorf("%d entries were recovered, want 5", n)
	}
}
