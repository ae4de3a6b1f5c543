package storage

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// The file cache closes the least recently used files first, and never one that is in use.
func TestTheLeastRecentlyUsedFileIsClosed(t *testing.T) {
	r := newHarness(21, simdisk.PosixMin)
	defer r.kernel.End()
	e := r.startProcess()
	f := &fileCache{disk: e.Disk, maxOpen: 3}
	kept := func() (names []string) {
		for o := f.lru.prev; o != &f.lru; o = o.prev {
			names = append(names, o.path)
		}
		if len(names) != len(f.open) {
			t.Errorf("%d files in the ring, %d by name", len(names), len(f.open))
		}
		return names
	}
	want := func(names ...string) {
		t.Helper()
		if got := kept(); !slices.Equal(got, names) {
			t.Fatalf("open are %v, want %v", got, names)
		}
	}
	r.runTask(func(s *task.Task) {
		mustWait(s, e.Disk.MkdirAll("x"))
		take := func(name string) *openFile {
			o, err := f.acquire(s, name, env.OpenCreate)
			if err != nil {
				t.Fatal(err)
			}
			return o
		}
		for i := range 3 {
			f.release(take(fmt.Sprint(i)))
		}
		want("0", "1", "2")
		f.release(take("0"))
		want("1", "2", "0")
		held := take("1")
		want("2", "0", "1")
		f.release(take("x/3"))
		want("0", "1", "x/3")
		f.release(take("x/4"))
		want("1", "x/3", "x/4")
		f.release(take("5"))
		f.release(take("6"))
		want("1", "5", "6")
		f.release(take("x/3"))
		f.invalidateDir("x")
		want("1", "6")
		f.invalidate("1")
		want("6")
		if held.stale != true || held.refs != 1 {
			t.Errorf("a file in use was closed: %+v", held)
		}
		f.release(held)
		f.closeIdle(false)
		want()
		f.release(take("7"))
		want("7")
	})
}

// lossyDisk loses the writes to one file, as a failed kernel writeback does. Only a sync through
// the handle that wrote reports it, because Linux may forget the error once the file is closed.
type lossyDisk struct {
	env.Disk
	path    string
	loop    *task.Loop
	machine *simdisk.Machine
}

type lossyFile struct {
	env.File
	disk *lossyDisk
	lost bool
}

func (d *lossyDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	if path != d.path {
		return d.Disk.Open(path, mode)
	}
	opened := task.NewPending[env.File](d.loop)
	d.loop.Go("open", func(t *task.Task) {
		file, err := d.Disk.Open(path, mode).Wait(t)
		opened.Complete(&lossyFile{File: file, disk: d}, err)
	})
	return opened
}

func (f *lossyFile) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	f.lost = true
	return f.File.WriteCached(make([]byte, len(p)), offset)
}

func (f *lossyFile) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	return f.WriteCached(slices.Concat(parts...), offset)
}

func (f *lossyFile) Sync() *task.Pending[task.Done] {
	if f.lost {
		f.disk.machine.FailSync("*.log")
	}
	return f.File.Sync()
}

// More logs are written back than files may be open, and the kernel's writeback of the first one
// fails. The directory must go offline, so that the journal keeps the acknowledged batch.
func TestWriteBackErrorOfAnEvictedFileIsNoticed(t *testing.T) {
	for _, durability := range []Durability{Fsync, Replicated} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.options.Durability = durability
		e := r.startProcess()
		e.Disk = &lossyDisk{e.Disk, firstSegment, e.Loop, r.machine}
		var d *Directory
		batch := newBatch(0, 1, 0, "acknowledged")
		r.runTask(func(t *task.Task) {
			d, _ = Open(t, e, r.options)
			for i := range int32(3 * r.options.OpenFilesMax) {
				mustAppendAsLeader(d.Create(topic, i, fmt.Sprint("orders-", i)), slices.Clone(batch), 0)
			}
			t.Yield()
			mustWait(t, d.journal.AwaitDurable(d.journal.LastSequence()))
		})
		r.step(func() {
			d.checkpointer.forced = true
			d.checkpointer.wake.Raise()
		})
		r.advance(5 * time.Second)
		if !errors.Is(d.Failure(), errSync) {
			t.Errorf("%v: directory failure: got %v, want a failed sync", durability, d.Failure())
		}
		r.crash(simdisk.PowerLoss)
		if got := readLogBytes(r, r.mustOpen().Find(topic, 0)); !bytes.Equal(got, batch) {
			t.Errorf("%v: got %q, want %q", durability, got, batch)
		}
	}
}

// When the journal needs a descriptor and all open files have unsynced writes, they are synced and
// closed.
func TestUnsyncedFilesMakeRoomForTheJournal(t *testing.T) {
	r := newHarness(1, simdisk.Adversarial)
	defer r.kernel.End()
	batches := r.appendUnsynced(t, 5000)
	d := r.directory
	r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "journal-*.segment", Times: 1,
		Effect: simdisk.FailBefore, Error: env.ErrTooManyFiles,
	})
	r.step(func() { _ = appendBytes(d.Find(topic, 0), 1) })
	r.advance(50 * time.Millisecond)
	durable, _ := r.machine.DurableBytes(firstSegment)
	if synced := bytes.HasPrefix(durable, slices.Concat(batches...)); !synced || d.files.open[firstSegment] != nil {
		t.Errorf("synced: %t, open files: %d", synced, len(d.files.open))
	}
}

// slowOpenDisk opens a file at once, but completes the next Open only after a delay.
type slowOpenDisk struct {
	env.Disk
	loop  *task.Loop
	delay time.Duration
}

func (d *slowOpenDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	opened, delay := d.Disk.Open(path, mode), d.delay
	if d.delay = 0; delay == 0 {
		return opened
	}
	result := task.NewPending[env.File](d.loop)
	d.loop.Go("slow open", func(t *task.Task) {
		file, err := opened.Wait(t)
		t.Sleep(d.loop.Now().Add(delay))
		result.Complete(file, err)
	})
	return result
}

// A read is still opening a segment when its log is dropped. That file must not be cached under the
// old path, or a successor with the same name would write its records into the deleted file.
func TestFileOpenedDuringDropIsNotCached(t *testing.T) {
	r := newHarness(9, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() { mustAppendAsLeader(d.Create(topic, 0, "t-0"), newBatch(0, 1, 0, "old"), 0) })
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.ProcessDeath)
	d = r.mustOpen()
	r.advance(time.Second)
	slow := &slowOpenDisk{d.files.disk, r.loop, 100 * time.Millisecond}
	r.step(func() {
		d.files.closeIdle(false)
		d.files.disk = slow
		d.Find(topic, 0).Load(0)
	})
	r.advance(time.Millisecond)
	if slow.delay != 0 {
		t.Fatal("the read opened no file")
	}
	r.step(func() { d.Drop(d.Find(topic, 0)) })
	r.advance(time.Second)

	want := newBatch(0, 1, 0, "new")
	r.step(func() { mustAppendAsLeader(d.Create([16]byte{2}, 0, "t-0"), want, 0) })
	r.checkpoint()
	if got, _ := r.readFile("t-0/00000000000000000000.log"); !bytes.HasPrefix([]byte(got), want) {
		t.Errorf("the successor's segment has %d bytes, want %d; files: %q", len(got), len(want), r.machine.Files())
	}
}

// No log waits for this sync, but its failure may have dropped acknowledged batches.
func TestFailedSyncWhileFreeingDescriptorsFailsTheDirectory(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.appendUnsynced(t, 5000)
	r.machine.FailSync("*.log")
	r.step(func() { r.directory.freeDescriptors() })
	r.advance(50 * time.Millisecond)
	if err := r.directory.Failure(); !errors.Is(err, errSync) {
		t.Errorf("directory failure: got %v, want a failed sync", err)
	}
}
