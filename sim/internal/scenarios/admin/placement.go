package admin

import (
	"cmp"
	"slices"

	"barnabas/core/controller"
	"barnabas/sim/scenario"
)

// The model applies the replica placement criteria in this order of priority: a partition spans as
// many racks as possible, unavailable brokers are chosen last and lead nothing, each topic is
// spread evenly, and all topics together are spread evenly. The controller may break ties in any
// way.

type brokerLoad = controller.BrokerLoad

// withLoad returns the brokers with the partitions added to their load.
func withLoad(brokers []brokerLoad, partitions ...[]int32) []brokerLoad {
	brokers = slices.Clone(brokers)
	for i := range brokers {
		replicas, leads := countLoad(partitions, brokers[i].Broker)
		brokers[i].Replicas, brokers[i].Leads = brokers[i].Replicas+replicas, brokers[i].Leads+leads
	}
	return brokers
}

// countLoad returns how many of the partitions have a replica on the broker, and how many have it
// as their preferred leader.
func countLoad(partitions [][]int32, broker int32) (replicas, leads int) {
	return count(partitions, func(ids []int32) bool { return slices.Contains(ids, broker) }),
		count(partitions, func(ids []int32) bool { return ids[0] == broker })
}

// loadOf returns a broker's load. For a broker that is not in brokers, the result has the ID 0.
func loadOf(brokers []brokerLoad, broker int32) brokerLoad {
	if at := slices.IndexFunc(brokers, func(p brokerLoad) bool { return p.Broker == broker }); at >= 0 {
		return brokers[at]
	}
	return brokerLoad{}
}

// checkPlacement reports a violation if another broker would have been a better choice for a
// replica of a new partition, given the topic's other partitions. Unless knowsAll is set, the
// brokers' total loads are not considered.
func checkPlacement(r *scenario.Run, brokers []brokerLoad, others [][]int32, chosen []int32, factor int, knowsAll bool) {
	checkDistinct(r, brokers, chosen, factor)
	for i, id := range chosen {
		cost := func(p brokerLoad) []int {
			if !knowsAll {
				p.Replicas, p.Leads = 0, 0
			}
			replicas, leads := countLoad(others, p.Broker)
			away := count([]brokerLoad{p}, func(p brokerLoad) bool { return p.Away })
			if i == 0 {
				return []int{away, leads, p.Leads}
			}
			return []int{count(chosen[:i], func(other int32) bool { return loadOf(brokers, other).Rack == p.Rack }), away, replicas, p.Replicas}
		}
		for _, p := range brokers {
			if !slices.Contains(chosen[:i], p.Broker) && slices.Compare(cost(p), cost(loadOf(brokers, id))) < 0 {
				r.Wrong("a partition is placed on %v, but broker %d is a better choice than %d; the topic has %v on %+v", chosen, p.Broker, id, others, brokers)
			}
		}
	}
}

// checkDistinct reports a violation unless the replicas are on the required number of distinct
// known brokers.
func checkDistinct(r *scenario.Run, brokers []brokerLoad, replicas []int32, factor int) {
	if len(replicas) != factor || count(brokers, func(p brokerLoad) bool { return slices.Contains(replicas, p.Broker) }) != factor {
		r.Wrong("a partition with %d replicas is placed on %v, among %+v", factor, replicas, brokers)
	}
}

// randomBrokers returns random brokers, of which the first is always available.
func randomBrokers(r *scenario.Run) (brokers []brokerLoad) {
	racks := chooseFew(r, []string{"", "east", "west", "north"}, 4)
	for i := range r.Between(2, 7) {
		brokers = append(brokers, brokerLoad{Broker: int32(2*i + 1), Rack: scenario.Pick(r, racks...), Away: i > 0 && r.OneIn(6), Replicas: r.Below(4), Leads: r.Below(3)})
	}
	return brokers
}

// randomAssignments returns random replica assignments for some partitions. Broker 2 is not among
// brokers.
func randomAssignments(r *scenario.Run, brokers []brokerLoad, upper int) (all [][]int32) {
	ids := []int32{2}
	for _, p := range brokers {
		ids = append(ids, p.Broker)
	}
	for range r.Below(upper + 1) {
		all = append(all, chooseFew(r, ids, min(3, len(brokers))))
	}
	return all
}

// checkNewPlacement places new partitions of a topic on more brokers and racks than a simulated
// cluster has.
func checkNewPlacement(r *scenario.Run) {
	brokers := randomBrokers(r)
	others, factor := randomAssignments(r, brokers, 3), r.Between(1, min(4, len(brokers)))
	placement := controller.NewPlacement(slices.Clone(brokers), others)
	r.Step("place new partitions")
	scenario.Same(r, "replicas of a partition whose replication factor exceeds the broker count", placement.Assign(len(brokers)+1), nil)
	for range r.Between(1, 10) {
		chosen := placement.Assign(factor)
		checkPlacement(r, brokers, others, chosen, factor, true)
		brokers, others = withLoad(brokers, chosen), append(others, chosen)
	}
}

// checkSpread rebalances a topic, as a reassignment plan does. Afterward no single replica move may
// improve the result.
func checkSpread(r *scenario.Run) {
	idle := randomBrokers(r)
	before, inService := randomAssignments(r, idle, 9), count(idle, func(p brokerLoad) bool { return !p.Away })
	factor := r.Below(min(3, inService) + 1)
	if factor == 0 && inService < 3 {
		return // a partition may need more brokers than exist
	}
	r.Step("rebalance %v with replication factor %d over %+v", before, factor, idle)
	after := controller.NewPlacement(withLoad(idle, before...), before).Rebalance(before, factor)
	for i, ids := range after {
		checkDistinct(r, idle, ids, cmp.Or(factor, len(before[i])))
		for _, p := range idle {
			had, has := slices.Contains(before[i], p.Broker), slices.Contains(ids, p.Broker)
			if p.Away && had != has && (has || len(ids) >= len(before[i])) {
				r.Wrong("a replica moves to or from broker %d, which is down: %v", p.Broker, after)
			}
		}
	}
	brokers := withLoad(idle, after...)
	for _, ids := range after {
		checkBalanced(r, brokers, after, ids)
	}
	scenario.Same(r, "assignment after a second rebalance", controller.NewPlacement(brokers, after).Rebalance(after, factor), after)
}

// checkBalanced reports a violation if moving one replica of a partition, or changing its preferred
// leader, would improve the balance.
func checkBalanced(r *scenario.Run, brokers []brokerLoad, topic [][]int32, ids []int32) {
	isUneven := func(ofTopic, overall int) bool { return ofTopic > 1 || ofTopic == 1 && overall > 1 }
	racks := func(ids []int32) int {
		seen := make(map[string]bool)
		for _, id := range ids {
			seen[loadOf(brokers, id).Rack] = true
		}
		return len(seen)
	}
	for i, id := range ids {
		from := loadOf(brokers, id)
		replicas, leads := countLoad(topic, id)
		for _, to := range slices.DeleteFunc(slices.Clone(brokers), func(p brokerLoad) bool { return p.Away }) {
			itsReplicas, itsLeads := countLoad(topic, to.Broker)
			if slices.Contains(ids, to.Broker) {
				if i == 0 && (from.Away || isUneven(leads-itsLeads, from.Leads-to.Leads)) {
					r.Wrong("broker %d should be the preferred leader of %v, in %v", to.Broker, ids, topic)
				}
				continue
			}
			more := racks(slices.Replace(slices.Clone(ids), i, i+1, to.Broker)) - racks(ids)
			if !from.Away && (more > 0 || more == 0 && isUneven(replicas-itsReplicas, from.Replicas-to.Replicas)) {
				r.Wrong("broker %d should replace %d in %v, in %v", to.Broker, id, ids, topic)
			}
		}
	}
}
