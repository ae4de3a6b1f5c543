package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// paceTest appends to logs in turn, and watches the background work of each tick.
type paceTest struct {
	*harness
	d    *Directory
	logs []*Log
	next int
}

const paceTick = 10 * time.Millisecond

func newPaceTest(logs int) *paceTest {
	r := &paceTest{harness: newHarness(1, simdisk.Ordered)}
	r.useDefaultSizes()
	r.options.CheckpointBytes, r.options.OpenFilesMax = 16<<20, 4096
	r.d = r.mustOpen()
	r.step(func() {
		for i := range logs {
			r.logs = append(r.logs, r.d.Create(topic, int32(i), fmt.Sprint("t-", i)))
		}
	})
	return r
}

// run appends that many bytes in each tick, and returns the most that the class has transferred in any
// ten ticks, and in total.
func (r *paceTest) run(d time.Duration, bytes int, c ioclass.Class) (most, total int64) {
	counts := []int64{r.d.scheduler.Counts().ByClass[c].Bytes}
	for range d / paceTick {
		r.step(func() {
			mustAppendAsLeader(r.logs[r.next%len(r.logs)], newBatch(0, 1, 0, strings.Repeat("v", bytes)), 0)
		})
		r.next++
		r.advance(paceTick)
		counts = append(counts, r.d.scheduler.Counts().ByClass[c].Bytes)
		most = max(most, counts[len(counts)-1]-counts[max(0, len(counts)-11)])
	}
	return most, counts[len(counts)-1] - counts[0]
}

func TestCheckpointIsSpreadOverTime(t *testing.T) {
	r := newPaceTest(50)
	defer r.kernel.End()
	most, total := r.run(12*time.Second, 30_000, ioclass.Writeback)
	if total < 16<<20 || most > 2*minWriteRate/10 {
		t.Errorf("writeback: got %d bytes, and up to %d in 100 ms, want a checkpoint at %d a second", total, most, minWriteRate)
	}
}

func TestZeroFillingIsSpreadOverTime(t *testing.T) {
	r := newPaceTest(1)
	defer r.kernel.End()
	r.run(2*time.Second, 30_000, ioclass.Preallocation) // the spare is not paced
	most, total := r.run(6*time.Second, 30_000, ioclass.Preallocation)
	if total < 16<<20 || most > 3<<20 {
		t.Errorf("zero-filling: got %d bytes, and up to %d in 100 ms, want a segment at 16 MiB a second", total, most)
	}
}

func TestANewJournalGetsItsNextSegmentAtOnce(t *testing.T) {
	r := newPaceTest(1)
	defer r.kernel.End()
	r.run(300*time.Millisecond, 100, ioclass.Preallocation)
	if p, _ := r.machine.Bytes("data/journal-0000000002.segment"); len(p) != r.options.Journal.SegmentBytes {
		t.Errorf("size of the next segment: got %d, want %d", len(p), r.options.Journal.SegmentBytes)
	}
}

func TestDeletionIsSpreadUntilItIsBehind(t *testing.T) {
	const size = 64 << 20
	for _, isBehind := range []bool{false, true} {
		r := newPaceTest(1)
		defer r.kernel.End()
		name := "t-0/00000000000000000099.log" + deletedSuffix
		r.run(time.Second, 100, ioclass.Commit)
		r.checkpoint()
		r.runTask(func(t *task.Task) {
			f := mustWait(t, r.d.env.Disk.Open("data/"+name, env.OpenCreate))
			defer f.Close()
			mustWait(t, f.Truncate(size))
		})
		r.run(paceTick, 100, ioclass.Commit)
		r.step(func() {
			item := &trashItem{from: strings.TrimSuffix(name, deletedSuffix), to: name, renamed: true, due: r.d.env.Loop.Now()}
			if isBehind {
				item.due = item.due.Add(-deletionPatience)
			}
			r.d.trash.add(item)
			r.d.trash.wake.Raise()
		})
		var took time.Duration
		for ; len(r.d.trash.items) > 0 && took < time.Minute; took += paceTick {
			r.run(paceTick, 100, ioclass.Commit)
		}
		const paced = time.Second * size / minDeleteRate
		if isSlow := took > paced*3/4; isSlow == isBehind || took > 2*paced {
			t.Errorf("behind: %t: the deletion took %v, and %v is the pace", isBehind, took, paced)
		}
	}
}

func TestCatchUpIsBackgroundWork(t *testing.T) {
	r := newPaceTest(0)
	defer r.kernel.End()
	r.d.options.LargeAppendBytes = 64 << 10
	var l *Log
	r.step(func() { l = r.d.Create(topic, 0, "t-0") })
	appendLarge := func() {
		r.step(func() {
			defer ioclass.Enter(r.d.env.Loop, ioclass.CatchUp).Leave()
			for range 10 {
				mustAppendAsFollower(l, newBatch(l.End(), 1, 0, strings.Repeat("v", 1_000_000)))
			}
			if r.d.isLagging() && r.d.large.pendingBytes > 0 {
				t.Error("producers wait for a catch-up")
			}
		})
		r.advance(time.Second)
	}
	appendLarge() // the first one makes a checkpoint allow large appends
	before := r.d.scheduler.Counts().ByClass
	appendLarge()
	appendLarge()
	after := r.d.scheduler.Counts().ByClass
	commits, background := after[ioclass.Commit].Bytes-before[ioclass.Commit].Bytes, after[ioclass.CatchUp].Bytes-before[ioclass.CatchUp].Bytes
	if l.DurableEnd() != l.End() || background < 20_000_000 || commits > 1_000_000 {
		t.Errorf("got %d bytes of commits and %d in the background, and %d of %d batches durable, want all 20 MB in the background",
			commits, background, l.DurableEnd(), l.End())
	}
}

func TestPendingCatchUpsFitIntoTheJournalOnAFullDisk(t *testing.T) {
	r := newPaceTest(0)
	defer r.kernel.End()
	r.d.options.LargeAppendBytes = 64 << 10
	room := 2 * r.d.options.Journal.SegmentBytes // the next segment and the spare
	var logs []*Log
	r.step(func() {
		for i := range 6 {
			logs = append(logs, r.d.Create(topic, int32(i), fmt.Sprint("t-", i)))
		}
	})
	highest := 0
	for range 2 { // the first round makes a checkpoint allow large appends
		r.step(func() {
			defer ioclass.Enter(r.d.env.Loop, ioclass.CatchUp).Leave()
			for _, l := range logs { // one response from each of six leaders
				for range 10 {
					mustAppendAsFollower(l, newBatch(l.End(), 1, 0, strings.Repeat("v", room/50)))
					highest = max(highest, r.d.large.pendingBytes)
				}
			}
		})
		r.advance(10 * time.Second)
	}
	if highest < room/2 || highest >= room {
		t.Errorf("most pending bytes: got %d, want between %d and %d", highest, room/2, room)
	}
	for _, l := range logs {
		if l.DurableEnd() != 20 {
			t.Errorf("%s: durable end offset: got %d, want 20", l.Name, l.DurableEnd())
		}
	}
}
