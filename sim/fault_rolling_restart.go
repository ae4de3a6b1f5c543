package sim

import (
	"slices"
	"time"

	"barnabas/sim/plan"
)

// rollingRestartPollInterval is how often the operator checks whether to restart the next broker.
const rollingRestartPollInterval = 100 * time.Millisecond

// rollingRestart restarts the brokers one at a time, as for an upgrade. Each restart waits until
// all brokers are up. done is the number already restarted.
func (s *simulation) rollingRestart(f *plan.Fault, done int) {
	if s.Healed {
		return
	}
	if !slices.ContainsFunc(s.brokers, func(b *broker) bool { return !b.Up || b.Stopping }) {
		if done == len(s.brokers) {
			s.probe("brokers-rolled")
			return
		}
		s.stop(s.brokers[done], f)
		done++
	}
	s.kernel.At(s.kernel.Now().Add(rollingRestartPollInterval), func() { s.rollingRestart(f, done) })
}
