package storage

import (
	"fmt"
	"testing"

	"barnabas/core/storage/internal/segment"
	"barnabas/sim/simdisk"
)

// The import rejects this directory because the log is too short, and advises a rebuild.
func TestRebuildKeepsTheEndOffsetOfACleanShutdown(t *testing.T) {
	for _, isExpired := range []bool{false, true} {
		w := newRebuildWorkload(0)
		l := w.logs[recreatedPartition]
		w.step(func() {
			for range 5 {
				w.produce(l, 0, 3500)
			}
		})
		w.checkpoint()
		lastBase, end := l.segments[len(l.segments)-1].base, l.End()
		if isExpired {
			w.step(func() { l.AdvanceStart(end) })
			lastBase = end
		}
		if err := w.stop(); err != nil {
			t.Fatal(err)
		}
		w.crashAndReplaceJournal(nil)
		w.machine.Remove(fmt.Sprintf("data/t-3/%020d.log", lastBase))
		if got := w.mustOpen().Find(l.TopicID, l.Partition).End(); got != end {
			t.Errorf("end offset (expired: %t): got %d, want %d", isExpired, got, end)
		}
		if isExpired {
			w.checkLossListed(t, "lost: the segment files of t-3")
		} else {
			w.checkLossListed(t, fmt.Sprintf("lost: offsets %d to %d of t-3", lastBase, end-1))
		}
	}
}

// Kafka has compacted the last batches away, so only the empty active segment shows the end offset.
func TestRebuildKeepsAnEmptySegmentAfterAGap(t *testing.T) {
	const active = "t-3/00000000000000000100.log"
	w := newRebuildWorkload(0)
	l := w.logs[recreatedPartition]
	w.step(func() { w.produce(l, 0, 20) })
	if err := w.stop(); err != nil {
		t.Fatal(err)
	}
	w.crashAndReplaceJournal(nil)
	_ = w.machine.Create("data/"+active, nil) // the name is free
	w.machine.Remove("data/" + segment.CleanerFile)
	_ = w.machine.Create("data/"+segment.CleanerFile, []byte("0\n1\nt 3 100\n"))
	for range 2 {
		if got := w.mustOpen().Find(l.TopicID, l.Partition).End(); got != 100 {
			t.Fatalf("end offset: got %d, want 100", got)
		}
		if err := w.stop(); err != nil {
			t.Fatal(err)
		}
		w.crash(simdisk.PowerLoss)
		if _, exists := w.readFile(active); !exists {
			t.Fatalf("the exported directory lacks %s", active)
		}
	}
}
