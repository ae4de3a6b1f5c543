package swarm

import (
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genStretches holds waits and aims changes at them, in half of the runs that have faults.
func (g *generator) genStretches(noFaults bool) {
	rnd := g.sequenceAt(rng.StreamCallSites, 1<<32)
	if isChosen := rnd.oneIn(2); noFaults || !isChosen && !g.Experimental {
		return
	}
	changes := []string{plan.StretchStop, plan.StretchStop, plan.StretchRelease, plan.StretchRelease, plan.StretchDisconnect}
	if g.Brokers() > 1 {
		changes = append(changes, plan.StretchLead, plan.StretchLead, plan.StretchLead, plan.StretchLead,
			plan.StretchReassign, plan.StretchReassign, plan.StretchReassign, plan.StretchIsolate)
	}
	for at := range g.randomTimes(rnd, rnd.between(700*time.Millisecond, 3*time.Second)) {
		f := &nemesis.Stretch{Header: on(0, at), Change: pick(rnd, changes...), Files: "*", MaxCalls: 1 << rnd.below(4)}
		switch f.Change {
		case plan.StretchIsolate: // the other nodes must notice
			f.For = rnd.between(3*time.Second, 7*time.Second)
		case plan.StretchLead, plan.StretchReassign:
			f.For = rnd.between(200*time.Millisecond, 1500*time.Millisecond)
		default:
			f.For = rnd.between(50*time.Millisecond, 600*time.Millisecond)
		}
		g.insertFault(f)
	}
}
