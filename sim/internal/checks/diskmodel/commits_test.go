package diskmodel

import (
	"testing"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/simdisk"
)

// The current segment was opened under the name that the next spare segment has now.
func TestOnlyASyncOfItsOwnFileMakesACommitDurable(t *testing.T) {
	const name = "journal-0000000000.segment"
	for ended, want := range map[string]uint64{"current": 1, "spare": 0} {
		m := New(Options{Now: func() task.Instant { return 0 }})
		c := &commit{CommitHeader: diskformat.CommitHeader{Sequence: 1}, file: "current", isWritten: true}
		m.journal.commits, m.journal.last, m.journal.writtenSequence = []*commit{c}, c, 1
		syncs := make(map[string]simdisk.Progress)
		for i, file := range []string{"spare", "current"} {
			syncs[file] = simdisk.Progress{Number: uint64(i + 1), Kind: simdisk.OpSync, Path: name, File: file}
			m.OnProgress(syncs[file])
		}
		done := syncs[ended]
		done.Stage = simdisk.Done
		m.OnProgress(done)
		if got := m.journal.durableSequence; got != want {
			t.Errorf("durable commit after the sync of the %s segment: got %d, want %d", ended, got, want)
		}
	}
}
