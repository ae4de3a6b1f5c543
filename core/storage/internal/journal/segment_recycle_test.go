package journal

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A spare admits data again. If the next segment waited for its retry, the last commit that fits would
// have no witness until then (rule J4).
func TestANewSpareEndsTheWaitForTheNextSegment(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	defer r.kernel.End()
	r.mustOpen()
	r.advance(time.Second)
	j, spare := r.journal, &segment{number: 1000, bytes: uint32(smallOptions.SegmentBytes)}
	r.runTask(func(task *task.Task) {
		if err := j.createSegment(task, spare); err != nil {
			t.Error(err)
		}
	})
	r.machine.SetCapacity(r.machine.Used())
	next := j.files.first + uint32(len(j.files.segments))
	r.step(func() {
		j.files.spares = nil
		j.prepareSegment(next)
	})
	r.advance(witnessDelay)
	if !j.Starved() {
		t.Fatal("the full disk has not starved the journal")
	}
	r.step(func() { j.addSpare(spare) })
	r.advance(witnessDelay)
	if j.files.segment(next) == nil {
		t.Errorf("segment %d is missing %v after a spare was added", next, witnessDelay)
	}
}

func TestSparesBeyondTheSizeLimitAreRemoved(t *testing.T) {
	larger := smallOptions
	larger.BytesMax *= 4
	r := newHarness(1, simdisk.PosixMin, larger)
	defer r.kernel.End()
	r.recyclesAll = true
	r.mustOpen()
	countSegments := func() int {
		return len(slices.DeleteFunc(r.machine.Files(), func(path string) bool { return !strings.HasSuffix(path, ".segment") }))
	}
	// The files are the limit's, the spare, and one whose creation as a spare may have been interrupted.
	allowed, appended := smallOptions.BytesMax/smallOptions.SegmentBytes+2, &history{}
	for countSegments() < 2*allowed {
		r.step(func() { r.append(appended, 12<<10) })
		r.advance(10 * time.Millisecond)
	}
	r.options = smallOptions
	for range 2 { // a segment is recycled once neither checkpoint needs it
		if err := r.close(); err != nil {
			t.Fatal(err)
		}
		r.mustOpen()
		r.advance(time.Second)
	}
	if got := countSegments(); got > allowed {
		t.Errorf("segment files: got %d, want at most %d", got, allowed)
	}
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	if err := appended.compare(r.replayed, len(appended.items)); err != nil {
		t.Error(err)
	}
}

// Entries arrive faster than the disk can report that it is full (rule J14).
func TestQueuedCommitsLeaveTheSpareToControlEntries(t *testing.T) {
	larger := smallOptions
	larger.BytesMax *= 4
	r := newHarness(1, simdisk.PosixMin, larger)
	defer r.kernel.End()
	r.mustOpen()
	r.advance(time.Second)
	r.machine.SetCapacity(r.machine.Used() + 2*int64(larger.SegmentBytes))
	const size = 4 << 10
	appended := &history{}
	for i := 0; !r.journal.Starved() && i < 100; i++ {
		r.step(func() {
			for r.journal.CheckCapacity(size) == nil {
				r.append(appended, size)
			}
		})
		r.advance(10 * time.Millisecond)
	}
	if got := len(appended.items) * size; !r.journal.IsFull() || got < larger.SegmentBytes {
		t.Fatalf("got %d bytes and a full disk %t, want more than a segment and true", got, r.journal.IsFull())
	}
	r.step(func() { r.append(appended, -1) })
	r.advance(time.Second)
	if got, want := r.journal.Marks().Durable, appended.items[len(appended.items)-1].sequence; got < want {
		t.Errorf("durable commit: got %d, want %d, which has the vote", got, want)
	}
}
