package sim

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/task"
	"barnabas/sim/plan"
)

// clientCrash is a crash of the plan's client with the index.
type clientCrash struct {
	plan.ClientCrash
	index int
}

// clientCrashesOf returns the crashes within the plan's virtual time, in order.
func clientCrashesOf(p *plan.Plan) (all []clientCrash) {
	for i := range p.Clients {
		for _, crash := range p.Clients[i].Crashes {
			if crash.At < p.Virtual {
				all = append(all, clientCrash{crash, i})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b clientCrash) int { return cmp.Compare(a.At, b.At) })
	return all
}

// runClientCrashes runs events up to each crash that is due by the given time, and applies it. A crash
// is no event of the kernel, so adding one to a plan cannot reorder earlier simultaneous events.
func (s *simulation) runClientCrashes(until task.Instant) {
	for len(s.clientCrashes) > 0 && instant(s.clientCrashes[0].At) <= until {
		crash := s.clientCrashes[0]
		s.clientCrashes = s.clientCrashes[1:]
		s.runEvents(instant(crash.At))
		if s.aborted {
			return
		}
		id, back := s.Plan.Clients[crash.index].ID, min(crash.At+crash.Down, s.Plan.Virtual)
		s.traceFault(fmt.Sprintf("client %d", id), "crashes")
		s.inspector.OnClientCrash(id, back)
		s.machines.RestartClient(s.Clients[crash.index], instant(back))
	}
}
