package storage

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Idle cached files are closed when anything else needs a descriptor.
func TestKeptFilesMakeRoomForOthers(t *testing.T) {
	for _, c := range []struct {
		name string
		do   func(t *task.Task, d *Directory) error
		kind simdisk.Kind
		file string
	}{
		{"sync a folder", func(t *task.Task, d *Directory) error { return d.syncDir(t, "data") }, simdisk.OpSyncDir, ""},
		{"open a file", func(t *task.Task, d *Directory) error {
			_, err := d.files.acquire(t, "data/other", env.OpenCreate)
			return err
		}, simdisk.OpOpen, "other"},
		{"stop", func(t *task.Task, d *Directory) error { return d.flushAll(t) }, simdisk.OpOpen, "journal-?.checkpoint"},
	} {
		r := newHarness(49, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		r.step(func() { mustAppendAsLeader(d.Create(topic, 0, "orders-0"), newBatch(0, 1, 0, "v"), 0) })
		r.runTask(func(t2 *task.Task) {
			file, err := d.files.acquire(t2, "data/kept", env.OpenCreate)
			if err != nil {
				t.Fatal(err)
			}
			d.files.release(file)
			r.machine.Inject(simdisk.Rule{
				Kinds: simdisk.Of(c.kind), Files: c.file, Times: 1, Effect: simdisk.FailBefore, Error: env.ErrTooManyFiles,
			})
			if err := c.do(t2, d); err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
			if d.files.open["data/kept"] != nil {
				t.Errorf("%s: an idle file is still open", c.name)
			}
		})
	}
}

// A lasting descriptor shortage is logged once, and so is its end.
func TestDescriptorShortageIsLoggedOnce(t *testing.T) {
	r := newHarness(50, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var lines []string
	d.env.Log, d.env.Fail = event.Func(sliceLogger{&lines}.logLine), sliceLogger{&lines}.Fail
	r.machine.ExhaustDescriptors(r.kernel.Now().Add(5 * time.Second))
	r.step(func() {
		mustAppendAsLeader(d.Create(topic, 0, "orders-0"), newBatch(0, 1, 0, "v"), 0)
		d.checkpointer.forced = true
		d.checkpointer.wake.Raise()
	})
	r.advance(4 * time.Second)
	if len(lines) != 1 || !strings.Contains(lines[0], "ulimit -n") {
		t.Errorf("log during the shortage: %q", lines)
	}
	r.advance(4 * time.Second)
	if len(lines) != 2 || lines[1] != "file descriptors are available again" {
		t.Errorf("log after the shortage: %q", lines)
	}
}

// Creating the next journal segment may run out of space or of descriptors. A rejected append
// reports which.
func TestRejectedAppendNamesTheShortage(t *testing.T) {
	r := newHarness(50, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	r.advance(time.Second)
	r.machine.ExhaustDescriptors(r.kernel.Now().Add(time.Minute))
	r.fillJournal(l)
	r.step(func() {
		if err := appendBytes(l, 3000); err == nil || !strings.Contains(err.Error(), "ulimit -n") || strings.Contains(err.Error(), "disk is full") {
			t.Errorf("unexpected error: %v", err)
		}
	})
}

// A disk may be too full to rename a file while existing files can still be written.
func TestFullDiskSeenOnlyByRemovalsIsLoggedOnce(t *testing.T) {
	r := newHarness(50, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var lines []string
	d.env.Log, d.env.Fail = event.Func(sliceLogger{&lines}.logLine), sliceLogger{&lines}.Fail
	r.step(func() {
		_ = appendBytes(d.Create(topic, 0, "orders-0"), 1)
		_ = appendBytes(d.Create(topic, 1, "orders-1"), 1)
	})
	r.checkpoint()
	full := r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpRename), Files: "orders-0", Effect: simdisk.FailBefore, Error: env.ErrNoSpace})
	r.step(func() { d.Drop(d.Find(topic, 0)) })
	use := func() {
		for range 50 {
			r.step(func() { _ = appendBytes(d.Find(topic, 1), 100) })
			r.advance(200 * time.Millisecond)
		}
	}
	use()
	if len(lines) != 1 {
		t.Errorf("log during the shortage: %q", lines)
	}
	full.End()
	use()
	if len(lines) != 2 || lines[1] != "disk space is available again" {
		t.Errorf("log after the shortage: %q", lines)
	}
}

// The first buffered commit to a segment may need a new descriptor, because the segment was created
// with direct I/O.
func TestACommitWaitsForADescriptor(t *testing.T) {
	r := newHarness(50, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.Durability = Replicated
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	r.checkpoint()
	r.runTask(func(t *task.Task) {
		file, _ := d.files.acquire(t, "data/kept", env.OpenCreate)
		d.files.release(file)
	})
	r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "journal-*.segment", Times: 3, Effect: simdisk.FailBefore, Error: env.ErrTooManyFiles,
	})
	r.step(func() { _ = appendBytes(l, 1) })
	r.advance(time.Second)
	if d.Failure() != nil || l.DurableEnd() != 1 || d.files.open["data/kept"] != nil {
		t.Errorf("durable end %d, directory failure %v, %d cached files", l.DurableEnd(), d.Failure(), len(d.files.open))
	}
}

// Recovery that runs out of descriptors either fails or leaves nothing that would be used twice.
func TestAStartWithoutADescriptorUsesNoSegmentTwice(t *testing.T) {
	for which := range uint64(6) {
		r := newHarness(6, simdisk.PosixMin)
		defer r.kernel.End()
		r.options.Durability = Replicated
		d := r.mustOpen()
		r.step(func() { d.Create(topic, 0, "orders-0") })
		add := func(count int, pause time.Duration) {
			for range count {
				r.step(func() { _ = appendBytes(r.directory.Find(topic, 0), 12000) })
				r.advance(pause)
			}
		}
		add(40, 5*time.Millisecond)
		r.checkpoint()
		r.checkpoint()
		add(7, 300*time.Microsecond)
		r.crash(simdisk.ProcessDeath)
		r.machine.Inject(simdisk.Rule{
			Kinds: simdisk.Of(simdisk.OpSyncDir), First: which + 1, Times: 1, Effect: simdisk.FailBefore, Error: env.ErrTooManyFiles,
		})
		if r.open() != nil {
			r.mustOpen() // the operator raised the limit
		}
		for range 10 {
			add(10, 5*time.Millisecond)
			r.checkpoint()
		}
		if err := r.directory.Failure(); err != nil {
			t.Errorf("out of descriptors at sync %d: %v", which+1, err)
		}
	}
}

// The first transactional batch waits for a checkpoint, which is requested only once.
func TestACheckpointIsRetriedAfterIdleFilesWereClosed(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.addReplica(0, defaultConfig(), numberedBatches(1, 100, 0)) // leaves an idle file
	fault := r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpOpen), Class: "journal-#.checkpoint", Times: 1, Error: env.ErrTooManyFiles,
	})
	r.step(func() { _ = r.replica(0).CheckTransactionFormat() })
	r.advance(10 * time.Second)
	if fault.Fired != 1 || d.AwaitsTransactionFormat() {
		t.Errorf("after %d faults, transactions wait: %t", fault.Fired, d.AwaitsTransactionFormat())
	}
}

// Without room for a new checkpoint, a start rewrites the old one and declares the recovered commits
// durable. If they fill their segment, no new commit has synced them.
func TestAStartOnAFullDiskSurvivesAPowerLoss(t *testing.T) {
	for commits := range 16 {
		r := newHarness(uint64(commits), simdisk.PosixMin)
		r.options.Durability = Replicated
		r.mustOpen()
		r.addReplica(0, defaultConfig(), nil)
		for range commits {
			r.step(func() { r.replica(0).BeginEpoch(r.replica(0).Epochs().Latest() + 1) })
			r.advance(50 * time.Microsecond)
		}
		r.crash(simdisk.ProcessDeath)
		fault := r.machine.Inject(simdisk.Rule{
			Kinds: simdisk.Of(simdisk.OpSync), Class: "journal-#.checkpoint", First: 2, Times: 1, Error: env.ErrNoSpace,
		})
		r.mustOpen()
		r.crash(simdisk.PowerLoss)
		if err := r.open(); err != nil || fault.Fired != 1 || len(r.directory.Recovered.Damaged) > 0 {
			t.Errorf("%d commits, %d faults: the journal is corrupt: %.200v", commits, fault.Fired, err)
		}
		r.kernel.End()
	}
}
