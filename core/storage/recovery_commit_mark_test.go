package storage

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
)

func TestRestoredJournalIsRejectedUntilItIsRebuilt(t *testing.T) {
	restartCleanly := func(w *rebuildWorkload) {
		_ = w.stop() // a failure shows in the next start
		w.crash(simdisk.PowerLoss)
		w.mustOpen()
	}
	for name, proceed := range map[string]func(*rebuildWorkload){
		"a clean stop renames compacted segments": restartCleanly,
		"more records and a clean stop": func(w *rebuildWorkload) {
			w.run(30)
			restartCleanly(w)
		},
		"more records and a checkpoint": func(w *rebuildWorkload) {
			w.run(30)
			w.checkpoint()
			w.checkpoint() // the writeback of a truncated log waits for the first one
		},
		"a rebuild": func(w *rebuildWorkload) {
			w.crash(simdisk.ProcessDeath)
			w.requestRebuild()
			w.mustOpen()
			w.checkpoint()
		},
		"a rebuild without a checkpoint": func(w *rebuildWorkload) {
			w.crash(simdisk.ProcessDeath)
			w.requestRebuild()
			w.mustOpen()
		},
	} {
		for seed := range uint64(24 / samplingInterval(12)) {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				w := newRebuildWorkload(seed)
				for w.logs[compactedPartition].compaction.generation == 0 {
					w.run(30)
					w.checkpoint()
				}
				backup := w.contentsOf("data/journal-")
				proceed(w)
				w.crash(simdisk.PowerLoss)
				for path := range w.contentsOf("data/journal-") {
					w.machine.Remove(path)
				}
				for path, content := range backup {
					_ = w.machine.Create(path, content) // the name is free
				}
				restored := w.contentsOf("")
				if err := fmt.Sprint(w.open()); !strings.Contains(err, CommitMarkFile) || !strings.Contains(err, "rebuild-journal") {
					t.Fatalf("start: got %s, want an error that names the mark and the way out", err)
				}
				w.crash(simdisk.ProcessDeath)
				if !maps.EqualFunc(w.contentsOf(""), restored, bytes.Equal) {
					t.Error("the rejected start has changed files")
				}
				w.requestRebuild()
				w.checkRebuild(t, restored, false)
				for _, want := range w.logs {
					if l := w.directory.Find(want.TopicID, want.Partition); len(want.batches) > 0 && l.End() < want.End() {
						t.Errorf("end of %s: got %d, want %d", l.Name, l.End(), want.End())
					}
				}
				w.checkUsable(t)
			})
		}
	}
}

func TestDamagedCommitMarkIsReplaced(t *testing.T) {
	w := crashedWorkload(0)
	w.machine.Unreadable(simdisk.Target{Path: "data/" + CommitMarkFile})
	w.machine.Rot(simdisk.Target{Path: "data/" + CommitMarkFile, Block: 1}, simdisk.Noise)
	w.mustOpen()
	w.checkpoint()
	want := w.directory.journal.LastSequence()
	w.crash(simdisk.PowerLoss)
	if got := w.mustOpen().commitMark.sequence; got != want {
		t.Errorf("mark: got %d, want %d", got, want)
	}
}

func TestJournalFromBeforeAnImportIsRejected(t *testing.T) {
	r := newHarness(11, simdisk.PosixMin)
	defer r.kernel.End()
	populateKafkaDirectory(r, true)
	backup := r.contentsOf("data/journal-")
	r.mustOpen()
	r.crash(simdisk.PowerLoss) // before the first checkpoint
	for path := range r.contentsOf("data/journal-") {
		r.machine.Remove(path)
	}
	for path, content := range backup {
		_ = r.machine.Create(path, content) // the name is free
	}
	if err := fmt.Sprint(r.open()); !strings.Contains(err, "belongs to another journal") {
		t.Errorf("start: got %s, want the journal to be rejected", err)
	}
}

func TestImportProceedsWithoutSpaceForTheMark(t *testing.T) {
	r := newHarness(11, simdisk.PosixMin)
	defer r.kernel.End()
	populateKafkaDirectory(r, true)
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpOpen), Files: CommitMarkFile, Times: 1, Error: env.ErrNoSpace})
	if d := r.mustOpen(); d.commitMark.exists() {
		t.Error("the mark was written despite the fault")
	}
}
