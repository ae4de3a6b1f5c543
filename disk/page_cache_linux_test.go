package disk

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

// deviceBytesRead returns the number of bytes that this process has read from devices.
func deviceBytesRead(t *testing.T) int64 {
	t.Helper()
	p, err := os.ReadFile("/proc/self/io")
	if err != nil {
		t.Skip(err)
	}
	_, after, _ := strings.Cut(string(p), "\nread_bytes: ")
	n, err := strconv.ParseInt(strings.Fields(after)[0], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// ReadCached takes only the missing pages from the device, and ReadAt all of them.
func TestReadsUseThePageCache(t *testing.T) {
	openDirect(t, func(s *task.Task, d *Disk, f *file) {
		p, got := d.Buffer(16*env.BlockBytes), d.Buffer(16*env.BlockBytes)
		for i := range p {
			p[i] = byte(i / 100)
		}
		half := len(p) / 2
		must(t, s, f.WriteCached(p[:half], 0))
		must(t, s, f.Sync())
		if !isCached(f.descriptors.fds[cached], 0, half) {
			t.Skip("this system cannot query its page cache")
		}
		read := func(how func([]byte, int64) *task.Pending[int]) int64 {
			clear(got)
			before := deviceBytesRead(t)
			must(t, s, how(got, 0))
			if !bytes.Equal(got, p) {
				t.Error("read the wrong bytes")
			}
			return deviceBytesRead(t) - before
		}
		must(t, s, f.WriteAt(p[half:], int64(half)))
		if n, left := read(f.ReadCached), residentPages(t, f.path); n != int64(half) || left != len(p)/env.BlockBytes {
			t.Errorf("with half the range cached, %d bytes came from the device, and %d pages are cached afterward", n, left)
		}
		must(t, s, f.WriteCached(p, 0))
		must(t, s, f.Sync())
		if n := read(f.ReadCached); n != 0 {
			t.Errorf("%d bytes came from the device although the range was cached", n)
		}
		if n := read(f.ReadAt); n != int64(len(p)) {
			t.Errorf("ReadAt read %d bytes from the device, of %d", n, len(p))
		}
	})
}

// The first reader of a range brings it into the page cache, so that compaction's second pass and
// other consumers do not use the device. Direct writes that extend the file leave it there, and
// readers see them.
func TestARangeIsReadFromTheDeviceOnce(t *testing.T) {
	openDirect(t, func(s *task.Task, d *Disk, f *file) {
		const size = 4 << 20 // larger than any folio
		p, got := d.Buffer(2*size), d.Buffer(size)
		for i := range p {
			p[i] = byte(i / 1000)
		}
		must(t, s, f.WriteSync(p[:size+env.BlockBytes], 0))
		for reader := range 3 {
			before := deviceBytesRead(t)
			must(t, s, f.ReadCached(got, 0))
			if n := deviceBytesRead(t) - before; reader == 0 && n < size || reader > 0 && n > 0 || !bytes.Equal(got, p[:size]) {
				t.Errorf("reader %d: %d bytes came from the device; equal: %t", reader, n, bytes.Equal(got, p[:size]))
			}
			must(t, s, f.WriteSync(p[size:size+(reader+2)*env.BlockBytes], size))
			tail := got[:(reader+2)*env.BlockBytes]
			if must(t, s, f.ReadCached(tail, size)); !bytes.Equal(tail, p[size:][:len(tail)]) {
				t.Errorf("reader %d does not see the last write", reader)
			}
		}
	})
}

// Each way to read fetches only its range, or the huge pages around it, and counts what it has fetched.
func TestNoReadCausesAReadAhead(t *testing.T) {
	const size, fileSize = 1 << 20, 4 * assumedReadAheadBytes
	inspect := func([]byte) (any, error) { return nil, nil }
	for name, read := range map[string]func(s *task.Task, d *Disk, f *file, at int64){
		"unaligned read": func(s *task.Task, _ *Disk, f *file, at int64) { must(t, s, f.ReadAt(make([]byte, size-1), at)) },
		"cached read":    func(s *task.Task, d *Disk, f *file, at int64) { must(t, s, f.ReadCached(d.Buffer(size), at)) },
		"small views": func(s *task.Task, _ *Disk, f *file, at int64) {
			for end := at + size; at < end; at += size / 16 {
				must(t, s, f.View(at, size/16, inspect)).Release()
			}
		},
		"view and sendfile": func(s *task.Task, d *Disk, f *file, at int64) {
			v := must(t, s, f.View(at, size, inspect))
			defer v.Release()
			d.Lend(v.Bytes(), func(descriptor int, offset int64, size int) { // a read meets the same pages as sendfile
				if _, err := pread(descriptor, make([]byte, size), offset); err != nil {
					t.Error(err)
				}
			})
		},
	} {
		openDirect(t, func(s *task.Task, d *Disk, _ *file) {
			f := must(t, s, d.Open(filepath.Join(t.TempDir(), "0.log"), env.OpenCreate)).(*file)
			defer f.Close()
			must(t, s, f.WriteSync(d.Buffer(fileSize), 0))
			const want = 4 * size
			for at := int64(0); at < want; at += size {
				read(s, d, f, at)
			}
			if got := residentPages(t, f.path) * env.BlockBytes; got != want {
				t.Errorf("%s: bytes in the page cache: got %d, want %d", name, got, want)
			}
			got, isKnown := f.TakeDeviceReads()
			if got < want || got > want+size/4 { // the file system may read some of its own blocks
				t.Errorf("%s: counted bytes: got %d, want %d", name, got, want)
			}
			read(s, d, f, 0)
			if got, _ := f.TakeDeviceReads(); isKnown && got != 0 {
				t.Errorf("%s: counted bytes of a cache hit: got %d, want 0", name, got)
			}
		})
	}
}

// A sequential reader's ranges are lent once it has read far enough ahead, and that reads nothing more.
func TestARangeIsLentOnceTheNextOnesAreCached(t *testing.T) {
	withLendableView(t, func(s *task.Task, d *Disk, _ *file, _ env.View) {
		f := must(t, s, d.Open(filepath.Join(t.TempDir(), "0.log"), env.OpenCreate)).(*file)
		defer f.Close()
		const size = hugePageBytes / 2
		ahead := (max(readAheadOf(f.inode.device), hugePageBytes) + hugePageBytes - 1) &^ (hugePageBytes - 1)
		must(t, s, f.WriteSync(d.Buffer(int(4*ahead)), 0))
		inspect := func([]byte) (any, error) { return nil, nil }
		first := must(t, s, f.View(0, size, inspect))
		defer first.Release()
		send := func(descriptor int, offset int64, _ int) { // a read meets the same pages as sendfile
			if _, err := pread(descriptor, make([]byte, 16*env.BlockBytes), offset); err != nil {
				t.Error(err)
			}
		}
		if d.Lend(first.Bytes(), send) {
			t.Error("the range was lent before the next ones were cached")
		}
		for at := int64(size); at < hugePageBytes+ahead; at += size {
			must(t, s, f.View(at, size, inspect)).Release()
		}
		if !d.Lend(first.Bytes(), send) {
			t.Error("the range was not lent after the next ones were cached")
		}
		if got, want := int64(residentPages(t, f.path))*env.BlockBytes, hugePageBytes+ahead; got != want {
			t.Errorf("bytes in the page cache: got %d, want %d", got, want)
		}
	})
}
