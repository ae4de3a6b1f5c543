package disk

// maxFreeListLen limits the length of a free list. More items are rarely in use at once.
const maxFreeListLen = 64

// freeList is a pool of reusable items. It is accessed only on the event loop.
type freeList[T any] struct{ items []*T }

// get returns a pooled item or a new one.
func (s *freeList[T]) get() *T {
	n := len(s.items)
	if n == 0 {
		return new(T)
	}
	x := s.items[n-1]
	s.items = s.items[:n-1]
	return x
}

// put returns an unused item to the pool, unless the pool is full.
func (s *freeList[T]) put(x *T) {
	if len(s.items) < maxFreeListLen {
		s.items = append(s.items, x)
	}
}
