package simnet

import (
	"bytes"
	"math/bits"

	"barnabas/core/env"
)

// framePool pools frames in power-of-two size classes.
type framePool struct {
	free        [sizeClasses][]*env.Frame
	pooledBytes int // total size of the free frames
}

const (
	minSizeClass   = 6 // 64 bytes
	sizeClasses    = 32
	maxPooledBytes = 32 << 20
	// Poison is the byte that fills a released frame.
	Poison = 0xDB
)

// poison is read-only.
var poison = bytes.Repeat([]byte{Poison}, 4096)

func sizeClass(size int) int { return max(minSizeClass, bits.Len(uint(max(size, 1)-1))) }

// Take returns a frame of size bytes with undefined contents.
func (m *framePool) Take(size int) *env.Frame {
	class := sizeClass(size)
	list := m.free[class]
	last := len(list) - 1
	if last < 0 {
		return &env.Frame{Bytes: make([]byte, size, 1<<class)}
	}
	f := list[last]
	m.free[class] = list[:last]
	m.pooledBytes -= 1 << class
	f.Bytes = f.Bytes[:size]
	return f
}

// Give poisons a frame and returns it to the pool.
func (m *framePool) Give(f *env.Frame) {
	for p := f.Bytes; len(p) > 0; {
		p = p[copy(p, poison):]
	}
	if facts, ok := f.Facts.(interface{ Spoil() }); ok {
		facts.Spoil()
	}
	f.Free = nil
	class := sizeClass(cap(f.Bytes))
	if m.pooledBytes+1<<class <= maxPooledBytes {
		m.pooledBytes += 1 << class
		m.free[class] = append(m.free[class], f)
	}
}

// chunkPool pools chunks by size, so that small writes do not pin large buffers.
type chunkPool [4][]*chunk

func chunkClass(size int) (class, capacity int) {
	switch {
	case size <= 1<<10:
		return 0, 1 << 10
	case size <= 8<<10:
		return 1, 8 << 10
	case size <= 64<<10:
		return 2, 64 << 10
	default:
		return 3, windowBytes
	}
}

// get returns an empty chunk with capacity for size bytes.
func (p *chunkPool) get(size int) *chunk {
	class, capacity := chunkClass(size)
	list := p[class]
	last := len(list) - 1
	if last < 0 {
		return &chunk{bytes: make([]byte, 0, capacity)}
	}
	c := list[last]
	p[class] = list[:last]
	return c
}

func (p *chunkPool) put(c *chunk) {
	class, _ := chunkClass(cap(c.bytes))
	*c = chunk{bytes: c.bytes[:0]}
	p[class] = append(p[class], c)
}
