package storage

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A longer name can need another block of its directory, which a full disk does not have.
func TestSegmentsAreDeletedIfNoRenameHasSpace(t *testing.T) {
	r := newReplicaWith(t, numberedBatches(2, 1500, 0))
	c := defaultConfig()
	c.SegmentBytes, c.FileDeleteDelay = 5000, time.Second
	r.addReplica(1, c, numberedBatches(6, 1500, 0))
	r.addReplica(2, c, numberedBatches(6, 1500, 0))
	r.step(func() { r.replica(1).AdvanceStart(4) })
	r.advance(100 * time.Millisecond) // its segment is renamed, and awaits its delay
	r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpRename), Effect: simdisk.FailBefore, Error: env.ErrNoSpace,
		Until: r.kernel.Now().Add(10 * time.Second),
	})
	r.step(func() {
		r.directory.Drop(r.replica(0))
		r.replica(2).AdvanceStart(4)
	})

	r.advance(5 * time.Second)
	auditTrash(t, r)
	for _, dir := range []string{"orders-0", "orders-1", "orders-2"} {
		for path := range r.contentsOf(dir + "/00000000000000000000.log") {
			t.Errorf("%s remains while renames have no space", path)
		}
	}
	r.advance(5 * time.Minute)
	for _, w := range r.directory.trash.items {
		t.Errorf("%s remains although renames have space again", w.from)
	}
}

func TestFullDiskEndsTheDeletionDelay(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := openWithSegments(r)
	r.step(func() {
		l.config.FileDeleteDelay = time.Hour
		l.AdvanceStart(2)
	})
	if r.advance(time.Minute); len(trashFiles(r)) == 0 {
		t.Fatal("no file awaits its delay")
	}
	r.step(func() { r.directory.handleShortage(env.ErrNoSpace) })
	if r.advance(time.Second); len(trashFiles(r)) > 0 {
		t.Errorf("deleted files remain on the full disk: %q", trashFiles(r))
	}
}

func TestStrayKeepsItsFilesIfItsRenameHasNoSpace(t *testing.T) {
	r := newReplicaWith(t, numberedBatches(2, 1500, 0))
	rule := refuse(r, simdisk.OpRename, "data/orders-0", env.ErrNoSpace)
	r.step(func() { r.directory.MarkStray(r.replica(0)) })
	r.advance(5 * time.Second)
	if !slices.Contains(r.machine.Files(), firstFile) || rule.Fired == 0 {
		t.Errorf("got %d failed renames and the files %q, want some renames and %s", rule.Fired, r.machine.Files(), firstFile)
	}
}

func TestRenameWithoutSpaceDeletesOneSegmentAfterARestart(t *testing.T) {
	r, c := newReplicaWith(t, nil), defaultConfig()
	c.SegmentBytes = 5000 // three batches
	r.addReplica(1, c, numberedBatches(9, 1500, 0))
	r.step(func() {
		r.directory.trash.pinDir("orders-1")
		r.directory.Drop(r.replica(1))
	})
	r.advance(time.Second)
	r.crash(simdisk.ProcessDeath)
	refuse(r, simdisk.OpRename, "data/orders-1", env.ErrNoSpace).Times = 1
	r.mustOpen()
	for deadline := r.kernel.Now().Add(time.Second); len(trashFiles(r)) == 0 && r.kernel.Now() < deadline; {
		r.advance(20 * time.Microsecond)
	}
	if got := len(r.contentsOf(".log")); got != 2 {
		t.Errorf("segments in the renamed directory: got %d, want 2, in %q", got, r.machine.Files())
	}
}

func TestRenameWithoutSpaceKeepsTheFilesOfASuccessor(t *testing.T) {
	const renamed = "data/orders-0.1-delete"
	r := newReplicaWith(t, numberedBatches(2, 1500, 0))
	r.runTask(func(s *task.Task) {
		mustWait(s, r.directory.env.Disk.MkdirAll(renamed))
		if err := r.directory.freeSpaceForRename(s, "data/orders-0", renamed); err != nil {
			t.Error(err)
		}
	})
	if !slices.Contains(r.machine.Files(), firstFile) {
		t.Errorf("%s was deleted", firstFile)
	}
}
