package storage

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// newHarnessWithClosedSegments returns a stopped machine with a log of three closed segments and an
// active one.
func newHarnessWithClosedSegments() *harness {
	r := newHarness(51, simdisk.PosixMin)
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		c := defaultConfig()
		c.SegmentBytes = 1400 << 10
		l.Configure(c)
	})
	for i := range 250 {
		r.step(func() {
			l := d.Find(topic, 0)
			mustAppendAsLeader(l, newBatch(l.End(), 1, 1, strings.Repeat("x", 9000+i*91)), 1)
		})
		r.advance(5 * time.Millisecond)
	}
	if err := r.stop(); err != nil {
		panic(err)
	}
	r.crash(simdisk.ProcessDeath)
	return r
}

// fetchAll reads the log from the offset as a fetch does. It returns the bytes, the start offsets
// of the views they came from, and the offsets whose reads failed.
func (r *harness) fetchAll(l *Log, from record.Offset) (all []byte, views []record.Offset, refused []record.Offset) {
	r.runTask(func(t *task.Task) {
		for at := from; at < l.End(); {
			s := &Slice{ToSend: true}
			err := l.Read(s, at, l.End(), 100<<10, true)
			switch {
			case errors.Is(err, ErrNotInMemory):
				_, _ = l.LoadToSend(at, 100<<10, LoadRequired).Wait(t)
				continue
			case errors.Is(err, protocol.ErrKafkaStorageError):
				refused = append(refused, at)
				at++
				continue
			case err != nil:
				panic(err)
			}
			for _, p := range s.pins {
				if r, ok := p.(*cachedRange); ok && r.mapping != nil && !slices.Contains(views, r.base()) {
					views = append(views, r.base())
				}
			}
			all = append(all, slices.Concat(s.Parts...)...) // the simulated disk's views are copies
			at = s.End
			s.Release()
		}
	})
	return all, views, refused
}

// Data that is only sent comes from views of closed segments, which all readers share. Callers that
// read the bytes get no views.
func TestClosedSegmentsAreShown(t *testing.T) {
	r := newHarnessWithClosedSegments()
	defer r.kernel.End()
	l := r.mustOpen().Find(topic, 0)
	all, views, _ := r.fetchAll(l, 0)
	if len(views) < 4 || int64(len(all)) != l.Bytes() {
		t.Errorf("%d bytes of %d, in %d views", len(all), l.Bytes(), len(views))
	}
	for _, s := range l.segments {
		if s.sealed && s.index != nil {
			t.Errorf("the index of the segment at %d was loaded", s.base)
		}
	}
	var read []byte
	r.runTask(func(t *task.Task) { read = readAllBatches(t, l) })
	if !bytes.Equal(read, all) {
		t.Error("reading and sending return different bytes")
	}
	r.crash(simdisk.ProcessDeath)
	l = r.mustOpen().Find(topic, 0)
	if _, others, _ := r.fetchAll(l, 33); len(others) < 4 || !slices.Equal(others[len(others)-3:], views[len(views)-3:]) {
		t.Errorf("views start at %v, but at %v for a reader that started elsewhere", views, others)
	}
}

// Corruption in a closed segment is detected before sending, and affects only the corrupt batch.
func TestMappedReadsAreVerified(t *testing.T) {
	r := newHarnessWithClosedSegments()
	defer r.kernel.End()
	name := "orders-0/00000000000000000000.log"
	text, _ := r.readFile(name)
	p := []byte(text)
	p[len(p)/2] ^= 1
	r.replaceFile("data/"+name, p)
	l := r.mustOpen().Find(topic, 0)
	all, _, refused := r.fetchAll(l, 0)
	if len(refused) != 1 || int64(len(all)) >= l.Bytes() || int64(len(all)) < l.Bytes()-50_000 {
		t.Errorf("failed offsets %v; %d of %d bytes were sent", refused, len(all), l.Bytes())
	}
}

// An index that fails its checksum is rebuilt.
func TestADamagedIndexIsNoGuide(t *testing.T) {
	r := newHarnessWithClosedSegments()
	defer r.kernel.End()
	name := "orders-0/00000000000000000000.index"
	text, _ := r.readFile(name)
	p := []byte(text)
	p[len(p)/2+1] ^= 1
	r.replaceFile("data/"+name, p)
	l := r.mustOpen().Find(topic, 0)
	if all, _, refused := r.fetchAll(l, 7); len(refused) > 0 || int64(len(all)) < l.Bytes()-100_000 || l.segments[0].index == nil {
		t.Errorf("%d of %d bytes were sent, failed offsets %v", len(all), l.Bytes(), refused)
	}
}

// Truncating a segment does not change a view that is in use, and later reads do not get that view.
func TestTruncationOfAMappedSegment(t *testing.T) {
	r := newHarnessWithClosedSegments()
	defer r.kernel.End()
	l := r.mustOpen().Find(topic, 0)
	s := &Slice{ToSend: true}
	r.runTask(func(t *task.Task) {
		_, _ = l.LoadToSend(20, 100<<10, LoadRequired).Wait(t)
		if err := l.Read(s, 20, l.End(), 100<<10, true); err != nil {
			panic(err)
		}
	})
	if s.pins[0].(*cachedRange).mapping == nil {
		t.Fatal("the slice is not a view")
	}
	before := slices.Concat(s.Parts...)
	r.step(func() { l.Truncate(15) })
	r.step(func() { mustAppendAsLeader(l, newBatch(l.End(), 1, 2, strings.Repeat("z", 30_000)), 2) })
	r.advance(time.Second)
	if !bytes.Equal(slices.Concat(s.Parts...), before) {
		t.Error("data changed while it was being sent")
	}
	r.step(s.Release)
	all, _, _ := r.fetchAll(l, 0)
	if int64(len(all)) != l.Bytes() || !bytes.Contains(all, []byte("zzz")) {
		t.Errorf("%d of %d bytes after the truncation", len(all), l.Bytes())
	}
}

// The active segment is served from views, except for the block that the next append rewrites.
func TestActiveSegmentIsMappedBelowItsLastBlock(t *testing.T) {
	r := newHarness(52, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.Journal.ArenaBytesMax, r.options.Journal.ChunkBytes = 128<<10, 64<<10
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	for range 2 {
		for range 100 {
			r.commitBatches(l, 1, 10_000)
		}
		r.checkpoint()
		all, views, _ := r.fetchAll(l, 0)
		if len(l.segments) != 1 || len(views) < 2 || int64(len(all)) != l.Bytes() {
			t.Fatalf("got %d of %d bytes in %d views of %d segments", len(all), l.Bytes(), len(views), len(l.segments))
		}
		if last, _ := d.readCache.lookup(l.Number, l.End()-1); last != nil && last.mapping != nil {
			t.Error("the last batch is mapped")
		}
	}
}

func TestIdleMappingIsVerifiedAgain(t *testing.T) {
	r := newHarnessWithClosedSegments()
	defer r.kernel.End()
	l := r.mustOpen().Find(topic, 0)
	r.fetchAll(l, 0)
	for _, want := range []error{nil, ErrNotInMemory} {
		r.step(func() {
			s := &Slice{ToSend: true}
			defer s.Release()
			if err := l.Read(s, 0, l.End(), 1, true); !errors.Is(err, want) {
				t.Errorf("read: got %v, want %v", err, want)
			}
		})
		r.advance(simhook.KnobMappingIdleTime.DefaultDuration() + time.Second)
	}
}

// staleCacheDisk is a disk whose page cache has a wrong byte in each read of a segment, as after a
// transient fault of the device.
type staleCacheDisk struct {
	env.Disk
	loop       *task.Loop
	wrongReads int
}

type staleCacheFile struct {
	env.File
	disk *staleCacheDisk
}

func (d *staleCacheDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	opened := task.NewPending[env.File](d.loop)
	d.Disk.Open(path, mode).Then(func(f env.File, err error) {
		if err == nil && strings.HasSuffix(path, ".log") {
			f = staleCacheFile{f, d}
		}
		opened.Complete(f, err)
	})
	return opened
}

func (f staleCacheFile) ReadCached(p []byte, offset int64) *task.Pending[int] {
	read := task.NewPending[int](f.disk.loop)
	f.File.ReadCached(p, offset).Then(func(n int, err error) {
		f.disk.wrongReads++
		p[n/2] ^= 1
		read.Complete(n, err)
	})
	return read
}

func TestWrongBytesInThePageCacheAreNotCorruption(t *testing.T) {
	r := newHarnessWithClosedSegments()
	defer r.kernel.End()
	d := r.mustOpen()
	disk := &staleCacheDisk{Disk: d.env.Disk, loop: d.env.Loop}
	d.env.Disk, d.files.disk = disk, disk
	l := d.Find(topic, 0)
	got := readLogBytes(r, l)
	if want := int(l.Bytes()); disk.wrongReads == 0 || len(got) != want || len(l.CorruptRanges()) > 0 {
		t.Errorf("after %d wrong reads: got %d bytes, want %d; corrupt ranges: %v", disk.wrongReads, len(got), want, l.CorruptRanges())
	}
}
