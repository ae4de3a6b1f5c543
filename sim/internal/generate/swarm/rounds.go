package swarm

import (
	"barnabas/sim/internal/faults/outage"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genRounds adds liveness rounds to some clusters with faults.
func (g *generator) genRounds(noFaults bool) {
	rnd := g.sequence(rng.StreamRounds)
	if noFaults || g.profile.fast || g.Brokers() < 3 || !rnd.oneIn(5) {
		return
	}
	for _, name := range []string{"offsets.topic.num.partitions", "transaction.state.log.num.partitions"} {
		if g.Value(name) == "" {
			g.Set(name, "3")
		}
	}
	for id := range uint64(3) {
		r := plan.Round{ID: id + 1, Broker: pick(rnd, 0, g.anyNode(rnd), g.anyNode(rnd)), Fault: pick(rnd, outage.Kinds()...)}
		if g.Brokers() > 3 && rnd.oneIn(2) {
			r.SecondFault = pick(rnd, outage.Kinds()...)
		}
		g.Rounds = append(g.Rounds, r)
	}
}
