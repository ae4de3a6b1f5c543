package sim

import (
	"fmt"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// A run has a budget of events, in total and per second of virtual time. A run that exceeds it is
// in a busy loop: a node retries a rejected request without backoff, or wakes up needlessly. The
// run is stopped, so that the campaign can report the seed and continue.

// The budget for every nodesPerBudget clients and brokers. The busiest runs use a quarter of it.
const (
	baseEventBudget      = 3_000_000 // includes the final read
	eventBudgetPerSecond = 30_000    // added for each second of the plan
	maxEventsPerSecond   = 300_000
	nodesPerBudget       = 16
)

// eventBudget limits the number of events of a run.
type eventBudget struct {
	total, perSecond uint64
	windowStart      task.Instant
	windowLimit      uint64 // event count at which the current second exceeds its budget
}

func newEventBudget(p *plan.Plan) eventBudget {
	crowds := uint64(1 + (len(p.Clients)+p.Brokers())/nodesPerBudget)
	return eventBudget{
		total: crowds * (baseEventBudget + uint64(p.Virtual.Milliseconds())*eventBudgetPerSecond/1000), perSecond: crowds * maxEventsPerSecond,
		windowStart: -task.Instant(time.Second),
	}
}

// renew sets the kernel's event limit for the current one-second period.
func (b *eventBudget) renew(k *kernel.Kernel) {
	if k.Now().Sub(b.windowStart) >= time.Second {
		b.windowStart, b.windowLimit = k.Now(), k.Events+b.perSecond
	}
	k.EventsMax = min(b.total, b.windowLimit)
}

// checkEventBudget reports and aborts a run that has exceeded its budget.
func (s *simulation) checkEventBudget() {
	if !s.kernel.Exhausted() || s.aborted {
		return
	}
	s.aborted = true
	who, maxEvents := "", uint64(0)
	for _, b := range s.machines.Brokers {
		if b.Node.Delivered > maxEvents {
			who, maxEvents = fmt.Sprintf("broker %d", b.ID), b.Node.Delivered
		}
	}
	for _, host := range s.machines.ClientHosts {
		if n := host.Node; n.Delivered > maxEvents {
			who, maxEvents = fmt.Sprintf("client %d", n.Key-machine.FirstClientKey), n.Delivered
		}
	}
	s.reportViolation("OverBudget", fmt.Sprintf("event budget exceeded: %d events after %v of virtual time, too many in total or in the last second; the busiest node is %s, with %d",
		s.kernel.Events, s.elapsed(), who, maxEvents))
}
