package swarm

import (
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
)

// genDisaster gives a disaster to some plans, and to all whose only broker may refuse to start.
func (g *generator) genDisaster(noFaults bool) {
	if !noFaults && !g.profile.fast && (g.sequence(rng.StreamDisasterChoice).oneIn(6) || nemesis.CorruptsOnlyCopy(g.Plan)) {
		g.Disasters = []uint64{1}
	}
}
