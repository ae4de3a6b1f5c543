package group

import (
	"time"

	"barnabas/core/task"
)

// timer runs a function once, after a delay, as a separate decision. That decision may have to wait
// for log space. If the timer is reset or stopped meanwhile, the function does not run.
type timer struct{ pending *task.Timer }

// set schedules f to run after d, replacing any earlier schedule.
func (a *timer) set(host Host, d time.Duration, f func()) {
	a.stop()
	var armed *task.Timer
	armed = host.At(host.Now().Add(d), func() {
		if a.pending == armed {
			a.pending = nil
			f()
		}
	})
	a.pending = armed
}

// setFromCommit is like set, but the delay starts when the current decision is committed. Until
// then, its responses and those of earlier decisions are held back, so clients cannot act on them.
func (a *timer) setFromCommit(host Host, d time.Duration, f func()) {
	isHeld := true
	var deadline task.Instant
	host.Respond(func(error) { isHeld, deadline = false, host.Now().Add(d) })
	var expire func()
	expire = func() {
		left := deadline.Sub(host.Now())
		if isHeld {
			left = d
		}
		if left > 0 {
			a.set(host, left, expire)
			return
		}
		f()
	}
	a.set(host, d, expire)
}

// isSet reports whether the timer is pending.
func (a *timer) isSet() bool { return a.pending != nil }

// stop cancels the timer.
func (a *timer) stop() {
	a.pending.Stop()
	a.pending = nil
}
