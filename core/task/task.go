package task

import (
	"iter"
	"runtime/debug"

	"barnabas/core/assert"
)

// Task is a coroutine on a loop.
type Task struct {
	loop   *Loop
	name   string
	next   func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool
	failed *Panic
	body   func(t *Task) // nil once it has finished
	queued bool
	tag    uint8
	id     uint64
	timer  Timer  // for Sleep and Yield
	wake   func() // makes the task ready

	// Whether and since when it waits for a Pending. The simulator reports that with a missed deadline.
	isAwaiting bool
	awaitedAt  Instant
}

// killed is the panic value that unwinds a waiting task when its loop is killed. recoverAtRoot
// swallows it.
type killed struct{}

// Go starts body as a task. It first runs later in the current step, or in the next step if called
// between steps. The name appears in panics.
func (l *Loop) Go(name string, body func(t *Task)) *Task {
	t := l.idleTask()
	t.name, t.body, t.id, t.tag = name, body, l.started, 0
	l.started++
	if l.dead {
		return t
	}
	l.tasks = append(l.tasks, t)
	l.makeReady(t)
	return t
}

// KeepTasks pools up to limit finished tasks for reuse, because creating a coroutine costs more
// than many tasks do. Requires: the loop is eventually killed, since pooled coroutines keep their
// references alive until then.
func (l *Loop) KeepTasks(limit int) { l.maxIdle = limit }

// idleTask returns a pooled or new task without a body.
func (l *Loop) idleTask() *Task {
	if last := len(l.idle) - 1; last >= 0 && !l.dead { // Kill has yet to stop the pooled ones
		t := l.idle[last]
		l.idle = l.idle[:last]
		return t
	}
	t := &Task{loop: l}
	t.wake = func() { l.makeReady(t) }
	if !l.dead {
		t.next, t.stop = iter.Pull(t.run)
	}
	return t
}

// run runs successive bodies until one panics or the task is stopped.
func (t *Task) run(yield func(struct{}) bool) {
	t.yield = yield
	for t.runBody() && yield(struct{}{}) {
	}
}

// runBody runs the task's body and reports whether it returned normally.
func (t *Task) runBody() (ended bool) {
	defer t.recoverAtRoot()
	t.body(t)
	t.body = nil
	return true
}

// recoverAtRoot is the only recover in core (rule T3). It records the stack of a panic, and ends a
// killed task silently.
func (t *Task) recoverAtRoot() {
	switch cause := recover().(type) {
	case nil, killed:
	case *Panic:
		t.failed = cause
	default:
		t.failed = &Panic{Task: t.name, Cause: cause, Stack: string(debug.Stack())}
	}
}

// Loop returns the loop the task runs on.
func (t *Task) Loop() *Loop { return t.loop }

// Name returns the name the task was started under.
func (t *Task) Name() string { return t.name }

// Awaiting reports whether the task waits for a Pending, and since when.
func (t *Task) Awaiting() (since Instant, isAwaiting bool) { return t.awaitedAt, t.isAwaiting }

// Tasks returns the live tasks, oldest first. The caller must not keep or change the slice.
func (l *Loop) Tasks() []*Task { return l.tasks }

func (l *Loop) makeReady(t *Task) {
	if l.dead || t.queued {
		return
	}
	t.queued = true
	l.ready = append(l.ready, t)
}

func (l *Loop) resume(t *Task) {
	t.queued = false
	l.current = t
	_, alive := t.next()
	l.current = nil
	if alive && t.body != nil {
		return
	}
	for i, other := range l.tasks {
		if other == t {
			l.tasks = append(l.tasks[:i], l.tasks[i+1:]...)
			break
		}
	}
	switch {
	case t.failed != nil:
		panic(t.failed)
	case len(l.idle) < l.maxIdle:
		l.idle = append(l.idle, t)
	default:
		t.stop()
	}
}

// park suspends the task until it is made ready. It panics with killed if the loop is killed.
func (t *Task) park() {
	t.assertCanWait()
	if !t.yield(struct{}{}) {
		panic(killed{})
	}
}

// assertCanWait panics unless the task is running on a live loop.
func (t *Task) assertCanWait() {
	assert.That(t.loop.current == t || t.loop.dead, "only the running task may wait")
	if t.loop.dead {
		panic(killed{})
	}
}

// Yield lets the other ready tasks and the next step's inputs run first. Long work calls it between
// chunks (rule T2).
func (t *Task) Yield() {
	t.Sleep(t.loop.now)
}

// Sleep waits until the instant.
func (t *Task) Sleep(until Instant) {
	t.assertCanWait()
	if o := t.loop.observer; o != nil {
		until = o.OnSleep(until)
	}
	t.loop.Arm(&t.timer, until, t.wake)
	t.park()
}
