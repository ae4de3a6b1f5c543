package task

import "barnabas/core/assert"

// Done is the value of an operation that only succeeds or fails.
type Done struct{}

// Pending is a future: the result of a started operation. It completes exactly once, even if
// nothing waits for it. Until then the operation owns its buffers.
type Pending[T any] struct {
	state pendingState
	value T
	then  func(T, error)
	more  []func(T, error) // further callbacks after then; rare
}

// Owner recycles the memory of a Pending.
type Owner interface {
	// TakeBack is called when the Pending has been released.
	TakeBack()
}

// NewPending returns an incomplete Pending.
func NewPending[T any](l *Loop) *Pending[T] { return &Pending[T]{state: pendingState{loop: l}} }

// Completed returns a Pending that has already completed.
func Completed[T any](l *Loop, value T, err error) *Pending[T] {
	return &Pending[T]{state: pendingState{loop: l, done: true, err: err}, value: value}
}

// Begin initializes an incomplete Pending in memory that its owner manages. Requires: it is new or
// has been released.
func (p *Pending[T]) Begin(l *Loop, home Owner) {
	p.state.begin(l, home)
	var none T
	p.value, p.then, p.more = none, nil, nil
}

// Release lets the owner, if any, reuse the Pending. It is optional, and only the sole holder may
// call it. Any later use fails an assertion.
func (p *Pending[T]) Release() { p.state.release() }

// Complete sets the result. It queues the callbacks and makes the waiting task ready, but runs
// neither. Requires: called once, on the loop.
func (p *Pending[T]) Complete(value T, err error) {
	p.state.complete(err, p, p.then != nil)
	p.value = value
}

// run calls the callbacks. The first may release the Pending, so no field is read after it.
func (p *Pending[T]) run() {
	then, more, value, err := p.then, p.more, p.value, p.state.err
	p.then, p.more = nil, nil
	then(value, err)
	for _, f := range more {
		f(value, err)
	}
}

// Then calls f with the result, as a continuation of the loop, once the Pending has completed.
func (p *Pending[T]) Then(f func(T, error)) {
	switch {
	case p.state.isDone():
		value, err := p.value, p.state.err
		p.state.later(func() { f(value, err) })
	case p.then == nil:
		p.then = f
	default:
		p.more = append(p.more, f)
	}
}

// IsDone reports whether the Pending has completed.
func (p *Pending[T]) IsDone() bool { return p.state.isDone() }

// Wait suspends the task until the Pending has completed, and returns the result. At most one task
// may wait for it.
func (p *Pending[T]) Wait(t *Task) (T, error) {
	p.state.wait(t)
	return p.value, p.state.err
}

// Take is Wait followed by Release.
func (p *Pending[T]) Take(t *Task) (T, error) {
	value, err := p.Wait(t)
	p.Release()
	return value, err
}

// Signal wakes one task. It is level-triggered: a signal that is raised while no task waits stays
// raised, so no wakeup is lost.
type Signal struct {
	loop   *Loop
	raised bool
	waiter *Task
}

// NewSignal returns a signal that is not raised.
func NewSignal(l *Loop) *Signal { return &Signal{loop: l} }

// Raise wakes the waiting task, or the next one to wait.
func (s *Signal) Raise() {
	s.raised = true
	if s.waiter != nil {
		s.loop.makeReady(s.waiter)
		s.waiter = nil
	}
}

// Wait suspends the task until the signal is raised or the deadline passes. It clears the signal
// and reports whether it was raised.
func (s *Signal) Wait(t *Task, deadline Instant) bool {
	if !s.raised {
		assert.That(s.waiter == nil, "only one task may wait for a Signal")
		s.waiter = t
		var timer *Timer
		if deadline != Never {
			timer = s.loop.At(deadline, func() {
				if s.waiter == t {
					s.waiter = nil
					s.loop.makeReady(t)
				}
			})
		}
		t.await()
		timer.Stop()
	}
	raised := s.raised
	s.raised = false
	return raised
}
