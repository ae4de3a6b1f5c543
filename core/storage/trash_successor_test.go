package storage

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// largeAppendOnlyProbe has large appends go to their file first.
type largeAppendOnlyProbe struct{ env.NoProbe }

func (largeAppendOnlyProbe) Chance(site env.BuggifyPoint) bool { return site == env.BuggifyDirectWrite }

// A log is dropped before it has files, or long after that, and another one of its name has some. The next start finds the drop in the
// journal, and must not take the files for those of the former log: large appends are nowhere else.
func TestTheFilesOfASuccessorStay(t *testing.T) {
	for _, files := range []bool{false, true} {
		r := newHarness(9, simdisk.PosixMin)
		r.probe, r.options.LargeAppendBytes = largeAppendOnlyProbe{}, 1000
		d := r.mustOpen()
		var l *Log
		large := newBatch(0, 1, 0, strings.Repeat("v", 4000))
		r.step(func() { mustAppendAsLeader(d.Create(topic, 1, "t-1"), large, 0) }) // from the next checkpoint on files may be first
		r.advance(time.Second)
		r.step(func() {
			l = d.Create(topic, 0, "t-0")
			if files {
				mustAppendAsLeader(l, large, 0)
			}
		})
		r.advance(time.Second)
		r.step(func() { d.Drop(l) })
		r.advance(100 * time.Millisecond) // its folder is gone for good
		r.step(func() {
			l = d.Create(topic, 0, "t-0")
			mustAppendAsLeader(l, large, 0)
		})
		r.advance(time.Second)
		if l.DurableEnd() != 1 || l.writeback.syncedEnd != 1 {
			t.Fatalf("with files %t: stable up to %d, in files up to %d", files, l.DurableEnd(), l.writeback.syncedEnd)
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
