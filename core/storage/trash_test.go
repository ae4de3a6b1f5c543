package storage

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/sim/simdisk"
)

// openWithSegments opens a directory with one log of several checkpointed segments.
func openWithSegments(r *harness) (l *Log) {
	d := r.mustOpen()
	r.step(func() {
		l = d.Create(topic, 0, "t-0")
		l.config.SegmentBytes, l.config.FileDeleteDelay = 14_000, time.Second
		for range 3 {
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 13_000)), 0)
		}
	})
	r.advance(time.Second)
	r.checkpoint()
	return l
}

func trashFiles(r *harness) []string {
	return slices.DeleteFunc(r.machine.Files(), func(name string) bool { return !strings.Contains(name, "delete") })
}

func TestSweepRespectsTheDeletionDelay(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	openWithSegments(r)
	l := r.reopenLog()
	r.step(func() {
		l.config.FileDeleteDelay = time.Hour
		l.AdvanceStart(2)
	})
	r.advance(time.Second)
	want := trashFiles(r)
	if len(want) == 0 || l.dir.isSwept {
		t.Fatalf("before the sweep: files in the trash %q, swept %t", want, l.dir.isSwept)
	}
	r.advance(2 * quarantineCheckInterval)
	if got := trashFiles(r); !l.dir.isSwept || !slices.Equal(got, want) {
		t.Errorf("swept %t, files in the trash: got %q, want %q", l.dir.isSwept, got, want)
	}
}

// The checkpoint after a deletion no longer lists the item, so a power loss must not restore it.
func TestDeletedFilesStayDeletedAfterPowerLoss(t *testing.T) {
	for _, dropsLog := range []bool{false, true} {
		for seed := range uint64(8) {
			r := newHarness(seed, simdisk.PosixMin)
			defer r.kernel.End()
			l := openWithSegments(r)
			r.step(func() {
				if dropsLog {
					r.directory.Drop(l)
				} else {
					l.AdvanceStart(2)
				}
			})
			r.advance(500 * time.Millisecond)
			if len(trashFiles(r)) == 0 {
				t.Fatalf("no file awaits deletion: %q", r.machine.Files())
			}
			r.advance(time.Second)
			r.checkpoint()
			r.crash(simdisk.PowerLoss)
			r.mustOpen()
			r.advance(2 * time.Minute)
			if left := trashFiles(r); len(left) > 0 {
				t.Errorf("log dropped %t, seed %d: deleted files remain: %q", dropsLog, seed, left)
			}
		}
	}
}

// Close interrupts the stepwise truncation of a large file, and must then finish the deletion.
func TestCloseFinishesInterruptedDeletion(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.limits = make(simhook.Knobs, simhook.KnobRemoveStep+1)
	r.limits[simhook.KnobRemoveStep] = env.BlockBytes
	l := openWithSegments(r)
	r.step(func() { r.directory.Drop(l) })
	isTruncated := func(name string) bool {
		content, _ := r.machine.Bytes(name)
		return strings.HasSuffix(name, ".log") && len(content) < 13_000
	}
	for deadline := r.kernel.Now().Add(time.Minute); !slices.ContainsFunc(trashFiles(r), isTruncated); r.advance(removePause / 2) {
		if r.kernel.Now() > deadline {
			t.Fatal("the deletion did not begin")
		}
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if left := trashFiles(r); len(left) > 0 {
		t.Errorf("deleted files remain: %q", left)
	}
}

// A segment's files may exist before the log records them: while the first write or the sealing is
// in progress, and after a crash that precedes the next checkpoint.
func TestSegmentDeletedDuringWritebackLeavesNoFiles(t *testing.T) {
	for _, crashes := range []bool{false, true} {
		for steps, isWritten := 0, false; !isWritten; steps++ {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			d := r.mustOpen()
			var l *Log
			r.step(func() {
				l = d.Create(topic, 0, "t-0")
				l.config.SegmentBytes = 100
				mustAppendAsLeader(l, newBatch(0, 1, 0, "first segment"), 0)
				mustAppendAsLeader(l, newBatch(0, 1, 0, "second segment"), 0)
			})
			r.advance(10 * time.Millisecond)
			r.step(func() {
				d.checkpointer.forced = true
				d.checkpointer.wake.Raise()
			})
			r.advance(time.Duration(steps) * 20 * time.Microsecond)
			isWritten = l.segments[0].sealed
			if crashes {
				r.crash(simdisk.ProcessDeath)
				l = r.mustOpen().Find(topic, 0)
			}
			r.step(func() { l.AdvanceStart(1) })
			r.advance(2 * time.Minute)
			for _, name := range r.machine.Files() {
				if strings.HasPrefix(name, "data/t-0/00000000000000000000.") {
					t.Fatalf("crashes %t, step %d: %s remains", crashes, steps, name)
				}
			}
		}
	}
}

// Removing the items one by one would copy the trash for each.
func TestDeletingLogsTakesLinearWork(t *testing.T) {
	bytesPerLog := func(logs int) uint64 {
		r := newHarness(1, simdisk.Ordered)
		defer r.kernel.End()
		r.useDefaultSizes()
		d := r.mustOpen()
		r.step(func() {
			for i := range logs {
				d.trash.add(&trashItem{from: fmt.Sprint("t-", i), to: fmt.Sprint("t-", i, "-delete"), isDir: true})
			}
		})
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r.step(d.trash.wake.Raise)
		r.advance(time.Minute)
		runtime.ReadMemStats(&after)
		if len(d.trash.items) > 0 {
			t.Fatalf("items left in the trash: got %d, want 0", len(d.trash.items))
		}
		return (after.TotalAlloc - before.TotalAlloc) / uint64(logs)
	}
	if few, many := bytesPerLog(500), bytesPerLog(5000); many > 2*few {
		t.Errorf("bytes allocated per log: got %d for 5,000 logs, want at most twice the %d for 500", many, few)
	}
}

// A log is not written back while its directory has a pending rename. If the rename waited for a
// long deletion, the journal would fill up and block the producers of all logs.
func TestALongDeletionDoesNotBlockAppends(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := openWithSegments(r)
	r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpRemove), Files: "*.deleted", Times: 1,
		Effect: simdisk.FailAfter, Error: env.ErrNotExist, Longer: time.Minute, // the error counts as success
	})
	r.step(func() { l.AdvanceStart(1) })
	r.advance(2 * time.Second)
	r.step(func() { l.AdvanceStart(2) })
	for i := range 500 { // more than the journal holds
		r.step(func() {
			if err := appendBytes(l, 3000); err != nil {
				t.Fatalf("append %d: %v", i, err)
			}
		})
		r.advance(20 * time.Millisecond)
	}
	if len(trashFiles(r)) == 0 {
		t.Fatal("the deletion was not delayed")
	}
	r.advance(time.Minute)
	if left := trashFiles(r); len(left) > 0 {
		t.Errorf("deleted files remain: %q", left)
	}
}

// Rule S15. Apache Kafka would take the file for a segment of the log.
func TestRenameIsRepeatedAfterAFailedDirectorySync(t *testing.T) {
	for seed := range uint64(20) {
		r := newHarness(seed, simdisk.Adversarial)
		r.mustOpen()
		c := defaultConfig()
		c.SegmentBytes, c.FileDeleteDelay = 5000, time.Second
		r.addReplica(0, c, numberedBatches(6, 1500, 0))
		r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpSyncDir), Times: 1, Effect: simdisk.FailPartly})
		r.step(func() { r.replica(0).AdvanceStart(4) })
		r.advance(5 * time.Second)
		if r.directory.Failure() == nil {
			t.Fatalf("seed %d: no sync has failed", seed)
		}
		r.crash(simdisk.ProcessDeath)
		r.mustOpen()
		r.checkpoint()
		r.crash(simdisk.PowerLoss)
		if slices.Contains(r.machine.Files(), firstFile) {
			t.Errorf("seed %d: %s has returned", seed, firstFile)
		}
		r.kernel.End()
	}
}

// restartWithRenamedTrash kills a process that has renamed a deleted segment, and lets the renames
// of the next process fail by the rule.
func restartWithRenamedTrash(t *testing.T, rule simdisk.Rule) *harness {
	r := newReplicaWith(t, nil)
	c := defaultConfig()
	c.SegmentBytes, c.FileDeleteDelay = 5000, time.Minute
	r.addReplica(1, c, numberedBatches(6, 1500, 0))
	r.step(func() { r.replica(1).AdvanceStart(4) })
	r.advance(100 * time.Millisecond)
	r.crash(simdisk.ProcessDeath)
	rule.Kinds, rule.Effect = simdisk.Of(simdisk.OpRename), simdisk.FailBefore
	injected := r.machine.Inject(rule)
	r.mustOpen()
	r.advance(5 * time.Minute)
	if injected.Fired == 0 {
		t.Fatal("no rename failed")
	}
	return r
}

func TestRepeatedRenameNeedsNoSpace(t *testing.T) {
	for name, rule := range map[string]simdisk.Rule{
		"the undo":       {Files: "*.deleted", Error: env.ErrNoSpace},
		"the repetition": {Files: "*0.log", First: 2, Error: env.ErrNoSpace},
	} {
		files := restartWithRenamedTrash(t, rule).machine.Files()
		isTrash := func(f string) bool {
			return strings.HasSuffix(f, deletedSuffix) || strings.Contains(f, "orders-1/00000000000000000000.")
		}
		if slices.ContainsFunc(files, isTrash) {
			t.Errorf("%s has no space: trash remains in %q", name, files)
		}
	}
}

func TestUndoOfARenameReportsAFailingDisk(t *testing.T) {
	r := restartWithRenamedTrash(t, simdisk.Rule{Files: "*.log.deleted", Times: 1, Error: env.ErrIO})
	if err := r.directory.Failure(); !errors.Is(err, env.ErrIO) {
		t.Errorf("got the failure %v, want %v", err, env.ErrIO)
	}
}

// The last write to a stray's directory ends after the collector has skipped it, and before the
// collector reaches the item of its deleted successor.
func TestDeletedSuccessorDoesNotTakeAStrayThatWasInUse(t *testing.T) {
	r := newReplicaWith(t, numberedBatches(2, 1500, 0))
	r.addReplica(1, defaultConfig(), numberedBatches(2, 1500, 0))
	d := r.directory
	otherRename := r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpRename), Files: "data/orders-1", First: 2})
	r.step(func() {
		d.trash.pinDir("orders-0")
		d.drop(r.replica(0), byStrayRename, true)
		d.Drop(r.replica(1))
		d.Drop(d.Create([16]byte{9}, 0, "orders-0"))
	})
	for deadline := r.kernel.Now().Add(time.Second); otherRename.Met == 0; r.advance(time.Microsecond) {
		if r.kernel.Now() > deadline {
			t.Fatal("orders-1 was not renamed")
		}
	}
	r.step(func() { d.trash.unpinDir("orders-0") })
	r.advance(5 * time.Minute)
	if len(r.contentsOf("-stray/00000000000000000000.log")) != 1 {
		t.Errorf("the stray's segment is not among the files %q", r.machine.Files())
	}
}

func TestCloseLeavesSlowDeletionsToTheNextStart(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := openWithSegments(r)
	r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpRemove), Times: 1, Files: "*0.log",
		Effect: simdisk.FailAfter, Error: env.ErrNotExist, Longer: 2 * closeDeletionTime, // the error counts as success
	})
	r.step(func() { r.directory.Drop(l) })
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	hasLastIndex := slices.ContainsFunc(trashFiles(r), func(name string) bool { return strings.HasSuffix(name, "2.index") })
	if meta, _ := r.readFile("meta.properties"); !strings.Contains(meta, "version=1") || len(trashFiles(r)) == 0 || hasLastIndex {
		t.Fatalf("got %q and the files %q, want Kafka's format, and trash without its last index", meta, r.machine.Files())
	}
	r.mustOpen()
	r.advance(5 * time.Second)
	if left := trashFiles(r); len(left) > 0 {
		t.Errorf("deleted files remain: %q", left)
	}
}
