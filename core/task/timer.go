package task

import "barnabas/core/assert"

// Timer calls a function once at a given instant.
type Timer struct {
	when      Instant
	sequence  uint64
	fire      func()
	heapIndex int // -1 if not in the heap
	heap      *timerHeap
}

// At calls fire in the first step at or after when. Timers that are due in the same step fire by
// instant, and then in the order in which they were set.
func (l *Loop) At(when Instant, fire func()) *Timer {
	l.timerSequence++
	t := &Timer{when: when, sequence: l.timerSequence, fire: fire, heap: &l.timers}
	l.timers.push(t)
	return t
}

// Arm sets t to call fire in the first step at or after when. Unlike At, it reuses a timer, which
// must not be set. A zero Timer is valid.
func (l *Loop) Arm(t *Timer, when Instant, fire func()) {
	assert.That(!t.IsSet(), "a timer must not be set twice")
	l.timerSequence++
	*t = Timer{when: when, sequence: l.timerSequence, fire: fire, heap: &l.timers}
	l.timers.push(t)
}

// IsSet reports whether the timer is pending.
func (t *Timer) IsSet() bool { return t != nil && t.heap != nil && t.heapIndex >= 0 }

// Stop keeps the timer from firing. Stopping a nil timer, or one that has fired, does nothing.
func (t *Timer) Stop() {
	if t.IsSet() {
		t.heap.remove(t.heapIndex)
	}
}

// fireTimers fires the timers that were due when it started. A timer that is set meanwhile waits
// for the next step, so that the step terminates.
func (l *Loop) fireTimers() {
	last := l.timerSequence
	for len(l.timers.items) > 0 {
		t := l.timers.items[0]
		if t.when > l.now || t.sequence > last {
			return
		}
		l.timers.remove(0)
		t.fire()
		l.runContinuations()
	}
}

// timerHeap is a binary heap ordered by (when, sequence).
type timerHeap struct{ items []*Timer }

func (h *timerHeap) deadline() Instant {
	if len(h.items) == 0 {
		return Never
	}
	return h.items[0].when
}

func (h *timerHeap) less(i, j int) bool {
	a, b := h.items[i], h.items[j]
	if a.when != b.when {
		return a.when < b.when
	}
	return a.sequence < b.sequence
}

func (h *timerHeap) swap(i, j int) {
	h.items[i], h.items[j] = h.items[j], h.items[i]
	h.items[i].heapIndex, h.items[j].heapIndex = i, j
}

func (h *timerHeap) push(t *Timer) {
	t.heapIndex = len(h.items)
	h.items = append(h.items, t)
	h.up(t.heapIndex)
}

func (h *timerHeap) remove(i int) {
	last := len(h.items) - 1
	gone := h.items[i]
	if i != last {
		h.swap(i, last)
	}
	h.items[last] = nil
	h.items = h.items[:last]
	gone.heapIndex = -1
	if i != last {
		h.down(i)
		h.up(i)
	}
}

func (h *timerHeap) up(i int) {
	for i > 0 {
		parent := (i - 1) / 2
		if !h.less(i, parent) {
			return
		}
		h.swap(i, parent)
		i = parent
	}
}

func (h *timerHeap) down(i int) {
	for {
		child := 2*i + 1
		if child >= len(h.items) {
			return
		}
		if child+1 < len(h.items) && h.less(child+1, child) {
			child++
		}
		if !h.less(child, i) {
			return
		}
		h.swap(i, child)
		i = child
	}
}
