package journal

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// A commit fails and the process exits. The next process reads the commit from the page cache,
// which may never be written whatever is synced later. Everything that it recovers must still
// survive a power loss.
func TestRecoveredCommitsSurviveAPowerLoss(t *testing.T) {
	carried, held := 0, 0
	for seed := range uint64(120) {
		for _, synced := range []bool{true, false} {
			o := smallOptions
			o.Synced = synced
			r := newHarness(seed, []simdisk.Strictness{simdisk.PosixMin, simdisk.Adversarial}[seed%2], o)
			defer r.kernel.End()
			r.mustOpen()
			var s history
			r.step(func() { r.append(&s, 700) })
			r.advance(20 * time.Millisecond)
			r.machine.FailSync("journal-*.segment")
			r.step(func() {
				r.append(&s, 5000)
				r.append(&s, -1)
				r.append(&s, 300)
			})
			r.advance(20 * time.Millisecond)
			if r.journal.Failure() == nil {
				t.Fatalf("seed %d: the sync did not fail", seed)
			}
			r.crash(simdisk.ProcessDeath)
			if err := r.open(); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			promised := len(r.replayed.items)
			for _, it := range r.replayed.items {
				if it.relocated {
					carried++
				}
			}
			if promised == len(s.items) {
				held++
			}
			r.crash(simdisk.PowerLoss)
			if err := r.open(); err != nil {
				t.Fatalf("seed %d, after the power loss: %v", seed, err)
			}
			if err := s.compare(r.replayed, promised); err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
			r.readAll(t, seed)
		}
	}
	if carried < 50 || held < 50 {
		t.Errorf("insufficient coverage: %d batches were rewritten, and %d runs recovered everything", carried, held)
	}
}

// On a slow disk, the rewritten commits get their witness while recovery is still writing
// checkpoints. Power may fail at any point, so those checkpoints must not declare a commit in
// flight durable.
func TestStartDeclaresNoCommitInFlightDurable(t *testing.T) {
	carried := 0
	for after := range 60 {
		for factor := range int64(8) {
			r := newHarness(uint64(after), simdisk.PosixMin, smallOptions)
			defer r.kernel.End()
			r.mustOpen()
			r.crash(simdisk.ProcessDeath)
			r.mustOpen() // so that there are two checkpoints
			var s history
			r.step(func() { r.append(&s, 700) })
			r.advance(time.Millisecond)
			r.crash(simdisk.ProcessDeath) // before anything declares it durable
			r.machine.SlowDown(r.kernel.Now().Add(time.Second), 8*(factor+1))
			r.startOpen(func(error) {})
			r.node.Poke()
			r.advance(time.Duration(after) * 2 * time.Millisecond)
			if r.replayed != nil && len(r.replayed.items) == 1 && r.replayed.items[0].relocated {
				carried++
			}
			r.crash(simdisk.PowerLoss)
			r.machine.SlowDown(0, 0)
			if err := r.open(); err != nil || len(r.replayed.items) != 1 {
				t.Fatalf("power lost %d ms into a start on a disk %d times as slow: %v, %v", 2*after, 8*(factor+1), err, r.replayed.items)
			}
		}
	}
	if carried == 0 {
		t.Error("no batch was rewritten")
	}
}

// A commit that nothing declares durable has no room for a successor. The second recovery must not
// declare it durable either, although the first one's checkpoint covers it.
func TestNoLaterStartDeclaresAnUnsyncedCommitDurable(t *testing.T) {
	for seed := range uint64(20) {
		r := newHarness(seed, []simdisk.Strictness{simdisk.PosixMin, simdisk.Adversarial}[seed%2], smallOptions)
		defer r.kernel.End()
		r.mustOpen()
		var s history
		for r.journal.Position().Position < uint32(smallOptions.SegmentBytes)-2*env.BlockBytes {
			r.step(func() { r.append(&s, -1) })
			r.advance(2 * time.Millisecond)
		}
		r.machine.FailSync("journal-*.segment")
		r.step(func() { r.append(&s, -1) })
		r.advance(2 * time.Millisecond)
		if r.journal.Failure() == nil {
			t.Fatalf("seed %d: the sync did not fail", seed)
		}
		for range 2 {
			r.crash(simdisk.ProcessDeath)
			r.mustOpen()
		}
		promised := len(r.replayed.items)
		r.crash(simdisk.PowerLoss)
		if err := r.open(); err != nil {
			t.Fatalf("seed %d, after the power loss: %v", seed, err)
		}
		if err := s.compare(r.replayed, promised); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// readAll reads every recovered batch at its recovered location.
func (r *harness) readAll(t *testing.T, seed uint64) {
	t.Helper()
	r.runTask(func(s *task.Task) {
		for _, it := range r.replayed.items {
			if len(it.payload) == 0 {
				continue
			}
			length := uint32(len(it.payload))
			if _, err := r.journal.Load(it.at, length).Wait(s); err != nil {
				t.Errorf("seed %d: %v at %v: %v", seed, it, it.at, err)
				return
			}
			p, _, pin, err := r.journal.Bytes(it.at, length)
			if err != nil || pin == nil || !bytes.Equal(p, it.payload) {
				t.Errorf("seed %d: %v at %v: in memory %v, %v", seed, it, it.at, pin != nil, err)
				continue
			}
			pin.Release()
		}
	})
}

// After a failed directory sync, a segment's name may exist only in memory.
func TestCommitsGoToSegmentsWhoseNamesAreDurable(t *testing.T) {
	for seed := range uint64(60) {
		o := smallOptions
		r := newHarness(seed, simdisk.PosixMin, o)
		defer r.kernel.End()
		r.mustOpen()
		var s history
		r.step(func() { r.append(&s, 700) })
		r.advance(20 * time.Millisecond)
		r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpSyncDir), Effect: simdisk.FailPartly, Times: 1})
		for range 6 {
			r.step(func() { r.append(&s, 12000) })
			r.advance(5 * time.Millisecond)
		}
		if r.journal.Failure() == nil {
			t.Fatalf("seed %d: the sync did not fail", seed)
		}
		r.crash(simdisk.ProcessDeath)
		r.mustOpen()
		s.items = r.replayed.items
		for range 6 {
			r.step(func() { r.append(&s, 12000) })
			r.advance(5 * time.Millisecond)
		}
		acked := s.acked(r.journal.Marks().Durable)
		if acked < len(s.items)-1 {
			t.Fatalf("seed %d: %d of %d are durable", seed, acked, len(s.items))
		}
		r.crash(simdisk.PowerLoss)
		if err := r.open(); err != nil {
			t.Errorf("seed %d, after the power loss: %v", seed, err)
			continue
		}
		if err := s.compare(r.replayed, acked); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// The space that recovery reserves depends on the bytes to rewrite, not on the number of batches.
func TestRewriteOfSmallBatchesReservesLittleSpace(t *testing.T) {
	sample.Skip(t)
	const batches = 20_000
	r := newHarness(3, simdisk.PosixMin, Options{
		Dir: "data", SegmentBytes: 1 << 20, BytesMax: 64 << 20, CommitBytesMax: 256 << 10, ArenaBytesMax: 8 << 20,
		ChunkBytes: 1 << 20,
	})
	r.mustOpen()
	var s history
	r.step(func() {
		for range batches {
			r.append(&s, 20)
		}
	})
	for r.journal.Marks().Written < r.journal.LastSequence() {
		r.advance(time.Millisecond)
	}
	before := len(r.journal.files.segments)
	r.crash(simdisk.ProcessDeath)
	r.mustOpen()
	if err := s.compare(r.replayed, batches); err != nil || !r.replayed.items[0].relocated {
		t.Fatalf("the batches were not rewritten: %v", err)
	}
	if after := len(r.journal.files.segments); after > 3*before {
		t.Errorf("the journal grew from %d to %d segments, want at most three times as many", before, after)
	}
}

// On a full disk no segment can be created during the rewrite, so the reservation must suffice.
func TestRewriteOfSmallBatchesOnAFullDisk(t *testing.T) {
	rewritten, synced := 0, 0
	for _, commitBytes := range []int{8 << 10, 64 << 10} {
		for _, size := range []int{1, 200} {
			for batches := 50; batches < 6000; batches += batches / 3 {
				r := newHarness(3, simdisk.PosixMin, Options{
					Dir: "data", SegmentBytes: 256 << 10, BytesMax: 16 << 20, CommitBytesMax: commitBytes,
					ArenaBytesMax: 8 << 20, ChunkBytes: 128 << 10,
				})
				r.mustOpen()
				var s history
				r.step(func() {
					for range batches {
						r.append(&s, size)
					}
				})
				for r.journal.Marks().Written < r.journal.LastSequence() {
					r.advance(time.Millisecond)
				}
				r.machine.SetCapacity(r.machine.Used())
				r.crash(simdisk.ProcessDeath)
				r.mustOpen()
				if err := s.compare(r.replayed, batches); err != nil {
					t.Fatalf("%d batches of %d bytes in commits of %d: %v", batches, size, commitBytes, err)
				}
				if r.replayed.items[batches-1].relocated {
					rewritten++
				} else {
					synced++
				}
			}
		}
	}
	if rewritten == 0 || synced == 0 {
		t.Errorf("%d recoveries rewrote the batches and %d synced them in place, want some of each", rewritten, synced)
	}
}

// Recovery on a completely full disk neither fails nor blocks.
func TestAStartOnAFullDiskCarriesIntoTheRoomThereIs(t *testing.T) {
	for _, size := range []int{300, 12000} {
		o := smallOptions
		o.Synced = false
		r := newHarness(3, simdisk.PosixMin, o)
		defer r.kernel.End()
		r.mustOpen()
		r.advance(20 * time.Millisecond)
		var s history
		for range 4 {
			r.step(func() { r.append(&s, size) })
			r.advance(time.Millisecond)
		}
		r.machine.SetCapacity(r.machine.Used())
		for range 3 {
			r.crash(simdisk.ProcessDeath)
			r.mustOpen()
			if err := s.compare(r.replayed, 4); err != nil {
				t.Fatal(err)
			}
		}
		r.crash(simdisk.PowerLoss)
		r.mustOpen()
		if err := s.compare(r.replayed, 4); err != nil {
			t.Error(err)
		}
	}
}

// An older copy of the newest segment lacks commits that the checkpoint declares durable.
func TestAnOlderCopyOfTheNewestSegmentIsRejected(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	defer r.kernel.End()
	r.mustOpen()
	var s history
	r.step(func() { r.append(&s, 700) })
	r.advance(20 * time.Millisecond)
	older, _ := r.machine.Bytes(firstSegment)
	r.step(func() { r.append(&s, 800) })
	r.advance(20 * time.Millisecond)
	r.crash(simdisk.ProcessDeath)
	r.mustOpen() // its checkpoint covers both
	r.crash(simdisk.ProcessDeath)
	r.machine.Rewrite(firstSegment, func([]byte) []byte { return older })
	err := r.open()
	if err == nil {
		t.Fatalf("the journal opened with %d of %d entries, want an error", len(r.replayed.items), len(s.items))
	}
	for _, want := range []string{firstSegment[5:], "position", "older copy", "Nothing was changed"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error does not mention %q: %v", want, err)
		}
	}
}

// The newer checkpoint may be only in the page cache, and the older one needs more segments.
func TestRecoverySyncsTheNewerCheckpointBeforeItWritesASegment(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	defer r.kernel.End()
	r.mustOpen()
	r.crash(simdisk.ProcessDeath)
	r.mustOpen() // so that there are two checkpoints
	r.step(func() { r.append(new(history), 700) })
	r.advance(time.Millisecond)
	r.crash(simdisk.ProcessDeath) // before anything declares the commit durable
	isSynced := false
	r.injectFaults(func(operation, path string) error {
		isSynced = isSynced || strings.Contains(operation, "sync") && strings.HasSuffix(path, ".checkpoint")
		if strings.HasPrefix(operation, "write") && strings.HasSuffix(path, ".segment") && !isSynced {
			t.Errorf("%s is written before a checkpoint is synced", path)
		}
		return nil
	})
	r.mustOpen()
	if !r.replayed.items[0].relocated {
		t.Fatal("no commit was rewritten, so the test is vacuous")
	}
}
