package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// largeAppendOnlyProbe makes large appends bypass the journal.
type largeAppendOnlyProbe struct{ env.NoProbe }

func (largeAppendOnlyProbe) Chance(site simhook.BuggifyPoint) bool {
	return site == simhook.BuggifyDirectWrite
}

// A log is dropped, before or long after it has files, and a new log with the same name writes
// files. Recovery replays the drop and must not delete the new log's files, which hold the only
// copy of its large appends.
func TestTheFilesOfASuccessorStay(t *testing.T) {
	t.Run("same name", func(t *testing.T) { checkSuccessorFiles(t, "t-0") })
	t.Run("other case on a case-insensitive disk", func(t *testing.T) { checkSuccessorFiles(t, "T-0") })
}

func checkSuccessorFiles(t *testing.T, successor string) {
	for _, files := range []bool{false, true} {
		r := newHarness(9, simdisk.PosixMin)
		defer r.kernel.End()
		r.probe, r.options.LargeAppendBytes = largeAppendOnlyProbe{}, 1000
		r.isCaseInsensitive = successor != "t-0"
		d := r.mustOpen()
		var l *Log
		large := newBatch(0, 1, 0, strings.Repeat("v", 4000))
		// the next checkpoint enables large appends
		r.step(func() { mustAppendAsLeader(d.Create(topic, 1, "t-1"), large, 0) })
		r.advance(time.Second)
		r.step(func() {
			l = d.Create(topic, 0, "t-0")
			if files {
				mustAppendAsLeader(l, large, 0)
			}
		})
		r.advance(time.Second)
		r.step(func() { d.Drop(l) })
		r.advance(100 * time.Millisecond) // its directory has been deleted
		r.step(func() {
			l = d.Create(topic, 0, successor)
			mustAppendAsLeader(l, large, 0)
		})
		r.advance(time.Second)
		if l.DurableEnd() != 1 || l.offsets.SyncedEnd() != 1 {
			t.Fatalf("with files %t: durable end %d, synced end %d", files, l.DurableEnd(), l.offsets.SyncedEnd())
		}
		r.crash(simdisk.ProcessDeath)
		d = r.mustOpen()
		r.advance(time.Minute)
		if !slices.Contains(r.machine.Files(), "data/t-0/00000000000000000000.log") {
			t.Errorf("with files %t: the successor's file is gone: %q", files, r.machine.Files())
		}
		l = d.Find(topic, 0)
		var got []byte
		r.runTask(func(t *task.Task) { got = readAllBatches(t, l) })
		if !bytes.Equal(got, large) {
			t.Errorf("with files %t: %d bytes are there after the start, want %d", files, len(got), len(large))
		}
	}
}

// A task that still opens a dropped log's files by name must not reach those of a successor.
func TestDroppedDirectoryKeepsItsNameWhileInUse(t *testing.T) {
	for name, use := range map[string]func(*task.Task, *Log) error{
		"index prefix": func(s *task.Task, l *Log) error { return l.indexer().extendPrefix(s, l.segments[0]) },
		"sync": func(s *task.Task, l *Log) error {
			l.segments[0].unsynced = true
			return l.syncer.sync(s, nil)
		},
	} {
		r, l, _ := newQuarantineHarness(1, 40)
		defer r.kernel.End()
		r.checkpoint()
		d := r.directory
		r.step(func() {
			d.files.closeIdle(false)
			d.files.disk = &slowOpenDisk{d.files.disk, r.loop, time.Second}
			r.loop.Go(name, func(s *task.Task) { _ = use(s, l) })
		})
		r.advance(time.Millisecond)
		r.step(func() { d.Drop(l) })
		r.advance(500 * time.Millisecond)
		if !slices.Contains(r.machine.Files(), firstFile) {
			t.Errorf("%s: the directory was renamed while in use", name)
		}
		r.advance(time.Second)
		if slices.Contains(r.machine.Files(), firstFile) {
			t.Errorf("%s: the directory was not renamed afterward", name)
		}
	}
}

// A successor's first large append creates its directory before the journal records any file. If the
// journal loses its last commits, the replayed drop must leave that directory to the successor.
func TestReplayedDropKeepsUnjournaledSuccessor(t *testing.T) {
	for _, durability := range []Durability{Fsync, Replicated} {
		for _, losesCreate := range []bool{false, true} {
			for _, restarts := range []int{1, 2} {
				t.Run(fmt.Sprintf("%v, loses create %t, %d restarts", durability, losesCreate, restarts), func(t *testing.T) {
					checkUnjournaledSuccessor(t, durability, losesCreate, restarts)
				})
			}
		}
	}
}

func checkUnjournaledSuccessor(t *testing.T, durability Durability, losesCreate bool, restarts int) {
	r := newHarness(9, simdisk.PosixMin)
	defer r.kernel.End()
	r.probe, r.options.LargeAppendBytes, r.options.Durability = largeAppendOnlyProbe{}, 1000, durability
	d, successorID := r.mustOpen(), otherTopic
	var l *Log
	large := newBatch(0, 1, 0, strings.Repeat("v", 4000))
	// the next checkpoint enables large appends
	r.step(func() { mustAppendAsLeader(d.Create(topic, 1, "t-1"), newBatch(0, 1, 0, strings.Repeat("w", 4000)), 0) })
	r.advance(time.Second)
	r.step(func() {
		l = d.Create(topic, 0, "t-0")
		mustAppendAsLeader(l, newBatch(0, 1, 0, "old"), 0)
		l.Truncate(0) // replay also repeats the removal of this segment file
		d.Drop(l)
	})
	r.advance(2 * time.Second)
	lostFrom := d.journal.Position()
	r.step(func() { l = d.Create(successorID, 0, "t-0") })
	r.advance(50 * time.Millisecond)
	if !losesCreate {
		lostFrom = d.journal.Position()
	}
	r.step(func() { mustAppendAsLeader(l, slices.Clone(large), 0) })
	r.advance(50 * time.Millisecond)
	r.crash(simdisk.ProcessDeath)
	path := "data/" + journal.SegmentName(lostFrom.Segment)
	commits, _ := r.machine.Bytes(path)
	r.replaceFile(path, slices.Concat(commits[:lostFrom.Position], make([]byte, len(commits)-int(lostFrom.Position))))

	for range restarts - 1 { // the next start finds the drop in the checkpoint
		r.mustOpen()
		r.crash(simdisk.ProcessDeath)
	}
	d = r.mustOpen()
	r.advance(time.Second)
	r.step(func() {
		if l = d.Find(successorID, 0); l == nil {
			l = d.Create(successorID, 0, "t-0")
		}
		mustAppendAsLeader(l, newBatch(0, 1, 0, "new"), 0)
	})
	r.checkpoint()
	r.advance(2 * time.Minute)
	if !bytes.Contains(slices.Concat(r.quarantinedBytes(QuarantineTail), r.quarantinedBytes(QuarantineCommitted)), large) {
		t.Errorf("the large append is not set aside: %q", r.machine.Files())
	}
}
