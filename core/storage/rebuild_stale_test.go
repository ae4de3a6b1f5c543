package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// crashAndReplaceJournal also requests a rebuild.
func (w *rebuildWorkload) crashAndReplaceJournal(backup map[string][]byte) {
	w.crash(simdisk.PowerLoss)
	for path := range w.contentsOf("data/journal-") {
		w.machine.Remove(path)
	}
	for path, content := range backup {
		_ = w.machine.Create(path, content) // the name is free
	}
	w.requestRebuild()
}

func (w *rebuildWorkload) checkLossListed(t *testing.T, text string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(w.losses), text) {
		t.Errorf("losses: got %q, want one with %q", w.losses, text)
	}
}

// The restored journal knows the first two topics of that name, and the directory is the third one's.
func TestRebuildKeepsATopicThatIsNewerThanTheJournal(t *testing.T) {
	w := newRebuildWorkload(0)
	recreate := func() {
		w.directory.Drop(w.logs[recreatedPartition].Log)
		w.logs[recreatedPartition] = w.create(recreatedPartition)
		w.produce(w.logs[recreatedPartition], 0, 20)
	}
	w.step(recreate)
	w.advance(time.Second)
	backup := w.contentsOf("data/journal-")
	w.step(recreate)
	w.advance(time.Second)
	w.checkpoint()
	w.crashAndReplaceJournal(backup)
	w.checkRebuild(t, w.contentsOf(""), true)
}

func TestRebuildListsTheCommitsThatARestoredJournalLacks(t *testing.T) {
	w := newRebuildWorkload(0)
	backup := w.contentsOf("data/journal-")
	w.step(func() { w.produce(w.logs[recreatedPartition], 0, 20) })
	w.checkpoint()
	current := w.contentsOf("data/journal-")
	w.crashAndReplaceJournal(backup)
	restored := w.machine.LiveSnapshot()
	w.mustOpen()
	w.checkLossListed(t, "lost: the end of the journal")

	w.crash(simdisk.ProcessDeath)
	w.machine.Restore(restored)
	w.startProcess()
	w.crashAndReplaceJournal(current)
	if w.mustOpen(); len(w.losses) > 0 {
		t.Errorf("losses with the current journal: got %q, want none", w.losses)
	}
}

func TestRebuildListsAnEmptyLogWhoseEndIsUnknown(t *testing.T) {
	w := newRebuildWorkload(0)
	l := w.logs[recreatedPartition]
	w.step(func() { w.produce(l, 0, 20) })
	w.checkpoint()
	w.step(func() { l.AdvanceStart(l.End()) })
	w.checkpoint()
	w.crashAndReplaceJournal(nil)
	w.mustOpen()
	w.checkLossListed(t, "lost: the end offset of t-3")
}

// The cleaner's offset is that of a deleted topic, and a power loss has emptied the first segment.
func TestRebuildTakesNoJournaledBatchForAGapOfCompaction(t *testing.T) {
	w := newRebuildWorkload(0)
	l := w.logs[recreatedPartition]
	w.step(func() {
		for range 5 {
			w.produce(l, 0, 3500)
		}
	})
	w.advance(time.Second)
	w.runTask(func(t *task.Task) { _ = w.directory.writeBackAndSync(t, []*Log{l.Log}) })
	w.crash(simdisk.PowerLoss)
	if !w.machine.Rewrite("data/t-3/00000000000000000000.log", func([]byte) []byte { return nil }) {
		t.Fatal("the log was not written back")
	}
	_ = w.machine.Create("data/"+segment.CleanerFile, []byte("0\n1\nt 3 1000\n")) // the name is free
	w.requestRebuild()
	w.checkRebuild(t, w.contentsOf(""), true)
}

// A killed compaction has left its whole output in the page cache, and the power fails during the rebuild.
func TestRebuildSyncsAnOutputOfCompactionBeforeRemovingItsInput(t *testing.T) {
	const input = "data/t-3/00000000000000000000.log"
	for seed := range uint64(4) {
		w := newRebuildWorkload(seed)
		w.step(func() {
			for range 5 {
				w.produce(w.logs[recreatedPartition], 0, 3500)
			}
		})
		w.checkpoint()
		w.crashAndReplaceJournal(nil)
		intact, e := w.contentsOf(""), w.startProcess()
		w.runTask(func(t *task.Task) {
			output := mustWait(t, e.Disk.Open(input+".1", env.OpenNew))
			mustWait(t, output.WriteCached(intact[input], 0))
			output.Close()
		})
		w.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpSync), Files: "*.log.1", Times: 1, Effect: simdisk.FailBefore})
		w.crash(simdisk.ProcessDeath)
		if w.open() == nil {
			t.Fatal("the rebuild has not synced the output")
		}
		w.crash(simdisk.PowerLoss)
		w.checkRebuild(t, intact, true)
	}
}

// A crash has left a compacted file of a log that was then emptied. The file begins with an empty batch.
func TestRebuildIgnoresTheGapsOfATruncatedFile(t *testing.T) {
	w := newRebuildWorkload(0)
	l := w.logs[truncatedPartition]
	w.step(func() {
		l.BeginEpoch(5)
		w.produce(l, 0, 20)
	})
	w.checkpoint()
	w.crash(simdisk.PowerLoss)
	_ = w.machine.Create("data/t-0/00000000000000000004.log.7", record.Empty(4, 9, 1)) // the name is free
	w.requestRebuild()
	w.checkRebuild(t, w.contentsOf(""), true)
}
