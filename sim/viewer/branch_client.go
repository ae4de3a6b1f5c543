package viewer

import (
	"fmt"
	"slices"

	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/plan"
)

// crashClient is the kind of the addedFault whose Node is the ID of a client.
const crashClient = "client"

// crashableClients returns the IDs of the clients that the page offers to crash.
func crashableClients(p *plan.Plan) []uint64 {
	ids := []uint64{}
	for i := range p.Clients {
		if planinfo.CanCrash(&p.Clients[i]) {
			ids = append(ids, p.Clients[i].ID)
		}
	}
	return ids
}

// isClientDown reports whether a crash of the plan lasts beyond the time of the fault.
func (f *addedFault) isClientDown(p *plan.Plan) bool {
	isOngoing := func(c plan.ClientCrash) bool { return c.At <= f.At+1 && f.At+1 < min(c.At+c.Down, p.Virtual) }
	return slices.ContainsFunc(p.Clients, func(c plan.Client) bool {
		return c.ID == uint64(f.Node) && slices.ContainsFunc(c.Crashes, isOngoing)
	})
}

func (f *addedFault) addClientCrash(p *plan.Plan) error {
	i := slices.IndexFunc(p.Clients, func(c plan.Client) bool { return c.ID == uint64(f.Node) })
	if i < 0 {
		return fmt.Errorf("client %d does not exist", f.Node)
	}
	p.Clients[i].Crashes = append(p.Clients[i].Crashes, plan.ClientCrash{At: f.At + 1, Down: f.For})
	return nil
}

func (f *addedFault) clientCrashOutcome(t *inspect.Timeline) faultOutcome {
	if !slices.Contains(t.ClientsDownAt(f.At+1), inspect.ClientName(uint64(f.Node))) {
		return faultOutcome{min(f.At, t.End), "the run ended first"}
	}
	return faultOutcome{At: f.At + 1}
}
