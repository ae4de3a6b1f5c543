package net

import (
	"math/bits"
	"sync"

	"barnabas/core/env"
)

// framePool pools frames in power-of-two size classes. Small ones use sync.Pool. Large ones are
// expensive to allocate, so they use a bounded free list that the garbage collector does not clear.
type framePool struct {
	poison        bool
	maxLargeBytes int
	small         [smallClasses]sync.Pool

	mu         sync.Mutex
	large      [largeClasses][]*env.Frame
	largeBytes int // total size of large
}

const (
	minClass            = 6  // 64 bytes
	smallClasses        = 14 // up to 512 KiB
	largeClasses        = 20
	maxPooledLargeBytes = 64 << 20
	poisonByte          = 0xDB
	firstLargeClass     = minClass + smallClasses
)

// Take returns a frame of size uninitialized bytes.
func (m *framePool) Take(size int) *env.Frame {
	class := max(minClass, bits.Len(uint(max(size, 1)-1)))
	f := m.pooled(class)
	if f == nil {
		f = &env.Frame{Bytes: make([]byte, 1<<class)}
	}
	f.Bytes = f.Bytes[:size]
	return f
}

// classBytes returns the capacity of a frame of size bytes.
func classBytes(size int) int { return 1 << max(minClass, bits.Len(uint(max(size, 1)-1))) }

func (m *framePool) pooled(class int) *env.Frame {
	if class < firstLargeClass {
		f, _ := m.small[class-minClass].Get().(*env.Frame)
		return f
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	list := &m.large[class-firstLargeClass]
	last := len(*list) - 1
	if last < 0 {
		return nil
	}
	f := (*list)[last]
	(*list)[last] = nil
	*list = (*list)[:last]
	m.largeBytes -= cap(f.Bytes)
	return f
}

// Give returns a frame to the pool.
func (m *framePool) Give(f *env.Frame) {
	if m.poison {
		for i := range f.Bytes {
			f.Bytes[i] = poisonByte
		}
	}
	f.Free, f.Charge = nil, 0 // Facts is kept for Inspect to reuse
	class := bits.Len(uint(cap(f.Bytes)) - 1)
	if class < firstLargeClass {
		m.small[class-minClass].Put(f)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.largeBytes+cap(f.Bytes) <= m.maxLargeBytes {
		m.largeBytes += cap(f.Bytes)
		m.large[class-firstLargeClass] = append(m.large[class-firstLargeClass], f)
	}
}
