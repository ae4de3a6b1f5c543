package sim

import (
	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/net/fault"
	"barnabas/sim/plan"
)

// Requests of clients fail on command in some worlds, and in all of one profile, as those of a broker that was started with --faults. What
// clients make of it is judged as ever.

// addRequestFault puts a fault into force. The plan was read, or drawn from words that can be read.
func (s *simulation) addRequestFault(b *broker, f *plan.Fault) {
	rule, err := fault.Parse(f.Says)
	if err != nil {
		panic(err)
	}
	b.requestFaults.Add(rule)
}

// requestFaultInjector draws the faults of a broker, and lets the world know of each that happens.
type requestFaultInjector struct {
	api.Faults
	broker *broker
}

// Draw says what happens to a request.
func (c requestFaultInjector) Draw(r *wire.Request, things func(func(api.NamedResource))) *api.Fault {
	chosen := c.Faults.Draw(r, things)
	if chosen == nil {
		return nil
	}
	b := c.broker
	b.sim.countFault("Command")
	if chosen.Lost || chosen.AnswerLost {
		b.injectedDisconnects++
	}
	if chosen.Error != protocol.ErrNone {
		b.lastInjectedErrorAt = b.sim.kernel.Now()
	}
	if chosen.Delay > 0 || chosen.Throttle > 0 || chosen.Error != protocol.ErrNone {
		b.sim.markDisrupted(b, b.sim.kernel.Now().Add(chosen.Delay+chosen.Throttle))
	}
	return chosen
}

// injectedErrorSince says whether the broker at the address has refused a request on command since then.
func (s *simulation) injectedErrorSince(address string, since task.Instant) bool {
	b := s.brokerAt(address)
	return b != nil && b.lastInjectedErrorAt > 0 && b.lastInjectedErrorAt >= since
}
