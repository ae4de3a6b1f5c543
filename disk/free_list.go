package disk

// maxFreeListLen is how many things a shelf keeps: more are seldom under way.
const maxFreeListLen = 64

// freeList keeps what can be used again. It is the loop's alone.
type freeList[T any] struct{ items []*T }

// get returns a kept one, or a new one.
func (s *freeList[T]) get() *T {
	n := len(s.items)
	if n == 0 {
		return new(T)
	}
	x := s.items[n-1]
	s.items = s.items[:n-1]
	return x
}

// put takes one back that nobody uses any more, if there is room.
func (s *freeList[T]) put(x *T) {
	if len(s.items) < maxFreeListLen {
		s.items = append(s.items, x)
	}
}
