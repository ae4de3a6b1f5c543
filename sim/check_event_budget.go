package sim

import (
	"fmt"
	"time"

	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// A run has a budget of events, in all and for each second of virtual time. A run that needs more turns in circles: somebody asks
// again at once for what was just refused, or wakes up for nothing. The run is stopped there, so that a campaign goes on and
// names the seed.

// The budget for one crowd of clients and brokers. The busiest worlds of the swarm need a quarter of it.
const (
	baseEventBudget      = 3_000_000 // reading everything again at the end among them
	eventBudgetPerSecond = 30_000    // that each second of the plan adds to it
	maxEventsPerSecond   = 300_000   // in one second
	nodesPerBudget       = 16
)

// eventBudget is what a run may still cost.
type eventBudget struct {
	total, perSecond uint64 // events
	windowStart      task.Instant
	windowLimit      uint64 // events at which the present second is over its budget
}

func newEventBudget(p *plan.Plan) eventBudget {
	crowds := uint64(1 + (len(p.Clients)+p.Brokers())/nodesPerBudget)
	return eventBudget{
		total: crowds * (baseEventBudget + uint64(p.Virtual.Milliseconds())*eventBudgetPerSecond/1000), perSecond: crowds * maxEventsPerSecond,
		windowStart: -task.Instant(time.Second),
	}
}

// renew gives the kernel what it may do now.
func (b *eventBudget) renew(k *kernel.Kernel) {
	if k.Now().Sub(b.windowStart) >= time.Second {
		b.windowStart, b.windowLimit = k.Now(), k.Events+b.perSecond
	}
	k.EventsMax = min(b.total, b.windowLimit)
}

// checkEventBudget reports a run that is beyond its budget, and ends it.
func (s *simulation) checkEventBudget() {
	if !s.kernel.Exhausted() || s.aborted {
		return
	}
	s.aborted = true
	who, maxEvents := "", uint64(0)
	for _, b := range s.brokers {
		if b.node.Delivered > maxEvents {
			who, maxEvents = fmt.Sprintf("broker %d", b.id), b.node.Delivered
		}
	}
	for _, n := range s.clientNodes {
		if n.Delivered > maxEvents {
			who, maxEvents = fmt.Sprintf("client %d", n.Key-firstClientKey), n.Delivered
		}
	}
	s.reportViolation("OverBudget", fmt.Sprintf("%d events by %v of virtual time, of which the last second had too many, or all together; the busiest is %s, with %d of them",
		s.kernel.Events, s.elapsed(), who, maxEvents))
}
