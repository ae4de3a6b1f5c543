package simdisk

import (
	"bytes"
	"slices"
	"unsafe"

	"barnabas/core/assert"
	"barnabas/core/env"
)

// poison fills memory that nobody may use.
const poison = 0xDB

var poisonBlock = bytes.Repeat([]byte{poison}, env.BlockBytes)

func fillPoison(p []byte) {
	for len(p) > 0 {
		p = p[copy(p, poisonBlock):]
	}
}

// Of a large buffer the first block is poisoned whole, and of the others a stripe in each sector: memory that nobody may use is
// not worth most of a run's memory traffic, and what is stored in it seldom fits between two stripes.
const (
	stripeBytes        = 64
	stripeInterval     = 512
	fullyPoisonedBytes = env.BlockBytes
)

// poisonBuffer poisons a buffer.
func poisonBuffer(p []byte) {
	fillPoison(p[:min(len(p), fullyPoisonedBytes)])
	for at := fullyPoisonedBytes; at < len(p); at += stripeInterval {
		copy(p[at:at+stripeBytes], poisonBlock)
	}
}

// isPoisonIntact says whether nobody wrote to the poison.
func isPoisonIntact(p []byte) bool {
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

// buffer is one piece of memory from Buffer.
type buffer struct {
	memory []byte
	base   uintptr
	inUse  bool
	owners int // operations in progress that own a part of it
}

// bufferPool keeps the memory of one process and stops the run when it is used wrongly: freed twice, freed while an
// operation owns it, written after it was freed, or not from here.
type bufferPool struct {
	machine *Machine
	all     []*buffer // by address
	free    []*buffer
}

// get returns memory of at least size bytes, whose content nobody may count on.
func (b *bufferPool) get(size int, alive bool) []byte {
	size = max(int(roundUpToBlock(int64(size))), env.BlockBytes)
	if !alive {
		return allocAligned(size) // of a dead process: nobody looks at it
	}
	if got := popExactSize(&b.free, size); got != nil {
		assert.That(isPoisonIntact(got.memory), "nobody writes to a freed buffer")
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
	poisonBuffer(got.memory)
	return got.memory
}

// popExactSize takes the last buffer of exactly the size out of a list, or returns nil.
func popExactSize(list *[]*buffer, size int) *buffer {
	for i := len(*list) - 1; i >= 0; i-- {
		if u := (*list)[i]; len(u.memory) == size {
			*list = slices.Delete(*list, i, i+1)
			return u
		}
	}
	return nil
}

// put takes memory back and poisons it.
func (b *bufferPool) put(p []byte) {
	u := b.find(p)
	assert.That(u != nil && u.base == address(p) && len(u.memory) == cap(p), "only a whole buffer is freed")
	assert.That(u.inUse, "a buffer is freed once")
	assert.That(u.owners == 0, "no operation owns a buffer that is freed")
	u.inUse = false
	poisonBuffer(u.memory)
	b.free = append(b.free, u)
}

// find returns the buffer that p is part of, or nil.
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

// containsAligned says whether p is aligned memory in use from here.
func (b *bufferPool) containsAligned(p []byte) bool {
	if len(p) == 0 {
		return true
	}
	u := b.find(p)
	return u != nil && u.inUse && (address(p)-u.base)%env.BlockBytes == 0
}

// pin notes that an operation owns its memory, which matters when that is a buffer.
func (b *bufferPool) pin(o *operation) { b.addOwners(o.buf, 1) }

func (b *bufferPool) unpin(o *operation) {
	b.addOwners(o.buf, -1)
	for _, p := range o.parts {
		b.addOwners(p, -1)
	}
}

// addOwners changes the number of operations that own memory.
func (b *bufferPool) addOwners(p []byte, by int) {
	if len(p) > 0 {
		if u := b.find(p); u != nil {
			u.owners += by
		}
	}
}

// abandon gives the machine all memory of a dead process.
func (b *bufferPool) abandon() {
	for _, u := range b.all {
		u.inUse, u.owners = false, 0
		if len(b.machine.freeBuffers) < 256 {
			b.machine.freeBuffers = append(b.machine.freeBuffers, u)
		}
	}
	b.all, b.free = nil, nil
}

// allocAligned returns memory aligned to a block. The allocator aligns such sizes already; should it ever not, the piece is
// cut out of a larger one.
func allocAligned(size int) []byte {
	p := make([]byte, size)
	if address(p)%env.BlockBytes != 0 {
		p = make([]byte, size+env.BlockBytes)
		skip := env.BlockBytes - int(address(p)%env.BlockBytes)
		p = p[skip : skip+size : skip+size]
	}
	return p
}

// address is only compared, so that no run depends on where memory lies.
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
