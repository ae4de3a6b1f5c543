package group

import (
	"time"

	"barnabas/core/mutant"
	"barnabas/core/simhook"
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

// minDelayFromCommit keeps a timer that restarts itself from spinning, since clients choose its delay.
const minDelayFromCommit = 50 * time.Millisecond

// setFromCommit is like set, but the delay starts when the current decision is committed. Until
// then, its responses and those of earlier decisions are held back, so clients cannot act on them.
func (a *timer) setFromCommit(host Host, d time.Duration, f func()) {
	host.Hit(simhook.ProbeRebalanceTimerSet)
	d = max(d, minDelayFromCommit)
	poll := min(d, time.Second) // only a decision can wait for a commit again
	var failure error
	var deadline task.Instant
	isHeld := true
	host.Respond(func(err error) { isHeld, failure, deadline = false, err, host.Now().Add(d) })
	var expire func()
	expire = func() {
		if mutant.On(mutant.RebalanceTimerEarly) {
			isHeld = false
		}
		switch left := deadline.Sub(host.Now()); {
		case isHeld:
			a.set(host, poll, expire)
		case failure != nil: // the wait for the commit has timed out, and clients retry
			a.setFromCommit(host, d, f)
		case left > 0:
			a.set(host, left, expire)
		default:
			f()
		}
	}
	a.set(host, poll, expire)
}

// isSet reports whether the timer is pending.
func (a *timer) isSet() bool { return a.pending != nil }

// stop cancels the timer.
func (a *timer) stop() {
	a.pending.Stop()
	a.pending = nil
}
