package task

import (
	"iter"
	"runtime/debug"

	"barnabas/core/assert"
)

// Task is one strand of sequential work on a loop.
type Task struct {
	loop   *Loop
	name   string
	next   func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool
	failed *Panic
	body   func(t *Task) // nil: it has ended
	queued bool
	id     uint64
	timer  Timer  // of Sleep and Yield
	wake   func() // makes it ready
}

// killed is what a task that waits panics with when its loop is killed; the task's root swallows it.
type killed struct{}

// Go starts story as a task. It first runs later in the present step, or in the next step when called between steps.
// The name appears in panics.
func (l *Loop) Go(name string, body func(t *Task)) *Task {
	t := l.idleTask()
	t.name, t.body, t.id = name, body, l.started
	l.started++
	if l.dead {
		return t
	}
	l.tasks = append(l.tasks, t)
	l.makeReady(t)
	return t
}

// KeepTasks has the loop keep so many tasks that have ended, and give them other stories: making a coroutine takes longer, and
// more memory, than what many a story does. Requires: the loop is killed in the end, for a coroutine holds all it knows until then.
func (l *Loop) KeepTasks(limit int) { l.maxIdle = limit }

// idleTask returns a task without a story.
func (l *Loop) idleTask() *Task {
	if last := len(l.idle) - 1; last >= 0 {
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

// run tells one story after the other, until one panics or the loop has no use for the task any more.
func (t *Task) run(yield func(struct{}) bool) {
	t.yield = yield
	for t.runBody() && yield(struct{}{}) {
	}
}

// runBody tells the task's story, and says whether it came to its end.
func (t *Task) runBody() (ended bool) {
	defer t.recoverAtRoot()
	t.body(t)
	t.body = nil
	return true
}

// recoverAtRoot is the only recover of core (rule T3): it keeps the stack of a panic and ends a killed task quietly.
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

// park gives the loop back until somebody makes the task ready. It panics with killed when the loop is killed.
func (t *Task) park() {
	t.assertCanWait()
	if !t.yield(struct{}{}) {
		panic(killed{})
	}
}

// assertCanWait stops who may not wait: a task that is being killed, or that does not run.
func (t *Task) assertCanWait() {
	assert.That(t.loop.current == t || t.loop.dead, "only a running task waits")
	if t.loop.dead {
		panic(killed{})
	}
}

// Yield lets every other ready task and the next step's inputs go first. Long work calls it between pieces (rule T2).
func (t *Task) Yield() {
	t.Sleep(t.loop.now)
}

// Sleep waits until the instant.
func (t *Task) Sleep(until Instant) {
	t.assertCanWait()
	t.loop.Arm(&t.timer, until, t.wake)
	t.park()
}
