package storage

import (
	"fmt"
	"testing"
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
