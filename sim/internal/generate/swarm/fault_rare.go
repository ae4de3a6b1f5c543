package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genFaultsAtRareProbes, in a third of the runs that have faults, follows some faults with a second
// event. That waits for a step of whatever procedure the first fault or the workloads have begun.
func (g *generator) genFaultsAtRareProbes(noFaults bool) {
	rnd := g.sequence(rng.StreamRareProbes)
	causes := slices.DeleteFunc(slices.Clone(g.Faults), func(f plan.Fault) bool { return f.When != "" })
	if noFaults || !rnd.oneIn(3) || len(causes) == 0 {
		return
	}
	for range g.randomTimes(rnd, rnd.between(2*time.Second, 6*time.Second)) {
		cause := pick(rnd, causes...)
		// Procedures begin when a fault begins, and when it ends.
		at := cause.At + pick(rnd, time.Microsecond, max(cause.For, cause.Down, time.Microsecond))
		// The generator adds some kinds only once, because they cannot be repeated.
		isRepeatable := slices.ContainsFunc(causes, func(f plan.Fault) bool { return f.Kind == cause.Kind && f.At != cause.At })
		switch {
		case at >= g.Virtual:
		case isRepeatable && rnd.oneIn(3):
			cause.At, cause.When = at, nemesis.RareProbe
			g.insertFault(nemesis.Decode(cause))
		default:
			g.insertFault(g.interruption(rnd, nemesis.Header{At: at, When: nemesis.RareProbe}))
		}
	}
	g.fitFaultsToWorkloads()
}

// interruption returns the end of a process, a burst of clients' requests, an election, or failing
// requests to other nodes.
func (g *generator) interruption(rnd *sequence, h nemesis.Header) nemesis.Fault {
	down := rnd.upTo(planinfo.MaxDowntime)
	all := []nemesis.Fault{
		&nemesis.Crash{Header: h, Down: down},
		&nemesis.PowerLoss{Header: h, Down: down},
		&nemesis.Stop{Header: h, Restart: nemesis.Restart{Down: down}},
		&nemesis.HeldRequests{Header: h, Timeout: time.Second},
	}
	if g.Brokers() > 1 {
		all = append(all,
			&nemesis.LeaderTransfer{Header: h},
			&nemesis.Partition{Header: h, Peers: plan.FromBrokers, For: rnd.between(time.Second, 5*time.Second)},
			&nemesis.PeerErrors{Header: h, For: rnd.between(10*time.Millisecond, time.Second), OneIn: 1 + rnd.below(2)},
		)
	}
	return pick(rnd, all...)
}
