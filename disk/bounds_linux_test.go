package disk

import (
	"bytes"
	"os"
	"testing"
	"unsafe"

	"barnabas/core/env"
	"barnabas/core/task"
)

// numberedBlocks returns distinct blocks, as one buffer and as a list.
func numberedBlocks(d env.Disk, count int) (all []byte, blocks [][]byte) {
	all = d.Buffer(count * env.BlockBytes)
	for i := range count {
		block := all[i*env.BlockBytes:][:env.BlockBytes]
		copy(block, bytes.Repeat([]byte{byte(i), byte(i >> 8)}, env.BlockBytes/2))
		blocks = append(blocks, block)
	}
	return all, blocks
}

func wantFile(t *testing.T, path string, want []byte) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the file differs from what was written: got %d bytes, want %d: %v", len(got), len(want), err)
	}
}

// writeBlocks is called directly, because WriteParts would hide EINVAL by using the page cache.
func TestWriteOfMorePartsThanOneSystemCallTakes(t *testing.T) {
	w := openTestDisk(t, t.TempDir(), Options{})
	f, err := os.Create(w.Dir + "/f")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	all, blocks := numberedBlocks(w.Disk, 2*maxIovecs+1)
	if err := writeBlocks(int(f.Fd()), blocks, 0, false); err != nil {
		t.Fatal(err)
	}
	wantFile(t, f.Name(), all)
}

func TestMoreWritesThanTheRingHolds(t *testing.T) {
	requireRing(t)
	w := openTestDisk(t, t.TempDir(), Options{Ring: true})
	all, blocks := numberedBlocks(w.Disk, 4*ringSlots)
	w.Run(func(s *task.Task) {
		f := must(t, s, w.Disk.Open(w.Dir+"/f", env.OpenNew))
		defer f.Close()
		must(t, s, f.WriteSync(blocks[0], 0)) // later writes use the ring
		var writes []*task.Pending[task.Done]
		for i, block := range blocks {
			writes = append(writes, f.WriteSync(block, int64(i*env.BlockBytes)))
		}
		for _, write := range writes {
			must(t, s, write)
		}
	})
	wantFile(t, w.Dir+"/f", all)
}

// Views beyond the limit are read into buffers instead.
func TestMoreViewsThanMappings(t *testing.T) {
	withMappedView(t, func(s *task.Task, d *Disk, f env.File, _ env.View, want []byte) {
		var held []env.View
		for i := range maxMappings + 10 {
			v := must(t, s, f.View(env.BlockBytes+100, 1+i, func([]byte) (any, error) { return nil, nil }))
			if held = append(held, v); !bytes.Equal(v.Bytes(), want[:1+i]) {
				t.Errorf("view %d has the wrong bytes", i)
			}
		}
		if got := d.Views().Mapped; got != maxMappings {
			t.Errorf("mapped views: got %d, want %d", got, maxMappings)
		}
		for _, v := range held {
			v.Release()
		}
	})
}

func TestLargeBuffersAreAlignedAndReturned(t *testing.T) {
	var m bufferAllocator
	defer m.unmap()
	var held [][]byte
	for range maxFreeBytes/(2*hugePageBytes) + 3 {
		p := m.allocate(hugePageBytes + 1)
		if at := uintptr(unsafe.Pointer(&p[0])); at%hugePageBytes != 0 {
			t.Errorf("a buffer begins at %#x, within a huge page", at)
		}
		p[len(p)-1] = 1
		held = append(held, p)
	}
	m.background.Wait()
	for _, p := range held {
		m.release(p)
	}
	if mapped := mappedBytes(&m); m.freeBytes != maxFreeBytes || mapped != maxFreeBytes {
		t.Errorf("%d bytes are kept and %d mapped, want %d", m.freeBytes, mapped, maxFreeBytes)
	}
}

func TestIdleLimitBoundsTheFreeBuffersOfAllSizes(t *testing.T) {
	m := bufferAllocator{idleLimit: 4 << 20}
	defer m.unmap()
	for _, size := range []int{16 << 20, 64 << 10, 300 << 10, 1 << 20} {
		var held [][]byte
		for range 20 {
			held = append(held, m.allocate(size))
		}
		for _, p := range held {
			m.release(p)
		}
	}
	mapped := mappedBytes(&m)
	if mapped == 0 || mapped > m.idleLimit {
		t.Errorf("mapped bytes: got %d, want 1 to %d", mapped, m.idleLimit)
	}
}

func TestBuffersForLargeReadsShareAHugePage(t *testing.T) {
	var m bufferAllocator
	defer m.unmap()
	pages := make(map[uintptr]bool)
	for range hugePageBytes / minHugeBufferBytes {
		pages[uintptr(unsafe.Pointer(&m.allocate(minHugeBufferBytes)[0]))/hugePageBytes] = true
	}
	if len(pages) != 1 || len(m.slabs) != 1 {
		t.Errorf("got %d huge pages in %d slabs, want 1 in 1", len(pages), len(m.slabs))
	}
}

func mappedBytes(m *bufferAllocator) (bytes int) {
	for s := range m.slabs {
		bytes += len(s.memory)
	}
	return bytes
}

func TestSharedSlabsAreReturned(t *testing.T) {
	var m bufferAllocator
	defer m.unmap()
	var held [][]byte
	for range 4 * maxFreeBytes / (128 << 10) {
		held = append(held, m.allocate(128<<10))
	}
	for _, p := range held {
		m.release(p)
	}
	if mapped := mappedBytes(&m); mapped > maxFreeBytes {
		t.Errorf("mapped bytes: got %d, want at most %d", mapped, maxFreeBytes)
	}
}

func TestSizeClassesShareUnusedHugePages(t *testing.T) {
	const totalBytes = 4 * hugePageBytes
	var m bufferAllocator
	defer m.unmap()
	kept := m.allocate(minHugeBufferBytes)
	kept[0] = 1
	for size := minHugeBufferBytes; size <= hugePageBytes; size *= 2 {
		var held [][]byte
		for range totalBytes / size {
			held = append(held, m.allocate(size))
		}
		for _, p := range held {
			clear(p)
			m.release(p)
		}
	}
	mapped := mappedBytes(&m)
	if mapped != totalBytes+hugePageBytes || m.freeBytes != mapped-len(kept) {
		t.Errorf("%d bytes are mapped and %d free, want %d mapped", mapped, m.freeBytes, totalBytes+hugePageBytes)
	}
	if kept[0] != 1 {
		t.Error("the page of a used buffer was handed out again")
	}
}
