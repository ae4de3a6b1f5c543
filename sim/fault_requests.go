package sim

import (
	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/net/fault"
	"barnabas/sim/internal/excuse"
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
	b.recordCause(excuse.RequestFault, s.kernel.Now())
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
	now := b.sim.kernel.Now()
	if chosen.Lost || chosen.AnswerLost {
		b.InjectedDisconnects, b.disconnectedAt = b.InjectedDisconnects+1, now
	}
	until := now.Add(chosen.Delay + chosen.Throttle)
	b.recordCause(excuse.RequestFault, until)
	if chosen.Error != protocol.ErrNone {
		b.recordCause(excuse.InjectedError, now)
	}
	if until > now {
		b.recordCause(excuse.InjectedDelay, until)
	}
	return chosen
}
