package disk

// shelfMost is how many things a shelf keeps: more are seldom under way.
const shelfMost = 64

// shelf keeps what can be used again. It is the loop's alone.
type shelf[T any] struct{ kept []*T }

// take returns a kept one, or a new one.
func (s *shelf[T]) take() *T {
	n := len(s.kept)
	if n == 0 {
		return new(T)
	}
	x := s.kept[n-1]
	s.kept = s.kept[:n-1]
	return x
}

// keep takes one back that nobody uses any more, if there is room.
func (s *shelf[T]) keep(x *T) {
	if len(s.kept) < shelfMost {
		s.kept = append(s.kept, x)
	}
}
