package storage

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// newRolledBackHarness returns a stopped machine whose journal lacks batches of the segment files: one
// in the last segment that it knows, one in the next, and one in compaction's output.
func newRolledBackHarness() (r *harness, lost [][]byte) {
	r, l, _ := newQuarantineHarness(1, 40)
	r.checkpoint()
	journal := make(map[string][]byte)
	for _, path := range r.machine.Files() {
		if p, _ := r.machine.Bytes(path); strings.Contains(path, "journal-") {
			journal[path] = slices.Clone(p)
		}
	}
	r.step(func() { lost = appendAcrossRoll(l, "lost") })
	r.checkpoint()
	r.crash(simdisk.PowerLoss)
	for path, p := range journal {
		r.replaceFile(path, p)
	}
	r.replaceFile("data/"+CommitMarkFile, nil) // otherwise the start is rejected (rule J42)
	lost = append(lost, newBatch(44, 1, 0, "compacted"))
	if err := r.machine.Create("data/orders-0/00000000000000000044.log.1", lost[2]); err != nil {
		panic(err)
	}
	return r, lost
}

func appendAcrossRoll(l *Log, value string) (batches [][]byte) {
	for i := range 2 {
		l.segments[len(l.segments)-1].mustRoll = i > 0
		batches = append(batches, newBatch(l.End(), 2, 0, value))
		mustAppendAsLeader(l, slices.Clone(batches[i]), 0)
	}
	return batches
}

func TestBatchesThatTheJournalLostAreSetAside(t *testing.T) {
	for name, next := range map[string]func(*harness, *Log){
		"idle": func(r *harness, _ *Log) { r.advance(2 * quarantineCheckInterval) },
		"stop": func(r *harness, _ *Log) { _ = r.stop() },
		"writeback": func(r *harness, l *Log) {
			r.step(func() { appendAcrossRoll(l, "other") })
			r.checkpoint()
		},
		"writeback after another crash": func(r *harness, l *Log) {
			r.step(func() { appendAcrossRoll(l, "other") })
			r.advance(100 * time.Millisecond)
			r.reopenLog()
			r.checkpoint()
		},
	} {
		r, lost := newRolledBackHarness()
		defer r.kernel.End()
		l := r.mustOpen().Find(topic, 0)
		if l.End() != 40 {
			t.Fatalf("log end: got %d, want 40", l.End())
		}
		next(r, l)
		r.reopenLog()
		r.advance(2 * quarantineCheckInterval)
		for i, p := range lost {
			if got := bytes.Count(r.quarantinedBytes(QuarantineTail), p); got != 1 {
				t.Errorf("%s: copies of batch %d: got %d, want 1", name, i, got)
			}
		}
	}
}

func TestTruncatedBatchesAreNotSetAsideAgain(t *testing.T) {
	r, l, _ := newQuarantineHarness(1, 0)
	defer r.kernel.End()
	r.checkpoint()
	r.runTask(func(s *task.Task) {
		if err := truncateGuarded(s, l, 4); err != nil {
			t.Error(err)
		}
		mustAppendAsLeader(l, newBatch(0, 1, 0, "new"), 0)
	})
	r.checkpoint()
	r.reopenLog()
	r.checkpoint()
	if items := r.directory.Quarantined(); len(items) != 1 {
		t.Errorf("got %+v, want only the truncation's copy", items)
	}
}

// The journal is from before a clean stop, which gave a compacted segment Kafka's name.
func TestARenamedSegmentIsSetAside(t *testing.T) {
	r, _, all := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	r.checkpoint()
	l := r.reopenLog()
	l.segments[0].generation, l.segments[0].hasGenerationName, l.dir.lastPath = 1, true, cachedPath{}
	r.advance(2 * quarantineCheckInterval)
	if got := r.quarantinedBytes(QuarantineTail); !bytes.Equal(got, all) {
		t.Errorf("bytes set aside: got %d, want %d", len(got), len(all))
	}
}
