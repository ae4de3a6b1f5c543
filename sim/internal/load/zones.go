package load

import (
	"slices"
	"time"

	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// zoneOf returns a node's zone, from 0. Dedicated controllers take the zones in turn, and so do brokers.
func zoneOf(p *plan.Plan, id int32) int {
	index := int(id) - 1
	if p.Apart && index >= p.Voters {
		index -= p.Voters
	}
	return index % p.Load.Zones
}

// linkDelay returns half of the round-trip time between two nodes.
func (r *Run) linkDelay(from, to *kernel.Node) time.Duration {
	a, b := r.zoneOfNode[from.ID], r.zoneOfNode[to.ID]
	if a == b {
		return r.spec.LocalRoundTrip / 2
	}
	low, high := min(a, b), max(a, b)
	earlierPairs := low * (2*r.spec.Zones - low - 1) / 2
	return r.spec.RoundTrips[earlierPairs+high-low-1] / 2
}

// assignReplicas lets the brokers lead in turn. Each follower is the next broker in a zone with the
// fewest replicas. The controller's placement is random, so a fault would hit other leaders in each plan.
func assignReplicas(p *plan.Plan, brokers []int32, partitions, factor int) [][]int32 {
	all := make([][]int32, partitions)
	for i := range all {
		candidates := slices.Repeat(brokers, 2)[i%len(brokers):][:len(brokers)]
		inZone := make([]int, p.Load.Zones)
		for range factor {
			next := slices.MinFunc(candidates, func(a, b int32) int { return inZone[zoneOf(p, a)] - inZone[zoneOf(p, b)] })
			all[i] = append(all[i], next)
			inZone[zoneOf(p, next)]++
			candidates = slices.DeleteFunc(candidates, func(id int32) bool { return id == next })
		}
	}
	return all
}
