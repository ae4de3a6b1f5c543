package ordered

import "slices"

// Queue is a FIFO queue that reuses its memory. The zero value is empty.
type Queue[T any] struct {
	items []T
	head  int // index of the first element
}

// Len returns the number of elements.
func (q *Queue[T]) Len() int { return len(q.items) - q.head }

// Push appends an element.
func (q *Queue[T]) Push(v T) {
	if q.head > 0 && len(q.items) == cap(q.items) && 2*q.head >= len(q.items) {
		n := copy(q.items, q.items[q.head:])
		clear(q.items[n:])
		q.items, q.head = q.items[:n], 0
	}
	q.items = append(q.items, v)
}

// First returns the oldest element. Requires: the queue is not empty.
func (q *Queue[T]) First() T { return q.items[q.head] }

// Last returns the newest element. Requires: the queue is not empty.
func (q *Queue[T]) Last() T { return q.items[len(q.items)-1] }

// Pop removes and returns the oldest element. Requires: the queue is not empty.
func (q *Queue[T]) Pop() T {
	var none T
	v := q.items[q.head]
	q.items[q.head] = none
	if q.head++; q.head == len(q.items) {
		q.items, q.head = q.items[:0], 0
	}
	return v
}

// All iterates over the elements in order. The queue must not change meanwhile.
func (q *Queue[T]) All(yield func(T) bool) {
	for _, v := range q.items[q.head:] {
		if !yield(v) {
			return
		}
	}
}

// Drain returns all elements in order, and leaves the queue empty and without a buffer.
func (q *Queue[T]) Drain() []T {
	rest := q.items[q.head:]
	*q = Queue[T]{}
	return rest
}

// Remove removes an element from any position, and reports whether it was present.
func Remove[T comparable](q *Queue[T], v T) bool {
	i := slices.Index(q.items[q.head:], v)
	if i < 0 {
		return false
	}
	q.items = slices.Delete(q.items, q.head+i, q.head+i+1)
	return true
}
