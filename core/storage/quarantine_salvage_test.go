package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

const (
	salvageJournal = "data/journal-0000000001.segment"
	salvageSegment = "data/orders-0/00000000000000000000.log"
)

// newSalvageHarness returns a killed process that had acknowledged the batches, but not synced them.
// Some are large appends, and some belong to a log that was created among them. unsynced has the
// range of each file that holds them.
func newSalvageHarness(seed uint64) (r *harness, batches [][]byte, unsynced map[string][2]int) {
	r = newHarness(seed, simdisk.PosixMin)
	logs := []*Log{r.openPageCacheLog()}
	r.advance(2 * time.Second)
	journalFrom, segmentFrom := int(r.directory.journal.Position().Position), roundUp(int(logs[0].Bytes()))
	for i, size := range []int{3000, 300, 2500, 400, 500, 3000, 600} {
		r.step(func() {
			if i == 3 {
				logs = append(logs, r.directory.Create(topic, 1, "orders-1"))
			}
			for _, l := range logs {
				p := newBatch(l.End(), 2, 0, strings.Repeat(fmt.Sprint(l.Partition, "-", i), size/6))
				mustAppendAsLeader(l, slices.Clone(p), 0)
				batches = append(batches, p)
			}
		})
		r.advance(3 * time.Millisecond)
	}
	r.advance(50 * time.Millisecond) // for the witness commit
	unsynced = map[string][2]int{
		salvageJournal: {journalFrom, int(r.directory.journal.Position().Position)},
		salvageSegment: {segmentFrom, int(logs[0].Bytes())},
	}
	r.crash(simdisk.ProcessDeath)
	return r, batches, unsynced
}

// zeroSector corrupts a file, and makes all files durable. It returns their contents.
func (r *harness) zeroSector(path string, at int) (all []byte) {
	for _, name := range []string{salvageJournal, salvageSegment} {
		p, _ := r.machine.Bytes(name)
		if p = slices.Clone(p); name == path {
			clear(p[min(at, len(p)):min(at+512, len(p))])
		}
		r.replaceFile(name, p)
		all = append(all, p...)
	}
	return all
}

// One corrupt sector among acknowledged, unsynced writes looks like a torn write. Every batch that
// it misses stays in its log or is set aside, even if recovery is interrupted.
func TestRecoveryKeepsEveryIntactBatch(t *testing.T) {
	_, _, unsynced := newSalvageHarness(0)
	for path, span := range unsynced {
		setAside := 0
		for at := span[0]; at < span[1]; at += 512 {
			r, batches, _ := newSalvageHarness(0)
			defer r.kernel.End()
			before := r.zeroSector(path, at)
			if delay := at / 512 % 24; delay > 0 {
				e := r.startProcess()
				r.step(func() { r.loop.Go("open", func(t *task.Task) { _, _ = Open(t, e, r.options) }) })
				r.advance(time.Duration(delay*delay) * 10 * time.Microsecond)
				r.crash(simdisk.PowerLoss)
			}
			d := r.mustOpen()
			r.advance(time.Minute)
			kept := r.quarantinedBytes(QuarantineTail)
			setAside += len(kept)
			for _, l := range d.logs.All {
				kept = append(kept, readLogBytes(r, l)...)
			}
			for i, p := range batches {
				if got, want := bytes.Contains(kept, p), bytes.Contains(before, p); want && !got {
					t.Errorf("%s zeroed at %d: batch %d was intact, and is lost", path, at, i)
				}
			}
		}
		if setAside == 0 {
			t.Errorf("%s: nothing was set aside", path)
		}
	}
}

func TestRecoveryOnAFullDiskGivesUpTheDroppedCommits(t *testing.T) {
	r, _, unsynced := newSalvageHarness(0)
	defer r.kernel.End()
	r.zeroSector(salvageJournal, unsynced[salvageJournal][0])
	r.machine.Fill(r.kernel.Now().Add(time.Minute), 0)
	if err := r.open(); err != nil {
		t.Fatal(err)
	}
	if end, items := r.directory.Find(topic, 0).End(), r.directory.Quarantined(); end != 1 || len(items) > 0 {
		t.Errorf("got log end %d and %+v, want 1 and nothing", end, items)
	}
}
