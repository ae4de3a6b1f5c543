package quorum_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// newVoterWithSnapshots returns a crashed voter that has written several snapshots.
func newVoterWithSnapshots(t *testing.T) *singleVoter {
	r := newSingleVoter(t, 3, storage.Fsync)
	r.options.SnapshotBytes = 700
	r.start()
	var told []string
	for i := range 60 {
		r.append(&told, fmt.Sprint("v", i))
		r.advance(20 * time.Millisecond)
	}
	r.crash(true)
	return r
}

// A start would prefer that snapshot to the recovered one, if it became readable.
func TestRecoveryExceedsAnUnreadableSnapshot(t *testing.T) {
	r := newVoterWithSnapshots(t)
	unreadable := storage.MetadataSnapshot{End: 500, Epoch: 5000}
	if err := r.machine.Disk.Create("data/"+quorum.LogName+"/"+unreadable.String(), []byte("unreadable")); err != nil {
		t.Fatal(err)
	}
	var got storage.MetadataSnapshot
	r.beforeOpen = func(task *task.Task, _ env.Disk, d *storage.Directory) {
		s, err := quorum.ReadSurvivor(task, d)
		if err != nil {
			t.Error(err)
			return
		}
		got = (&quorum.Recovery{Source: s, Survivors: []*quorum.Survivor{s}}).Snapshot()
	}
	r.start()
	if got.End <= unreadable.End || got.Epoch <= unreadable.Epoch {
		t.Errorf("recovered snapshot: got %s, want one above %s", got, unreadable)
	}
}

func TestOneReadErrorDoesNotDiscardASnapshot(t *testing.T) {
	r, lines := newVoterWithSnapshots(t), &logLines{}
	r.logger = lines
	r.machine.Disk.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpReadAt), Files: "0*.checkpoint", Times: 1})
	r.start()
	if all := strings.Join(*lines, "\n"); strings.Contains(all, "recovering from older files") {
		t.Errorf("log: got %s, want the newest snapshot to be restored", all)
	}
}
