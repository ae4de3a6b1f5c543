package task

import "barnabas/core/assert"

// pendingState is the part of a Pending that does not depend on the type of its value. Its larger
// methods are never inlined, so that they are compiled once instead of for every such type in every
// package that can reach it.
type pendingState struct {
	loop     *Loop
	done     bool
	released bool
	err      error
	waiter   *Task
	owner    Owner
}

//go:noinline
func (s *pendingState) begin(l *Loop, owner Owner) {
	assert.That(s.loop == nil || s.released, "a Pending must be released before it is reused")
	*s = pendingState{loop: l, owner: owner}
}

//go:noinline
func (s *pendingState) release() {
	assert.That(s.done && !s.released, "a Pending must be released once, after it completes")
	s.released = true
	if s.owner != nil {
		s.owner.TakeBack()
	}
}

//go:noinline
func (s *pendingState) complete(err error, callbacks continuation, hasCallbacks bool) {
	assert.That(!s.done, "an operation must complete only once")
	s.done, s.err = true, err
	if hasCallbacks {
		s.loop.enqueue(callbacks)
	}
	if s.waiter != nil {
		s.loop.makeReady(s.waiter)
		s.waiter = nil
	}
}

//go:noinline
func (s *pendingState) later(f func()) { s.loop.Later(f) }

func (s *pendingState) isDone() bool {
	assert.That(!s.released, "a Pending must not be used after its release")
	return s.done
}

//go:noinline
func (s *pendingState) wait(t *Task) {
	assert.That(!s.released, "a Pending must not be used after its release")
	for !s.done {
		assert.That(s.waiter == nil || s.waiter == t, "only one task may wait for a Pending")
		s.waiter = t
		t.isAwaiting, t.awaitedAt = true, t.loop.now
		t.await()
		t.isAwaiting = false
	}
}
