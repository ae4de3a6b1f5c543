package swarm

import (
	"barnabas/sim/internal/rng"
	"barnabas/sim/simdisk"
)

// drawTopology draws how many brokers there are. With five of them two candidates may each find some who vote for them. In one world of three
// only some of them vote: one or three, which may keep no records.
func (s *swarm) drawTopology() int {
	if d := (&drawer{random: s.random, stream: rng.StreamNodeRoles}); d.oneIn(3) {
		keep := 1 + int(d.below(5))
		s.Voters = 1 + 2*int(d.below(2))
		if s.Apart = d.oneIn(2) || keep == 1 || keep < s.Voters; s.Apart {
			return keep + s.Voters
		}
		return keep
	}
	d := &drawer{random: s.random, stream: rng.StreamBrokerCount}
	return []int{3, 3, 3, 5, 5, 5, 5, 2}[d.below(8)]
}

func (s *swarm) drawDisks(brokers int) {
	for i := range brokers {
		disk := simdisk.Plain(simdisk.Ordered)
		if !s.profile.fast {
			disk = simdisk.Drawn(s.random, uint64(i))
		}
		s.Disks = append(s.Disks, disk)
	}
}
