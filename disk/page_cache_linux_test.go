package disk

import (
	"bytes"
	"os"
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

// A fully cached range is read from the page cache without touching the device. Any other range is
// read directly.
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
		if n, left := read(f.ReadCached), residentPages(t, f.path); n != int64(len(p)) || left != half/env.BlockBytes {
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

// The second reader of a range brings it into the page cache. Direct writes that extend the file
// leave it there, and readers see them.
func TestRepeatedReadsFillThePageCache(t *testing.T) {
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
			if n := deviceBytesRead(t) - before; (n >= size) != (reader < 2) || reader == 2 && n > 0 || !bytes.Equal(got, p[:size]) {
				t.Errorf("reader %d: %d bytes came from the device; equal: %t", reader, n, bytes.Equal(got, p[:size]))
			}
			if n := residentPages(t, f.path); reader == 0 && n > 0 {
				t.Errorf("the first reader left %d pages in the cache", n)
			}
			must(t, s, f.WriteSync(p[size:size+(reader+2)*env.BlockBytes], size))
			tail := got[:(reader+2)*env.BlockBytes]
			if must(t, s, f.ReadCached(tail, size)); !bytes.Equal(tail, p[size:][:len(tail)]) {
				t.Errorf("reader %d does not see the last write", reader)
			}
		}
	})
}

// The first view makes the kernel read ahead. Views of what it has read must not continue that.
func TestViewOfACachedRangeReadsNothing(t *testing.T) {
	openDirect(t, func(s *task.Task, d *Disk, f *file) {
		const size, fileSize = 1 << 20, 16 << 20
		if d.mappings.unsupported {
			t.Skip("this kernel cannot map views")
		}
		must(t, s, f.WriteSync(d.Buffer(fileSize), 0))
		d.readHistory.record(f.path, 0, fileSize)
		inspect := func([]byte) (any, error) { return nil, nil }
		must(t, s, f.View(0, size, inspect)).Release()
		wasCached := f.inPageCache(fileSize-size, size)
		for at := int64(size); f.inPageCache(at, size); at += size {
			must(t, s, f.View(at, size, inspect)).Release()
		}
		if f.inPageCache(fileSize-size, size) != wasCached {
			t.Error("views of cached ranges have read the rest of the file")
		}
	})
}
