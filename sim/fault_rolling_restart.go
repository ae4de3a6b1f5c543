package sim

import (
	"slices"
	"time"

	"barnabas/sim/plan"
)

// rollingRestartPollInterval is how often an operator looks whether the next broker may be started anew.
const rollingRestartPollInterval = 100 * time.Millisecond

// rollingRestart starts all brokers anew, one after the other, as an operator does for a new version: the next one when all serve again.
func (s *simulation) rollingRestart(f *plan.Fault, done int) {
	if s.healed {
		return
	}
	if !slices.ContainsFunc(s.brokers, func(b *broker) bool { return !b.up || b.stopping }) {
		if done == len(s.brokers) {
			s.probe("brokers-rolled")
			return
		}
		s.stop(s.brokers[done], f)
		done++
	}
	s.kernel.At(s.kernel.Now().Add(rollingRestartPollInterval), func() { s.rollingRestart(f, done) })
}
