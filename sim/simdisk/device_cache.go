package simdisk

import (
	"maps"
	"slices"

	"barnabas/core/env"
)

// access is how a read or write uses the page cache. It is chosen as in package disk.
type access uint8

const (
	directIfAligned access = iota // whole blocks from Buffer bypass the cache
	buffered
)

// pageCache decides which operations reach a device with Limits. It has no data, and no influence on
// what survives a crash.
type pageCache struct{ files map[*inode]*cachedFile }

// cachedFile has the numbers of a file's cached blocks. The dirty ones are also present.
type cachedFile struct {
	present, dirty map[int64]bool
	syncedSize     int64
}

func (c *pageCache) file(f *inode) *cachedFile {
	if c.files == nil {
		c.files = make(map[*inode]*cachedFile)
	}
	if c.files[f] == nil {
		c.files[f] = &cachedFile{present: make(map[int64]bool), dirty: make(map[int64]bool)}
	}
	return c.files[f]
}

// submit updates the cache for an operation, and returns the work that is left for the device.
func (c *pageCache) submit(o *operation) (w work) {
	metadata := transfer(1) // a commit of the file system's journal
	switch o.kind {
	case OpReadAt:
		return c.file(o.file).read(o)
	case OpWriteAt, OpWriteSync:
		return c.file(o.file).write(o)
	case OpTruncate:
		isRemoved := func(block int64, _ bool) bool { return block*env.BlockBytes >= o.offset }
		maps.DeleteFunc(c.file(o.file).present, isRemoved)
		maps.DeleteFunc(c.file(o.file).dirty, isRemoved)
	case OpSync:
		return c.file(o.file).flush().plus(metadata)
	case OpSyncDir:
		return metadata
	case OpSyncAll:
		for _, f := range c.files { // the sum does not depend on the order
			w = w.plus(f.flush())
		}
		return w.plus(metadata)
	}
	return work{}
}

func (f *cachedFile) read(o *operation) work {
	first, end := blockRange(o.offset, min(int64(o.bytes()), o.file.size-o.offset))
	if o.isDirect() && len(f.dirty) == 0 {
		return transfer(end - first)
	}
	var missing int64
	for block := first; block < end; block++ {
		if !f.present[block] {
			missing++
		}
		f.present[block] = true
	}
	return transfer(missing)
}

func (f *cachedFile) write(o *operation) work {
	first, end := blockRange(o.offset, int64(o.bytes()))
	if !o.isDirect() {
		for block := first; block < end; block++ {
			f.present[block], f.dirty[block] = true, true
		}
		return work{}
	}
	for block := first; block < end; block++ {
		delete(f.present, block)
	}
	return f.flush().plus(transfer(end - first)) // package disk flushes a file before a direct write
}

// flush marks all blocks clean, and returns the work of writing the dirty ones.
func (f *cachedFile) flush() (w work) {
	blocks, start := slices.Sorted(maps.Keys(f.dirty)), 0
	for i, block := range blocks {
		if !f.dirty[block+1] {
			w, start = w.plus(transfer(int64(i+1-start))), i+1
		}
	}
	clear(f.dirty)
	return w
}

// isDirect reports whether a read or write bypasses the page cache.
func (o *operation) isDirect() bool {
	isWholeBlocks := o.offset%env.BlockBytes == 0 && o.bytes()%env.BlockBytes == 0
	return o.access == directIfAligned && isWholeBlocks && (o.parts != nil || o.disk.buffers.containsAligned(o.buf))
}

// blockRange returns the blocks that a range of bytes touches.
func blockRange(offset, size int64) (first, end int64) {
	if size <= 0 {
		return 0, 0
	}
	return offset / env.BlockBytes, roundUpToBlock(offset+size) / env.BlockBytes
}
