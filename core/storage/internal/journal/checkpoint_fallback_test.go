package journal

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Recovery finds a checkpoint that is only in the page cache, and segments of an old size. Until
// that checkpoint is durable, it must keep the segments that the previous one needs, because a
// power loss may leave only the previous one.
func TestAStartRemovesNothingThatTheOlderCheckpointNeeds(t *testing.T) {
	unproven := 0
	for kill := 2000; kill <= 2800; kill += 40 { // microseconds
		for power := 1500; power <= 2000; power += 100 {
			r := newHarness(58, simdisk.Adversarial, smallOptions)
			defer r.kernel.End()
			r.recyclesAll = true
			r.mustOpen()
			var issued history
			fill := func(entries int) {
				for range entries {
					r.append(&issued, 9000)
					r.advance(2 * time.Millisecond)
				}
			}
			checkpoint := func(ended *bool) {
				r.loop.Go("checkpoint", func(t *task.Task) {
					b := r.journal.Boundary()
					state, oldest := (&history{recyclesAll: true}).Snapshot(Moment{}, b.Next())
					_ = r.journal.Checkpoint(t, b, b.Sequence(), state, oldest)
					*ended = true
				})
				r.node.Poke()
			}
			var first, second bool
			fill(8)
			checkpoint(&first)
			r.advance(20 * time.Millisecond)
			fill(16)
			checkpoint(&second)
			r.advance(time.Duration(kill) * time.Microsecond)
			if !first {
				t.Fatal("the first checkpoint never completes")
			}
			if !second {
				unproven++
			}
			r.crash(simdisk.ProcessDeath)
			r.options.SegmentBytes *= 2
			r.startOpen(func(error) {})
			r.advance(time.Duration(power) * time.Microsecond)
			r.crash(simdisk.PowerLoss)
			if err := r.open(); err != nil {
				t.Errorf("killed %d µs into a checkpoint, power lost %d µs into the next start: %v", kill, power, err)
			}
		}
	}
	if unproven == 0 {
		t.Error("no checkpoint was interrupted")
	}
}

// The older checkpoint may be the only durable one, until the start has rewritten the newer.
func TestAStartWithoutSpaceForTheNewerCheckpointKeepsTheOlder(t *testing.T) {
	r := newHarness(1, simdisk.Adversarial, smallOptions)
	defer r.kernel.End()
	for range 2 { // one checkpoint for each file
		r.mustOpen()
		r.crash(simdisk.ProcessDeath)
	}
	older := r.options.Dir + "/" + checkpointName(0)
	before, _ := r.machine.DurableBytes(older)
	fault := r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpWriteAt), Files: checkpointName(1), Error: env.ErrNoSpace})
	err := r.open()
	after, _ := r.machine.DurableBytes(older)
	if isKept := len(before) > 0 && bytes.Equal(before, after); !isKept || !errors.Is(err, env.ErrNoSpace) {
		t.Errorf("got error %v, older checkpoint kept %t; want a lack of space, and true", err, isKept)
	}
	fault.End()
	r.crash(simdisk.ProcessDeath)
	r.mustOpen()
}

// A commit that recovery read from the page cache may never reach the device. Whichever checkpoint
// is corrupted afterwards, replay from the other must not depend on that commit (rule S15).
func TestNeitherCheckpointNeedsAnUnsyncedCommit(t *testing.T) {
	rewritten := 0
	for seed := range uint64(40) {
		r := newHarness(seed/2, simdisk.Adversarial, smallOptions)
		defer r.kernel.End()
		r.mustOpen()
		var issued history
		r.step(func() { r.append(&issued, 700) })
		r.advance(20 * time.Millisecond)
		r.machine.FailSync("journal-*.segment")
		r.step(func() { r.append(&issued, 5000) })
		r.advance(20 * time.Millisecond)
		r.crash(simdisk.ProcessDeath)
		r.mustOpen()
		recovered := len(r.replayed.items)
		if r.replayed.items[recovered-1].relocated {
			rewritten++
		}
		r.step(func() { r.journal.Append(Entry{Kind: Relocated, Base: -1}, nil, true) }) // declares all durable
		r.advance(20 * time.Millisecond)
		r.crash(simdisk.PowerLoss)
		r.machine.Flip("data/"+checkpointName(seed), 30)
		err := r.open()
		if err == nil {
			err = issued.compare(r.replayed, recovered)
		}
		if err != nil || len(r.recovered.Damaged) > 0 {
			t.Errorf("seed %d: error %v, corrupt commits %q", seed, err, r.recovered.Damaged)
		}
	}
	if rewritten == 0 {
		t.Error("no batch was rewritten")
	}
}
