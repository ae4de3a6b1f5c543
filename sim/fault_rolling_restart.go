package sim

import (
	"slices"
	"time"

	"barnabas/sim/plan"
)

// rollEvery is how often an operator looks whether the next broker may be started anew.
const rollEvery = 100 * time.Millisecond

// roll starts all brokers anew, one after the other, as an operator does for a new version: the next one when all serve again.
func (w *world) roll(f *plan.Fault, done int) {
	if w.healed {
		return
	}
	if !slices.ContainsFunc(w.brokers, func(b *broker) bool { return !b.up || b.stopping }) {
		if done == len(w.brokers) {
			w.sometimes("brokers-rolled")
			return
		}
		w.stop(w.brokers[done], f)
		done++
	}
	w.kernel.At(w.kernel.Now().Add(rollEvery), func() { w.roll(f, done) })
}
