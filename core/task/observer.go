package task

// WaitObserver lets the simulator stretch waits. It is called on the stack of the task that begins
// to wait. A real broker has none.
type WaitObserver interface {
	// OnWait is called before a task waits for a Pending or a Signal. It cannot delay the wakeup,
	// which follows the completion within the same step.
	OnWait()
	// OnSleep is called before a task sleeps or yields. It returns when the task wakes, which must
	// not be before until.
	OnSleep(until Instant) Instant
}

// ObserveWaits sets the observer of the loop's waits.
func (l *Loop) ObserveWaits(o WaitObserver) { l.observer = o }

// await is park for a task that waits for a Pending or a Signal.
func (t *Task) await() {
	if o := t.loop.observer; o != nil && !t.loop.dead {
		o.OnWait()
	}
	t.park()
}
