package sim

import (
	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/net/fault"
	"barnabas/sim/plan"
)

// Some runs inject faults into client requests, as a broker started with --faults does. All
// checkers stay active.

// addRequestFault activates a request fault. Its rule is valid, because the plan was parsed or
// generated.
func (s *simulation) addRequestFault(b *broker, f *plan.Fault) {
	rule, err := fault.Parse(f.Says)
	if err != nil {
		panic(err)
	}
	b.requestFaults.Add(rule)
}

// requestFaultInjector wraps a broker's request faults and records each one that fires.
type requestFaultInjector struct {
	api.Faults
	broker *broker
}

// Draw returns the fault to inject into a request, or nil.
func (c requestFaultInjector) Draw(r *wire.Request, things func(func(api.NamedResource))) *api.Fault {
	chosen := c.Faults.Draw(r, things)
	if chosen == nil {
		return nil
	}
	b := c.broker
	b.sim.countFault("Command")
	if b.sim.tracesFaults() {
		b.recordRequestFault(&r.Header, chosen)
	}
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

// injectedErrorSince reports whether the broker at the address has returned an injected error since
// the given time.
func (s *simulation) injectedErrorSince(address string, since task.Instant) bool {
	b := s.brokerAt(address)
	return b != nil && b.lastInjectedErrorAt > 0 && b.lastInjectedErrorAt >= since
}
