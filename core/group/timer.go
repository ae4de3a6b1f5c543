package group

import (
	"time"

	"barnabas/core/task"
)

// timer calls a function once, after a while, as a decision of its own. A decision may have to wait for room in the journal. An alarm
// that was set anew or stopped meanwhile does nothing then.
type timer struct{ pending *task.Timer }

// set has f called after d. What the alarm was set for before is forgotten.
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

// isSet says whether the alarm waits.
func (a *timer) isSet() bool { return a.pending != nil }

// stop forgets what the alarm was set for.
func (a *timer) stop() {
	a.pending.Stop()
	a.pending = nil
}
