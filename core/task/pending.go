package task

import "barnabas/core/assert"

// Done is the value of an operation that only succeeds or fails.
type Done struct{}

// Pending is the outcome of an operation that has been started. It completes exactly once, also when nobody waits for
// it. Until then the operation owns the buffers it was given.
type Pending[T any] struct {
	loop     *Loop
	done     bool
	released bool
	value    T
	err      error
	then     func(T, error)
	more     []func(T, error) // after then: hardly ever any
	waiter   *Task
	owner    Owner
}

// Owner is who made an outcome and wants its memory back.
type Owner interface {
	// TakeBack is told that nobody looks at the outcome any more.
	TakeBack()
}

// NewPending returns an outcome that has not come yet.
func NewPending[T any](l *Loop) *Pending[T] { return &Pending[T]{loop: l} }

// Completed returns an outcome that is there already.
func Completed[T any](l *Loop, value T, err error) *Pending[T] {
	return &Pending[T]{loop: l, done: true, value: value, err: err}
}

// Begin makes an outcome that has not come yet of memory that its home keeps. Requires: it is new, or was released.
func (p *Pending[T]) Begin(l *Loop, home Owner) {
	assert.That(p.loop == nil || p.released, "memory of an outcome is used again when it was released")
	*p = Pending[T]{loop: l, owner: home}
}

// Release says that nobody will look at the outcome again: where it has a home, its memory is used for another one. Only who
// alone has the outcome may say so, and nobody has to. Whoever looks at it after all is stopped.
func (p *Pending[T]) Release() {
	assert.That(p.done && !p.released, "an outcome is released once, when it is there")
	p.released = true
	if p.owner != nil {
		p.owner.TakeBack()
	}
}

// Complete sets the outcome. Continuations are queued and the waiting task becomes ready; neither runs in here.
// Requires: called on the loop, once.
func (p *Pending[T]) Complete(value T, err error) {
	assert.That(!p.done, "an operation completes once")
	p.done, p.value, p.err = true, value, err
	if p.then != nil {
		p.loop.enqueue(p)
	}
	if p.waiter != nil {
		p.loop.makeReady(p.waiter)
		p.waiter = nil
	}
}

// run calls the continuations. The first may release the outcome, so nothing of it is read after that.
func (p *Pending[T]) run() {
	then, more, value, err := p.then, p.more, p.value, p.err
	p.then, p.more = nil, nil
	then(value, err)
	for _, f := range more {
		f(value, err)
	}
}

// Then has f called with the outcome, once it is there, as a continuation of the loop.
func (p *Pending[T]) Then(f func(T, error)) {
	assert.That(!p.released, "an outcome is not used after its release")
	switch {
	case p.done:
		value, err := p.value, p.err
		p.loop.Later(func() { f(value, err) })
	case p.then == nil:
		p.then = f
	default:
		p.more = append(p.more, f)
	}
}

// IsDone says whether the outcome is there.
func (p *Pending[T]) IsDone() bool {
	assert.That(!p.released, "an outcome is not used after its release")
	return p.done
}

// Wait suspends the task until the outcome is there, and returns it. At most one task waits for one outcome.
func (p *Pending[T]) Wait(t *Task) (T, error) {
	assert.That(!p.released, "an outcome is not used after its release")
	for !p.done {
		assert.That(p.waiter == nil || p.waiter == t, "one task waits for an outcome")
		p.waiter = t
		t.park()
	}
	return p.value, p.err
}

// Take is Wait and Release: who alone has the outcome looks at it this once.
func (p *Pending[T]) Take(t *Task) (T, error) {
	value, err := p.Wait(t)
	p.Release()
	return value, err
}

// Signal wakes one task. It is a level, not an edge: a notification that comes while nobody waits is remembered, so no
// wake-up is lost.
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

// Wait suspends the task until the signal is raised or the deadline passes, lowers the signal, and says whether it was
// raised.
func (s *Signal) Wait(t *Task, deadline Instant) bool {
	if !s.raised {
		assert.That(s.waiter == nil, "one task waits for a signal")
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
		t.park()
		timer.Stop()
	}
	raised := s.raised
	s.raised = false
	return raised
}
