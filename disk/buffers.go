package disk

import (
	"math/bits"
	"sync"
	"unsafe"

	"barnabas/core/assert"
	"barnabas/core/env"
)

// slabBytes is the size of the slabs that small buffers are carved from, so that they do not
// exhaust the process's memory mappings.
const slabBytes = 1 << 20

// maxFreeLargeBytes limits the memory kept in free large buffers. Mapping a new buffer costs more
// than filling it.
const maxFreeLargeBytes = 64 << 20

// hugePageBytes is the size of a huge page, where the system has them. Direct I/O pins a buffer
// page by page, and passes each page to the device as a separate segment, so it is faster with
// one page instead of 512.
const hugePageBytes = 2 << 20

// minHugeBufferBytes is the size from which buffers are placed in huge pages. For smaller ones, a
// huge page for each size class would stay mostly unused.
const minHugeBufferBytes = 256 << 10

// bufferAllocator allocates from anonymous mappings in power-of-two multiples of the block size,
// with one free list per size class.
type bufferAllocator struct {
	mutex          sync.Mutex
	free           [64][][]byte
	used           map[*byte]int // size class of each buffer in use, by its address
	slabs          [][]byte
	large          map[*byte][]byte // mapping of each large buffer, by its address
	freeLargeBytes int              // total size of the free large buffers
	idleLimit      int              // Options.IdleBufferBytes if that applies, and otherwise 0
}

// isLarge reports whether a buffer has a mapping of its own. Slabs are never unmapped, so under an
// idle limit only the smallest buffers are carved from them.
func (m *bufferAllocator) isLarge(size int) bool {
	return size > slabBytes || m.idleLimit > 0 && size >= minHugeBufferBytes/4
}

// keeps reports whether a large buffer that was released stays mapped.
func (m *bufferAllocator) keeps(size int) bool {
	if m.idleLimit > 0 { // a rarely used size must not take all the room
		return size <= m.idleLimit/4 && m.freeLargeBytes+size <= m.idleLimit
	}
	return m.freeLargeBytes+size <= maxFreeLargeBytes
}

// sizeClass returns the size class for a size. Buffers of a class have BlockBytes << class bytes.
func sizeClass(size int) int { return bits.Len(uint((size - 1) / env.BlockBytes)) }

// allocate returns whole blocks of uninitialized memory. Clearing it would cost as much as filling
// it.
func (m *bufferAllocator) allocate(size int) []byte {
	size = max((size+env.BlockBytes-1)&^(env.BlockBytes-1), env.BlockBytes)
	return m.allocateClass(sizeClass(size))[:size:size]
}

// allocateClass returns a buffer of the size class.
func (m *bufferAllocator) allocateClass(c int) []byte {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.used == nil {
		m.used, m.large = map[*byte]int{}, map[*byte][]byte{}
	}
	if len(m.free[c]) == 0 {
		m.grow(c)
	}
	last := len(m.free[c]) - 1
	p := m.free[c][last]
	m.free[c] = m.free[c][:last]
	if m.isLarge(len(p)) {
		m.freeLargeBytes -= len(p)
	}
	m.used[&p[0]] = c
	return p
}

// grow adds at least one buffer to a size class.
func (m *bufferAllocator) grow(c int) {
	size := env.BlockBytes << c
	if m.isLarge(size) {
		var p, whole []byte
		if m.idleLimit > 0 {
			p = mmapAnonymous(size)
			whole = p
		} else {
			p, whole = mmapHugePages(size)
		}
		m.large[&p[0]] = whole
		m.freeLargeBytes += size
		m.free[c] = append(m.free[c], p)
		return
	}
	var slab, whole []byte
	if size >= minHugeBufferBytes {
		slab, whole = mmapHugePages(hugePageBytes)
	} else {
		slab = mmapAnonymous(slabBytes)
		whole = slab
	}
	m.slabs = append(m.slabs, whole)
	for at := 0; at < len(slab); at += size {
		m.free[c] = append(m.free[c], slab[at:at+size:at+size])
	}
}

// mmapHugePages returns memory that is aligned to a huge page, and the mapping that contains it.
func mmapHugePages(size int) (p, whole []byte) {
	whole = mmapAnonymous(size + hugePageBytes)
	from := -uintptr(unsafe.Pointer(&whole[0])) & (hugePageBytes - 1)
	p = whole[from : from+uintptr(size) : from+uintptr(size)]
	preferHugePages(p)
	return p, whole
}

// release frees a buffer. A large one is unmapped if too many are free.
func (m *bufferAllocator) release(p []byte) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	start := unsafe.SliceData(p)
	c, ok := m.used[start]
	assert.That(ok, "a buffer is freed exactly once, in full")
	delete(m.used, start)
	p = unsafe.Slice(start, env.BlockBytes<<c)
	if m.isLarge(len(p)) {
		if !m.keeps(len(p)) {
			munmap(m.large[start])
			delete(m.large, start)
			return
		}
		m.freeLargeBytes += len(p)
	}
	m.free[c] = append(m.free[c], p)
}

// unmap unmaps all free buffers and all slabs, including small buffers that are still in use.
func (m *bufferAllocator) unmap() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for c := range m.free {
		for _, p := range m.free[c] {
			if m.isLarge(len(p)) {
				munmap(m.large[&p[0]])
			}
		}
		m.free[c] = nil
	}
	for _, slab := range m.slabs {
		munmap(slab)
	}
	m.slabs, m.used, m.large, m.freeLargeBytes = nil, nil, nil, 0
}

// isAligned reports whether p starts at a block-aligned address.
func isAligned(p []byte) bool {
	return uintptr(unsafe.Pointer(unsafe.SliceData(p)))%env.BlockBytes == 0
}
