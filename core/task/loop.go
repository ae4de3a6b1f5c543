package task

import (
	"fmt"
	"time"

	"barnabas/core/assert"
)

// Instant is a monotonic time in nanoseconds since an origin that the host chooses.
type Instant int64

// Add returns the instant d later.
func (i Instant) Add(d time.Duration) Instant { return i + Instant(d) }

// Sub returns the time from j to i.
func (i Instant) Sub(j Instant) time.Duration { return time.Duration(i - j) }

// Never is later than every instant.
const Never Instant = 1<<63 - 1

// Input is an external event that is delivered to the loop.
type Input interface {
	// Happen applies the input. It runs within a step and must not wait.
	Happen()
}

// Loop is a broker's event loop. It is not safe for concurrent use: its host calls it from one
// goroutine.
type Loop struct {
	now           Instant
	ready         []*Task
	tasks         []*Task // every live task, in start order
	idle          []*Task // finished tasks, kept for reuse
	maxIdle       int
	continuations []continuation
	timers        timerHeap
	timerSequence uint64
	hooks         []func()
	pick          func(n int) int // selects the next of n ready tasks; nil means FIFO
	dead          bool
	stepping      bool
	current       *Task
	started       uint64
	tag           uint8        // of the running callback
	observer      WaitObserver // nil outside the simulator
}

// NewLoop returns a loop whose time is now. pick chooses among n ready tasks (n ≥ 2); nil takes the
// first.
func NewLoop(now Instant, pick func(n int) int) *Loop {
	return &Loop{now: now, pick: pick}
}

// Now returns the time of the current step. It is constant within a step.
func (l *Loop) Now() Instant { return l.now }

// Dead reports whether the loop was killed.
func (l *Loop) Dead() bool { return l.dead }

// AtStepEnd registers a hook that runs at the end of every step, in registration order. Hooks flush
// output; they must not wait or make tasks ready.
func (l *Loop) AtStepEnd(hook func()) { l.hooks = append(l.hooks, hook) }

// Later queues f to run in this step, or at the start of the next one when called between steps.
func (l *Loop) Later(f func()) { l.enqueue(call(f)) }

func (l *Loop) enqueue(c continuation) { l.continuations = append(l.continuations, c) }

// continuation is a function queued by Later, or a completed Pending whose callbacks are due.
type continuation interface{ run() }

type call func()

func (c call) run() { c() }

// Step processes completions, arrivals, due timers, ready tasks and hooks, in that order (rule T1).
// If a task panics, Step panics with a *Panic that has the task's stack.
func (l *Loop) Step(now Instant, completions, arrivals []Input) {
	if l.dead {
		return
	}
	assert.That(!l.stepping, "steps must not be nested")
	assert.That(now >= l.now, "time must not go backward")
	l.stepping = true
	l.now = now
	l.applyInputs(completions)
	l.applyInputs(arrivals)
	l.fireTimers()
	l.runReady()
	for _, hook := range l.hooks {
		hook()
	}
	l.stepping = false
}

// applyInputs applies inputs one by one. Each input's continuations run before the next input, so
// that input order alone determines the result.
func (l *Loop) applyInputs(inputs []Input) {
	l.runContinuations()
	for _, in := range inputs {
		in.Happen()
		l.runContinuations()
	}
}

// maxWorkPerStep bounds the continuations or task runs that one input can cause. Work that keeps
// rescheduling itself would otherwise exhaust memory without time ever advancing.
const maxWorkPerStep = 1 << 22

func (l *Loop) runContinuations() {
	for i := 0; i < len(l.continuations); i++ {
		assert.That(i < maxWorkPerStep, "a step must terminate")
		l.continuations[i].run()
		l.continuations[i] = nil
	}
	l.continuations = l.continuations[:0]
}

func (l *Loop) runReady() {
	l.runContinuations()
	for n := 0; len(l.ready) > 0 && !l.dead; n++ {
		assert.That(n < maxWorkPerStep, "a step must terminate")
		at := 0
		if l.pick != nil && len(l.ready) > 1 {
			at = l.pick(len(l.ready))
		}
		t := l.ready[at]
		l.ready = append(l.ready[:at], l.ready[at+1:]...)
		l.resume(t)
		l.runContinuations()
	}
}

// Busy reports whether continuations or tasks are queued, so that a step has work even without
// input.
func (l *Loop) Busy() bool { return len(l.continuations) > 0 || len(l.ready) > 0 }

// NextDeadline returns when the earliest timer is due, or Never.
func (l *Loop) NextDeadline() Instant {
	if l.Busy() {
		return l.now
	}
	return l.timers.deadline()
}

// Kill stops the loop permanently (rule T3). Tasks unwind in start order. The host must first
// disconnect the loop's environment, so that their deferred functions have no external effect.
func (l *Loop) Kill() {
	if l.dead {
		return
	}
	l.dead = true
	for len(l.tasks) > 0 {
		t := l.tasks[0]
		l.tasks = l.tasks[1:]
		t.stop()
	}
	for _, t := range l.idle {
		t.stop()
	}
	l.idle = nil
	l.ready, l.continuations, l.hooks, l.timers = nil, nil, nil, timerHeap{}
}

// Panic is the value that Step panics with when a task has panicked. It preserves the task's stack,
// which iter.Pull would lose.
type Panic struct {
	Task  string
	Cause any
	Stack string
}

func (p *Panic) Error() string { return fmt.Sprintf("task %s: %v\n%s", p.Task, p.Cause, p.Stack) }
