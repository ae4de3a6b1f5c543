package ordered

// Heap is a min-heap that reuses its memory. The zero value is empty. Ties are broken
// deterministically by the history of operations.
type Heap[T interface{ Before(T) bool }] struct{ items []T }

// Len returns the number of elements.
func (h *Heap[T]) Len() int { return len(h.items) }

// First returns the minimum. Requires: the heap is not empty.
func (h *Heap[T]) First() T { return h.items[0] }

// Push adds an element.
func (h *Heap[T]) Push(v T) {
	h.items = append(h.items, v)
	for i := len(h.items) - 1; i > 0; {
		parent := (i - 1) / 2
		if !h.items[i].Before(h.items[parent]) {
			return
		}
		h.items[i], h.items[parent] = h.items[parent], h.items[i]
		i = parent
	}
}

// Pop removes and returns the minimum. Requires: the heap is not empty.
func (h *Heap[T]) Pop() T {
	first, last := h.items[0], len(h.items)-1
	var none T
	h.items[0], h.items[last] = h.items[last], none
	h.items = h.items[:last]
	for i := 0; ; {
		least := 2*i + 1
		if least >= last {
			return first
		}
		if least+1 < last && h.items[least+1].Before(h.items[least]) {
			least++
		}
		if !h.items[least].Before(h.items[i]) {
			return first
		}
		h.items[i], h.items[least] = h.items[least], h.items[i]
		i = least
	}
}
