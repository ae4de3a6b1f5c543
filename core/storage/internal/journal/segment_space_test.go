package journal

import (
	"errors"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// smallDisk is a harness whose disk has a limited size.
type smallDisk struct {
	*harness
	capacity int64
	writes   int // calls of WriteSync
}

func (r *smallDisk) setFree(bytes int64) {
	r.capacity = r.machine.Used() + bytes
	r.machine.SetCapacity(r.capacity)
}

// openOnSmallDisk opens a journal on a disk that has room for two segments and the given bytes. It
// returns once the journal has both segments, and has failed to create a spare.
func openOnSmallDisk(t *testing.T, freeBytes int64, reportsSpace bool) *smallDisk {
	r := &smallDisk{}
	o := smallOptions
	o.SegmentBytes, o.BytesMax = 4*prewriteBytes, 32*prewriteBytes
	if reportsSpace {
		o.DiskSpace = func() (total, usable int64) { return r.capacity, r.capacity - r.machine.Used() }
	}
	r.harness = newHarness(1, simdisk.PosixMin, o)
	t.Cleanup(r.kernel.End)
	r.injectFaults(func(operation, _ string) error {
		if operation == "writesync" {
			r.writes++
		}
		return nil
	})
	r.recyclesAll = true
	r.mustOpen()
	r.advance(time.Second)
	r.setFree(freeBytes)
	r.step(func() { r.append(&history{}, -1) })
	r.advance(time.Second)
	if f := &r.journal.files; len(f.segments) != 2 || len(f.spares) != 0 {
		t.Fatalf("got %d segments and %d spares, want 2 and 0", len(f.segments), len(f.spares))
	}
	return r
}

func TestSegmentThatDoesNotFitReturnsItsSpaceAndWaits(t *testing.T) {
	for _, c := range []struct {
		name         string
		reportsSpace bool
		maxWrites    int
	}{
		{"free space is known", true, 0},
		{"free space is unknown", false, 4 * (10*wastedWriteRate/(3*prewriteBytes) + 1)}, // four per attempt
	} {
		t.Run(c.name, func(t *testing.T) {
			r := openOnSmallDisk(t, 3*prewriteBytes, c.reportsSpace)
			if p, _ := r.machine.Bytes(segmentPath("data", spareNumber)); len(p) > 0 {
				t.Errorf("size of the unfinished spare: got %d, want 0", len(p))
			}
			r.writes = 0
			r.advance(10 * time.Second)
			if r.writes > c.maxWrites {
				t.Errorf("writes in ten seconds: got %d, want at most %d", r.writes, c.maxWrites)
			}
			r.setFree(5 * prewriteBytes)
			r.advance(5 * time.Second)
			if len(r.journal.files.spares) != 1 || r.journal.Starved() {
				t.Error("the journal has no spare although one fits")
			}
		})
	}
}

// Deleting a topic may free less than a segment (rule J14).
func TestJournalContinuesInTwoSegmentsWhileWritebackHasRoom(t *testing.T) {
	const size = 256 << 10
	r := openOnSmallDisk(t, 0, true)
	j, appended := r.journal, &history{}
	if err := j.CheckCapacity(size); !errors.Is(err, ErrFull) || !j.IsFull() {
		t.Fatalf("capacity without free space: got %v, want %v", err, ErrFull)
	}
	r.setFree(2 * prewriteBytes)
	for round := range 3 {
		r.advance(time.Second)
		if err := j.CheckCapacity(size); err != nil || j.IsFull() {
			t.Fatalf("round %d: got %v and a full disk %t, want nil and false", round, err, j.IsFull())
		}
		r.step(func() {
			for j.CheckCapacity(size) == nil {
				r.append(appended, size)
			}
			r.append(appended, -1)
		})
		r.advance(time.Second)
		if got, want := j.allocatedBytes(), j.options.SegmentBytes-2*size; got < want || !j.IsFull() {
			t.Fatalf("round %d: got a reserve of %d and a full disk %t, want %d and true", round, got, j.IsFull(), want)
		}
		for range 2 { // a segment is recycled once neither checkpoint needs it
			r.runTask(func(task *task.Task) {
				b := j.Boundary()
				if err := j.Checkpoint(task, b, b.Sequence(), nil, b.Next().Segment); err != nil {
					t.Error(err)
				}
			})
		}
	}
}
