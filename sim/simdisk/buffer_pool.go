package simdisk

import (
	"bytes"
	"slices"
	"unsafe"

	"barnabas/core/assert"
	"barnabas/core/env"
)

// poison is the byte that fills memory whose contents must not be used.
const poison = 0xDB

var poisonBlock = bytes.Repeat([]byte{poison}, env.BlockBytes)

func fillPoison(p []byte) {
	for len(p) > 0 {
		p = p[copy(p, poisonBlock):]
	}
}

// The first block of a buffer is poisoned completely, and later blocks get one stripe per sector.
// Poisoning everything would account for most of a run's memory traffic, and a stray write rarely
// fits between two stripes.
const (
	stripeBytes        = 64
	stripeInterval     = 512
	fullyPoisonedBytes = env.BlockBytes
)

func (b *bufferPool) poison(p []byte) {
	if b.machine.IsMeasured {
		return
	}
	fillPoison(p[:min(len(p), fullyPoisonedBytes)])
	for at := fullyPoisonedBytes; at < len(p); at += stripeInterval {
		copy(p[at:at+stripeBytes], poisonBlock)
	}
}

// isPoisonIntact reports whether p is unmodified since it was poisoned.
func (b *bufferPool) isPoisonIntact(p []byte) bool {
	if b.machine.IsMeasured {
		return true
	}
	if !bytes.Equal(p[:fullyPoisonedBytes], poisonBlock) {
		return false
	}
	for at := fullyPoisonedBytes; at < len(p); at += stripeInterval {
		if !bytes.Equal(p[at:at+stripeBytes], poisonBlock[:stripeBytes]) {
			return false
		}
	}
	return true
}

// buffer is one allocation returned by Disk.Buffer.
type buffer struct {
	memory []byte
	base   uintptr
	inUse  bool
	owners int // number of in-flight operations that use part of it
}

// bufferPool manages the buffers of one process. It fails an assertion if a buffer is freed twice,
// freed while an operation uses it, written after being freed, or was not allocated by this pool.
type bufferPool struct {
	machine *Machine
	all     []*buffer // sorted by address
	free    []*buffer
}

// get returns a buffer of at least size bytes with undefined contents.
func (b *bufferPool) get(size int, alive bool) []byte {
	size = max(int(roundUpToBlock(int64(size))), env.BlockBytes)
	if !alive {
		return allocAligned(size) // a dead process's memory is not tracked
	}
	if got := popExactSize(&b.free, size); got != nil {
		assert.That(b.isPoisonIntact(got.memory), "a freed buffer is not modified")
		got.inUse = true
		return got.memory
	}
	got := popExactSize(&b.machine.freeBuffers, size)
	if got == nil {
		memory := allocAligned(size)
		got = &buffer{memory: memory, base: address(memory)}
	}
	at, _ := slices.BinarySearchFunc(b.all, got.base, compareBase)
	b.all = slices.Insert(b.all, at, got)
	got.inUse = true
	b.poison(got.memory)
	return got.memory
}

// popExactSize removes and returns the last buffer in list with exactly the given size, or nil.
func popExactSize(list *[]*buffer, size int) *buffer {
	for i := len(*list) - 1; i >= 0; i-- {
		if u := (*list)[i]; len(u.memory) == size {
			*list = slices.Delete(*list, i, i+1)
			return u
		}
	}
	return nil
}

// put frees a buffer and poisons it.
func (b *bufferPool) put(p []byte) {
	u := b.find(p)
	assert.That(u != nil && u.base == address(p) && len(u.memory) == cap(p), "only a whole buffer from Buffer is freed")
	assert.That(u.inUse, "a buffer is freed once only")
	assert.That(u.owners == 0, "no operation owns a buffer when it is freed")
	u.inUse = false
	b.poison(u.memory)
	b.free = append(b.free, u)
}

// find returns the buffer that contains p, or nil.
func (b *bufferPool) find(p []byte) *buffer {
	if cap(p) == 0 {
		return nil
	}
	base := address(p)
	at, found := slices.BinarySearchFunc(b.all, base, compareBase)
	if !found {
		at--
	}
	if at < 0 || base >= b.all[at].base+uintptr(len(b.all[at].memory)) {
		return nil
	}
	return b.all[at]
}

// containsAligned reports whether p is aligned and lies in an allocated buffer of this pool.
func (b *bufferPool) containsAligned(p []byte) bool {
	if len(p) == 0 {
		return true
	}
	u := b.find(p)
	return u != nil && u.inUse && (address(p)-u.base)%env.BlockBytes == 0
}

// pin records that o uses its memory, if that memory belongs to the pool.
func (b *bufferPool) pin(o *operation) { b.addOwners(o.buf, 1) }

func (b *bufferPool) unpin(o *operation) {
	b.addOwners(o.buf, -1)
	for _, p := range o.parts {
		b.addOwners(p, -1)
	}
}

// addOwners adjusts the owner count of the buffer that contains p.
func (b *bufferPool) addOwners(p []byte, by int) {
	if len(p) > 0 {
		if u := b.find(p); u != nil {
			u.owners += by
		}
	}
}

// dropFree leaves the free buffers to the garbage collector.
func (b *bufferPool) dropFree() {
	for _, u := range b.free {
		assert.That(b.isPoisonIntact(u.memory), "a freed buffer is not modified")
	}
	b.all, b.free = slices.DeleteFunc(b.all, func(u *buffer) bool { return !u.inUse }), nil
}

// abandon moves all buffers of a dead process to the machine's free list.
func (b *bufferPool) abandon() {
	for _, u := range b.all {
		u.inUse, u.owners = false, 0
		if len(b.machine.freeBuffers) < 256 {
			b.machine.freeBuffers = append(b.machine.freeBuffers, u)
		}
	}
	b.all, b.free = nil, nil
}

// allocAligned returns block-aligned memory. Go's allocator already aligns these sizes; the
// fallback slices a larger allocation.
func allocAligned(size int) []byte {
	p := make([]byte, size)
	if address(p)%env.BlockBytes != 0 {
		p = make([]byte, size+env.BlockBytes)
		skip := env.BlockBytes - int(address(p)%env.BlockBytes)
		p = p[skip : skip+size : skip+size]
	}
	return p
}

// address returns the address of p. Addresses are only compared, so runs do not depend on the
// memory layout.
func address(p []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(p))) }

func compareBase(u *buffer, base uintptr) int {
	switch {
	case u.base < base:
		return -1
	case u.base > base:
		return 1
	}
	return 0
}
