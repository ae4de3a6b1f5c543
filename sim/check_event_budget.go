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
	eventsOfAnyRun  = 3_000_000 // reading everything again at the end among them
	eventsOfASecond = 30_000    // that each second of the plan adds to it
	eventsAtOnce    = 300_000   // in one second
	crowd           = 16
)

// budget is what a run may still cost.
type budget struct {
	all, atOnce uint64 // events
	begun       task.Instant
	atOnceEnd   uint64 // events at which the present second is over its budget
}

func newBudget(p *plan.Plan) budget {
	crowds := uint64(1 + (len(p.Clients)+p.Brokers())/crowd)
	return budget{
		all: crowds * (eventsOfAnyRun + uint64(p.Virtual.Milliseconds())*eventsOfASecond/1000), atOnce: crowds * eventsAtOnce,
		begun: -task.Instant(time.Second),
	}
}

// renew gives the kernel what it may do now.
func (b *budget) renew(k *kernel.Kernel) {
	if k.Now().Sub(b.begun) >= time.Second {
		b.begun, b.atOnceEnd = k.Now(), k.Events+b.atOnce
	}
	k.EventsMax = min(b.all, b.atOnceEnd)
}

// judgeBudget reports a run that is beyond its budget, and ends it.
func (w *world) judgeBudget() {
	if !w.kernel.Exhausted() || w.broken {
		return
	}
	w.broken = true
	who, most := "", uint64(0)
	for _, b := range w.brokers {
		if b.node.Delivered > most {
			who, most = fmt.Sprintf("broker %d", b.id), b.node.Delivered
		}
	}
	for _, n := range w.clientNodes {
		if n.Delivered > most {
			who, most = fmt.Sprintf("client %d", n.Key-firstClientKey), n.Delivered
		}
	}
	w.violate("OverBudget", fmt.Sprintf("%d events by %v of virtual time, of which the last second had too many, or all together; the busiest is %s, with %d of them",
		w.kernel.Events, w.elapsed(), who, most))
}
