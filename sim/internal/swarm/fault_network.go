package swarm

import (
	"time"

	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

func (s *swarm) drawNetwork() {
	n, f := &drawer{random: s.random, stream: rng.StreamNetworkFaults}, &s.Network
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

// drawSplits has some worlds with one broker split: it and clients do not reach each other, or one way only.
func (s *swarm) drawSplits() {
	d := &drawer{random: s.random, stream: rng.StreamNetworkPartitions}
	if !d.oneIn(3) {
		return
	}
	s.happen(d.between(3*time.Second, 24*time.Second), plan.Split, 1, func(d *drawer, f plan.Fault) {
		f.How, f.For = plan.FromClients, 100*time.Millisecond<<d.below(8)+d.upTo(100*time.Millisecond)
		if d.oneIn(3) {
			f.Number = plan.OnlyOut + d.below(2)
		}
		s.add(f)
	})
}
