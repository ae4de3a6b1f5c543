package load

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/sim/internal/faults/machine"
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

// rackOf returns the broker.rack or client.rack of a zone, or "" if there is only one.
func rackOf(p *plan.Plan, zone int) string {
	if p.Load.Zones == 1 {
		return ""
	}
	return fmt.Sprint("zone-", zone+1)
}

// Configs returns the config of each node.
func Configs(p *plan.Plan) ([]*config.Settings, error) {
	own := make(map[int32][]plan.Setting)
	for id := int32(1); int(id) <= p.Brokers() && p.Load.Zones > 1; id++ {
		own[id] = []plan.Setting{{Name: "broker.rack", Value: rackOf(p, zoneOf(p, id))}}
	}
	return machine.Layout{Plan: p}.Configs(own)
}

// linkDelay returns half of the round-trip time between two nodes.
func (r *Run) linkDelay(from, to *kernel.Node) time.Duration {
	return r.zoneDelay(r.zoneOfNode[from.ID], r.zoneOfNode[to.ID])
}

// zoneDelay returns half of the round-trip time between two zones.
func (r *Run) zoneDelay(a, b int) time.Duration {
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
