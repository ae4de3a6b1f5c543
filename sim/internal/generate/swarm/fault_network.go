package swarm

import (
	"time"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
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
	if g.Brokers() > 1 && n.oneIn(2) {
		f.ProxyPercent = 100
	}
	if g.Brokers() > 1 && n.oneIn(4) {
		f.IdleLossPercent = 2 + n.below(10)
	}
}

// genClientPartitions partitions the broker from its clients, in one or both directions, in some
// single-broker runs.
func (g *generator) genClientPartitions() {
	rnd := g.sequence(rng.StreamNetworkPartitions)
	if !rnd.oneIn(3) {
		return
	}
	repeatFault(g, rnd.between(3*time.Second, 24*time.Second), 1, func(rnd *sequence, f *nemesis.Partition) {
		f.Peers, f.For = plan.FromClients, 100*time.Millisecond<<rnd.below(8)+rnd.upTo(100*time.Millisecond)
		if rnd.oneIn(3) {
			f.Directions = machine.OnlyOut + machine.Directions(rnd.below(2))
		}
		g.addFault(f)
	})
}

// genReaddressing restarts brokers at other addresses, in some multi-broker runs.
func (g *generator) genReaddressing() {
	rnd := g.sequence(rng.StreamReaddressing)
	if !rnd.oneIn(4) {
		return
	}
	interval := rnd.between(8*time.Second, 30*time.Second) * time.Duration(g.Brokers())
	for i := range g.Brokers() {
		if g.IsBroker(i + 1) {
			repeatFault(g, interval, int32(i+1), func(rnd *sequence, f *nemesis.AddressChange) {
				f.Down, f.StopsCleanly = rnd.upTo(planinfo.MaxDowntime), rnd.oneIn(2)
				g.addFault(f)
			})
		}
	}
}

// genStaleNames makes the names of nodes lead to other nodes, in some multi-broker runs.
func (g *generator) genStaleNames() {
	rnd := g.sequence(rng.StreamStaleNames)
	if !rnd.oneIn(6) {
		return
	}
	interval := rnd.between(8*time.Second, 30*time.Second) * time.Duration(g.Brokers())
	for i := range g.Brokers() {
		repeatFault(g, interval, int32(i+1), func(rnd *sequence, f *nemesis.StaleName) {
			f.Down, f.For = rnd.upTo(planinfo.MaxDowntime), rnd.between(time.Second, 12*time.Second)
			g.addFault(f)
		})
		// A later restart would close a connection to the wrong node, and so hide that it was kept.
		last := min(g.Virtual/2, rnd.between(time.Second, 3*time.Second))
		g.addFault(&nemesis.StaleName{Header: on(int32(i+1), g.Virtual-last), Down: rnd.upTo(last / 4), For: last})
	}
}

// genDisconnects generates clients that disconnect in the middle of responses, in some runs.
func (g *generator) genDisconnects() {
	rnd := g.sequence(rng.StreamDisconnects)
	if !rnd.oneIn(4) {
		return
	}
	interval := rnd.between(2*time.Second, 12*time.Second) * time.Duration(g.Brokers())
	for i := range g.Brokers() {
		if g.IsBroker(i + 1) {
			repeatFault(g, interval, int32(i+1), func(rnd *sequence, f *nemesis.Disconnect) {
				f.Delay, f.Requests = rnd.upTo(10*time.Microsecond<<rnd.below(16)), 1+int(rnd.below(8))
				g.addFault(f)
			})
		}
	}
}
