package group

import (
	"time"

	"barnabas/core/task"
)

// alarm calls a function once, after a while, as a decision of its own. A decision may have to wait for room in the journal. An alarm
// that was set anew or stopped meanwhile does nothing then.
type alarm struct{ timer *task.Timer }

// set has f called after d. What the alarm was set for before is forgotten.
func (a *alarm) set(host Host, d time.Duration, f func()) {
	a.stop()
	var mine *task.Timer
	mine = host.At(host.Now().Add(d), func() {
		if a.timer == mine {
			a.timer = nil
			f()
		}
	})
	a.timer = mine
}

// isSet says whether the alarm waits.
func (a *alarm) isSet() bool { return a.timer != nil }

// stop forgets what the alarm was set for.
func (a *alarm) stop() {
	a.timer.Stop()
	a.timer = nil
}
