package swarm

import (
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/simdisk"
)

// genTopology chooses the number of nodes. Five nodes allow split votes in which two candidates
// each have supporters. In one run of three, only one or three nodes are voters, and these may be
// controller-only.
func (g *generator) genTopology() int {
	if rnd := g.sequence(rng.StreamNodeRoles); rnd.oneIn(3) {
		dataBrokers := 1 + int(rnd.below(5))
		g.Voters = 1 + 2*int(rnd.below(2))
		if g.Apart = rnd.oneIn(2) || dataBrokers == 1 || dataBrokers < g.Voters; g.Apart {
			return dataBrokers + g.Voters
		}
		return dataBrokers
	}
	rnd := g.sequence(rng.StreamBrokerCount)
	return []int{3, 3, 3, 5, 5, 5, 5, 2}[rnd.below(8)]
}

func (g *generator) genDisks(brokers int) {
	for i := range brokers {
		disk := simdisk.Plain(simdisk.Ordered)
		if !g.profile.fast {
			disk = simdisk.RandomProfile(g.random, uint64(i))
		}
		g.Disks = append(g.Disks, disk)
	}
}
