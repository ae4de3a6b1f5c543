package disk

import (
	"hash/maphash"
	"math/bits"
	"sync"

	"barnabas/core/env"
)

// historyChunkBlocks is the number of blocks that one entry of a readHistory covers, one per bit.
const historyChunkBlocks = 64

// historyGenerationChunks is the number of entries in one generation of a readHistory. They cover
// up to 4 GiB.
const historyGenerationChunks = 16 << 10

// readHistory remembers which blocks were read recently, so that only data with several readers is
// brought into the page cache. It counts blocks rather than ranges, because readers that start at
// different offsets divide a file differently.
//
// It identifies a file by its path, since the inode number of a deleted file is soon reused. A wrong
// result only selects the slower way to read.
type readHistory struct {
	mutex             sync.Mutex
	seed              maphash.Seed
	current, previous map[uint64]uint64 // a bit for each block, by the hash of its historyChunk
}

type historyChunk struct {
	path  string
	index int64
}

// record adds a range to the history, and reports whether more than half of it was already there.
// The consecutive ranges of a single reader overlap by less.
func (h *readHistory) record(path string, offset int64, size int) (isRepeated bool) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	if h.current == nil {
		h.seed, h.current = maphash.MakeSeed(), make(map[uint64]uint64)
	}
	first, end := offset/env.BlockBytes, (offset+int64(size)+env.BlockBytes-1)/env.BlockBytes
	repeated := 0
	for block := first; block < end; {
		if len(h.current) == historyGenerationChunks {
			h.current, h.previous = make(map[uint64]uint64), h.current
		}
		skip := block % historyChunkBlocks
		count := min(end-block, historyChunkBlocks-skip)
		mask := (uint64(1)<<count - 1) << skip
		key := maphash.Comparable(h.seed, historyChunk{path, block / historyChunkBlocks})
		repeated += bits.OnesCount64((h.current[key] | h.previous[key]) & mask)
		h.current[key] |= mask
		block += count
	}
	return 2*int64(repeated) > end-first
}

// shouldReadCached reports whether a range should be read through the page cache: because it is or
// may be there, or because it was read before and further readers are likely.
func (f *file) shouldReadCached(offset int64, size int) bool {
	return f.gate.isDirty() || f.inPageCache(offset, size) || f.disk.readHistory.record(f.path, offset, size)
}

// inPageCache reports whether the page cache has the whole range.
func (f *file) inPageCache(offset int64, size int) (all bool) {
	_ = f.withAnyDescriptor(func(descriptor int) error {
		all = isCached(descriptor, offset, size)
		return nil
	})
	return all
}

// InPageCache is inPageCache for the broker's I/O scheduler, which calls it on the event loop. It
// reports false instead of waiting while another goroutine opens or closes a descriptor of the file.
func (f *file) InPageCache(offset int64, size int) bool {
	d := f.descriptors
	if !d.mutex.TryLock() {
		return false
	}
	defer d.mutex.Unlock()
	return isCached(d.fds[d.lastUsed], offset, size)
}
