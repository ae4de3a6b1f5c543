package swarm

import (
	"time"

	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

func (g *generator) genNetworkFaults() {
	n, f := g.sequence(rng.StreamNetworkFaults), &g.Network
	if n.oneIn(2) {
		f.DelayMin, f.DelayMean = n.between(50*time.Microsecond, 5*time.Millisecond), n.between(100*time.Microsecond, 20*time.Millisecond)
		f.TailIn = 100 + n.below(2000)
	}
	if n.oneIn(2) {
		f.LossIn = 50 << n.below(7)
	}
	if n.oneIn(2) {
		f.ChunkPercent, f.SlowPercent = n.below(100), n.below(20)
		f.HalfOpenPercent, f.HalfOpenMax = n.below(100), n.between(time.Second, 8*time.Second)
	}
}

// genClientPartitions partitions the broker from its clients, in one or both directions, in some
// single-broker runs.
func (g *generator) genClientPartitions() {
	rnd := g.sequence(rng.StreamNetworkPartitions)
	if !rnd.oneIn(3) {
		return
	}
	g.repeatFault(rnd.between(3*time.Second, 24*time.Second), plan.Split, 1, func(rnd *sequence, f plan.Fault) {
		f.How, f.For = plan.FromClients, 100*time.Millisecond<<rnd.below(8)+rnd.upTo(100*time.Millisecond)
		if rnd.oneIn(3) {
			f.Number = plan.OnlyOut + rnd.below(2)
		}
		g.addFault(f)
	})
}
