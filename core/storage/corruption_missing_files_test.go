package storage

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// A partition directory, or a file in it, is deleted while the broker is running or stopped. All
// logs keep working, and the batches still in the journal are preserved.
func TestALogOutlivesItsFiles(t *testing.T) {
	for name, files := range map[string][]string{
		"the folder":            {"00000000000000000000.log", "00000000000000000000.index", "00000000000000000000.timeindex", "00000000000000000003.log", "partition.metadata", ""},
		"the last file":         {"00000000000000000003.log"},
		"a file that is closed": {"00000000000000000000.log"},
	} {
		for _, stopped := range []bool{false, true} {
			r := newHarness(50, simdisk.PosixMin)
			defer r.kernel.End()
			r.mustOpen()
			put := func(count int) {
				r.step(func() {
					l := r.directory.Find(topic, 0)
					c := defaultConfig()
					c.SegmentBytes = 5000
					l.Configure(c)
					for range count {
						mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 1500)), 0)
					}
				})
			}
			r.step(func() { r.directory.Create(topic, 0, "orders-0") })
			put(5)
			r.checkpoint()
			if stopped {
				r.crash(simdisk.PowerLoss)
				r.mustOpen()
			}
			r.runTask(func(s *task.Task) {
				for _, file := range files {
					_, err := r.directory.env.Disk.Remove(strings.TrimSuffix("data/orders-0/"+file, "/")).Wait(s)
					if err != nil && !strings.HasSuffix(file, "index") {
						t.Fatalf("%s: %v", name, err)
					}
				}
				if _, err := r.directory.env.Disk.SyncDir("data").Wait(s); err != nil {
					t.Fatal(err)
				}
			})
			put(5)
			r.checkpoint()
			r.checkpoint()
			for range 2 {
				l := r.directory.Find(topic, 0)
				if err := r.directory.Failure(); err != nil || l.End() != 10 || l.offsets.SyncedEnd() != 10 {
					t.Fatalf("%s, stopped %v: log end %d, synced end %d, directory failure %v", name, stopped, l.End(), l.offsets.SyncedEnd(), err)
				}
				// Data written to a file that was deleted while open is lost.
				if served := r.readableOffsets(l); !strings.HasSuffix(served, "6789") {
					t.Errorf("%s, stopped %v: readable offsets %q", name, stopped, served)
				}
				r.crash(simdisk.PowerLoss)
				r.mustOpen()
			}
		}
	}
}

// readableOffsets returns the readable offsets, one digit each.
func (r *harness) readableOffsets(l *Log) (digits string) {
	r.runTask(func(t *task.Task) {
		for at := l.Start(); at < l.End(); at++ {
			s := &Slice{}
			err := l.Read(s, at, l.End(), 1, true)
			if err == ErrNotInMemory {
				_, _ = l.Load(at).Wait(t)
				err = l.Read(s, at, l.End(), 1, true)
			}
			if err == nil && len(s.Parts) > 0 && mustParseHeader(s.Parts[0]).BaseOffset == at {
				digits += string(rune('0' + at))
			}
			s.Release()
		}
	})
	return digits
}

// removePartitionDir deletes the directory of orders-0 once none of its segments is open.
func (r *harness) removePartitionDir(t *task.Task) {
	disk := r.directory.env.Disk
	for err := error(nil); !errors.Is(err, env.ErrNotExist); { // writeback may be creating files there
		names, _ := disk.List("data/orders-0").Wait(t)
		for _, name := range names {
			if strings.HasSuffix(name, ".log") {
				r.directory.files.invalidate("data/orders-0/" + name)
			}
			_, _ = disk.Remove("data/orders-0/" + name).Wait(t)
		}
		_, err = disk.Remove("data/orders-0").Wait(t)
	}
	mustWait(t, disk.SyncDir("data"))
}

// Files are deleted while several tasks use them, and so are their replacements.
func TestABusyLogOutlivesItsFiles(t *testing.T) {
	for seed := range sample.Size(t, 3, uint64(20)) {
		r := newHarness(seed, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		var l *Log
		r.step(func() { l = d.Create(topic, 0, "orders-0") })
		gone := false
		for i := 0; i < 300 || !gone; i++ {
			if i == 100+int(seed) {
				r.loop.Go("remove", func(t *task.Task) {
					for range 20 {
						r.removePartitionDir(t)
					}
					gone = true
				})
			}
			r.step(func() {
				for range 10 {
					_ = appendBytes(l, 3000) // the append may be throttled
				}
			})
			r.advance(100 * time.Microsecond)
		}
		r.checkpoint()
		r.checkpoint()
		if d.Failure() != nil || l.offsets.SyncedEnd() != l.End() {
			t.Fatalf("seed %d: log end %d, synced end %d, directory failure %v", seed, l.End(), l.offsets.SyncedEnd(), d.Failure())
		}
	}
}

// A crash may come before the loss is journaled. The next start finds it again only if the files that
// replace closed segments are too short.
func TestReplacementsOfRemovedSegmentsStayEmpty(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		c := defaultConfig()
		c.SegmentBytes = 5000
		l.Configure(c)
		for range 7 {
			_ = appendBytes(l, 1500)
		}
	})
	r.checkpoint()
	r.runTask(r.removePartitionDir)
	r.step(func() {
		for range 4 {
			_ = appendBytes(l, 1500)
		}
	})
	r.checkpoint()
	r.checkpoint()
	if p, exists := r.readFile("orders-0/00000000000000000000.log"); !exists || len(p) > 0 || !l.corrupt.Covers(0, 3) {
		t.Errorf("exists: %t, with %d bytes and corrupt ranges %v; want an empty file and offsets 0 to 2",
			exists, len(p), l.CorruptRanges())
	}
}

// If the journal is full when missing files are found, no commit triggers the next checkpoint.
func TestAFullJournalOutlivesFiles(t *testing.T) {
	r := newHarness(50, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		_ = appendBytes(l, 1)
	})
	r.checkpoint()
	full := r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "*.log", Effect: simdisk.FailBefore, Error: env.ErrNoSpace,
	})
	r.fillJournal(l)
	r.advance(3 * time.Second)
	r.runTask(r.removePartitionDir)
	full.End()
	r.advance(10 * time.Second)
	r.step(func() {
		if err := appendBytes(l, 3000); err != nil {
			t.Errorf("ten seconds later: %v", err)
		}
	})
}

// The recreated files are as durable and complete as the old ones, and the loss is logged.
func TestWhatReplacesRemovedFilesIsDurable(t *testing.T) {
	for seed := range uint64(10) {
		r := newHarness(seed, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		var lines []string
		d.env.Log, d.env.Fail = event.Func(sliceLogger{&lines}.logLine), sliceLogger{&lines}.Fail
		r.step(func() { _ = appendBytes(d.Create(topic, 0, "orders-0"), 1) })
		r.checkpoint()
		l := d.Find(topic, 0)
		r.runTask(func(s *task.Task) {
			if seed%2 == 0 {
				r.removePartitionDir(s)
			} else {
				d.files.invalidate("data/orders-0/00000000000000000000.log")
				mustWait(s, d.env.Disk.Remove("data/orders-0/00000000000000000000.log"))
				mustWait(s, d.env.Disk.SyncDir("data/orders-0"))
			}
		})
		for range 9 { // until the journal has recycled the first batches
			r.step(func() { _ = appendBytes(l, 20000) })
			r.checkpoint()
		}
		if len(lines) != 1 || !strings.HasPrefix(lines[0], "MISSING: ") {
			t.Errorf("seed %d: logged %q", seed, lines)
		}
		r.crash(simdisk.PowerLoss)
		l = r.mustOpen().Find(topic, 0)
		if served := r.readableOffsets(l); !strings.HasSuffix(served, "123456789") {
			t.Errorf("seed %d: readable offsets after a power loss: %q", seed, served)
		}
		if _, ok := r.readFile("orders-0/partition.metadata"); !ok {
			t.Errorf("seed %d: there is no partition.metadata", seed)
		}
	}
}

// A directory that cannot be listed for lack of descriptors is not treated as missing.
func TestAMissingFileWithoutDescriptorsIsWaitedFor(t *testing.T) {
	r := newHarness(50, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() { _ = appendBytes(d.Create(topic, 0, "orders-0"), 1) })
	r.checkpoint()
	r.runTask(r.removePartitionDir)
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpList), Times: 2, Effect: simdisk.FailBefore, Error: env.ErrTooManyFiles})
	l := d.Find(topic, 0)
	r.step(func() { _ = appendBytes(l, 1) })
	r.checkpoint()
	r.checkpoint()
	if d.Failure() != nil || l.offsets.SyncedEnd() != 2 {
		t.Errorf("synced end %d, directory failure %v", l.offsets.SyncedEnd(), d.Failure())
	}
}

// A topic is deleted just after its files were removed externally.
func TestADroppedLogNeedsNoFiles(t *testing.T) {
	for after := range 100 {
		r := newHarness(50, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		var l *Log
		r.step(func() {
			l = d.Create(topic, 0, "orders-0")
			c := defaultConfig()
			c.SegmentBytes = 100
			l.Configure(c)
			for range 2 * minOpenFiles { // some files are closed before they are synced
				_ = appendBytes(l, 100)
			}
		})
		r.advance(time.Second)
		r.step(func() {
			d.checkpointer.forced = true
			d.checkpointer.wake.Raise()
		})
		for i := 0; l.offsets.FileEnd() < l.End() && i < 10000; i++ {
			r.advance(10 * time.Microsecond)
		}
		r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpOpen), Files: "*.log", Effect: simdisk.FailBefore, Error: env.ErrNotExist})
		r.advance(time.Duration(after) * 20 * time.Microsecond)
		r.step(func() { d.Drop(l) })
		r.checkpoint()
		if d.Failure() != nil {
			t.Errorf("dropped %d µs later: %v", 20*after, d.Failure())
		}
	}
}

// The log directory is moved away briefly during a read. Its data must not be marked corrupt.
func TestADirectoryThatIsAwayIsNotDamaged(t *testing.T) {
	r := newHarness(50, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() { _ = appendBytes(d.Create(topic, 0, "orders-0"), 20000) })
	for range 9 { // until the journal has recycled the first batches
		r.step(func() { _ = appendBytes(d.Find(topic, 0), 20000) })
		r.checkpoint()
	}
	r.crash(simdisk.PowerLoss) // and clear the caches
	l := r.mustOpen().Find(topic, 0)
	disk := r.directory.env.Disk
	r.runTask(func(t *task.Task) { mustWait(t, disk.Rename("data", "away")) })
	during := r.readableOffsets(l)
	r.runTask(func(t *task.Task) { mustWait(t, disk.Rename("away", "data")) })
	if after := r.readableOffsets(l); after != "0123456789" || strings.HasPrefix(during, "0") {
		t.Errorf("readable offsets: %q while the directory is moved, %q afterward", during, after)
	}
}

func TestWritebackThatMissesAFileTakesItsBatchesOffline(t *testing.T) {
	r, _ := newReplicaPair(t, 0)
	r.crash(simdisk.PowerLoss)
	r.machine.Remove(firstFile)
	r.mustOpen()
	r.step(func() { mustAppendAsLeader(r.replica(0), newBatch(0, 1, 0, "next"), 0) })
	r.checkpoint()
	if got := r.replica(0).CorruptRanges(); len(got) != 1 || got[0][0] != 0 {
		t.Errorf("corrupt ranges without a reader or the scrub: got %d, want one from offset 0", got)
	}
}

// A full disk interrupts the replacement of a removed directory before its name is synced.
func TestInterruptedReplacementOfADirectoryBecomesDurable(t *testing.T) {
	r, l, _ := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	for range checkpointFiles {
		r.checkpoint()
	}
	r.runTask(r.removePartitionDir)
	full := r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "partition.metadata", Times: 1, Error: env.ErrNoSpace,
	})
	r.step(func() { mustAppendAsLeader(l, newBatch(0, 1, 0, "next"), 0) })
	r.checkpoint()
	r.checkpoint()
	if full.Fired != 1 || l.offsets.SyncedEnd() != 41 {
		t.Fatalf("got %d failed writes and synced end %d, want 1 and 41", full.Fired, l.offsets.SyncedEnd())
	}
	if got := r.machine.DurableFiles(); !slices.Contains(got, firstFile) {
		t.Errorf("durable files: got %q, want %s among them", got, firstFile)
	}
	if got, _ := r.machine.DurableBytes("data/orders-0/partition.metadata"); len(got) == 0 {
		t.Error("partition.metadata: got no durable bytes, want the topic ID")
	}
}

func TestAMissingFileDoesNotHideADiskError(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpList)})
	r.runTask(func(s *task.Task) {
		if err := d.checkDirExists(s, env.ErrNotExist); err == nil || !strings.Contains(err.Error(), env.ErrIO.Error()) {
			t.Errorf("got %v, want the error of the listing too", err)
		}
	})
}

// A full disk interrupts the replacement of a removed directory, and a checkpoint records that the
// directory is not durable. The next process restores the last block from its copy. Writeback must not
// then replace the directory together with that file.
func TestRestoredBlockSurvivesAnInterruptedReplacement(t *testing.T) {
	r := newHarness(55, simdisk.PosixMin)
	defer r.kernel.End()
	d, batch := r.mustOpen(), func() []byte { return newBatch(0, 1, 0, strings.Repeat("v", 1000)) }
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		mustAppendAsLeader(l, batch(), 0)
	})
	r.checkpoint()
	r.runTask(r.removePartitionDir)
	r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "partition.metadata", Times: 1, Error: env.ErrNoSpace,
	})
	r.runTask(func(s *task.Task) {
		l.writeback.lockFiles(s)
		defer l.writeback.unlockAndRequeue()
		for _, want := range []error{env.ErrNoSpace, nil} {
			if _, err := l.dir.handleMissingFiles(s, env.ErrNotExist); !errors.Is(err, want) {
				t.Errorf("replacement of the directory: got %v, want %v", err, want)
			}
		}
	})
	r.checkpoint()
	r.crash(simdisk.ProcessDeath)
	l = r.mustOpen().Find(topic, 0)
	r.step(func() {
		l.Configure(LogConfig{SegmentBytes: 1500})
		mustAppendAsLeader(l, batch(), 0)
	})
	r.checkpoint()
	r.crash(simdisk.PowerLoss)
	if got, _ := r.readFile("orders-0/00000000000000000000.log"); len(got) != len(batch()) {
		t.Errorf("size of the restored file: got %d, want %d", len(got), len(batch()))
	}
	if got := r.readableOffsets(r.mustOpen().Find(topic, 0)); got != "01" {
		t.Errorf("readable offsets: got %q, want 01", got)
	}
}

// A checkpoint is taken while the replacement of a removed directory has failed. A repair then restores
// the file, and the process dies before its next checkpoint.
func TestRepairedFileSurvivesAnInterruptedReplacement(t *testing.T) {
	r, l, all := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	r.checkpoint()
	repaired, _ := r.machine.Bytes(firstFile)
	r.runTask(r.removePartitionDir)
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "partition.metadata", Times: 1})
	r.runTask(func(s *task.Task) {
		l.writeback.lockFiles(s)
		defer l.writeback.unlockAndRequeue()
		if _, err := l.dir.handleMissingFiles(s, env.ErrNotExist); !errors.Is(err, env.ErrIO) {
			t.Errorf("replacement of the directory: got %v, want %v", err, env.ErrIO)
		}
	})
	r.checkpoint()
	r.crash(simdisk.ProcessDeath)
	r.replaceFile(firstFile, repaired)

	l = r.mustOpen().Find(topic, 0)
	r.step(func() { mustAppendAsLeader(l, newBatch(0, 1, 0, "next"), 0) })
	r.checkpoint()
	if got := r.directory.Quarantined(); len(got) > 0 {
		t.Errorf("quarantined: got %v, want nothing", got)
	}
	if got, _ := r.machine.DurableBytes(firstFile); !bytes.HasPrefix(got, all) {
		t.Errorf("the file of %d bytes does not begin with the %d repaired bytes", len(got), len(all))
	}
}
