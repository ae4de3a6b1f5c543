package storage

import (
	"errors"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// The sync of an ancestor directory failed, and a successful retry proves nothing. A directory
// whose name never became durable vanishes at a power loss, with all acknowledged data.
func TestTheNameOfTheDirectorySurvivesAFailedSync(t *testing.T) {
	for seed := range uint64(120) {
		r := newHarness(seed, simdisk.PosixMin)
		defer r.kernel.End()
		r.options.Dir = "above/between/data"
		failed := r.machine.Inject(simdisk.Rule{
			Kinds: simdisk.Of(simdisk.OpSyncDir), First: 1 + seed%3, Effect: simdisk.FailPartly, Error: env.ErrIO, Times: 1,
		})
		if err := r.open(); !errors.Is(err, env.ErrIO) || failed.Fired != 1 {
			t.Fatalf("after %d failed syncs: %v", failed.Fired, err)
		}
		r.crash(simdisk.ProcessDeath)
		id := r.mustOpen().Identity
		r.crash(simdisk.PowerLoss)
		if r.mustOpen(); r.directory.Identity != id {
			t.Fatalf("seed %d: the identity changed from %v to %v: a directory was lost", seed, id, r.directory.Identity)
		}
	}
}

// The broker's directory may have a parent that the broker cannot read.
func TestParentDirectoryMayHaveAnotherOwner(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	r.options.Dir = "theirs/data"
	e := r.startProcess()
	r.runTask(func(t *task.Task) { mustWait(t, e.Disk.MkdirAll(r.options.Dir)) })
	r.crash(simdisk.ProcessDeath)
	refuse := func(kinds simdisk.Kinds, dir string) *simdisk.Injection {
		return r.machine.Inject(simdisk.Rule{Kinds: kinds, Files: dir, Effect: simdisk.FailBefore, Error: env.ErrPermission})
	}
	sync := refuse(simdisk.Of(simdisk.OpSyncDir, simdisk.OpList), "theirs")
	rename := refuse(simdisk.Of(simdisk.OpRename), "theirs/data")
	if err := r.open(); err != nil || sync.Fired != 2 || rename.Fired != 1 {
		t.Errorf("rejected %d and %d times: %v", sync.Fired, rename.Fired, err)
	}
}
