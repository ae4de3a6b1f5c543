package admin

import (
	"cmp"
	"slices"

	"barnabas/core/controller"
	"barnabas/sim/scenario"
)

// The model knows what counts when replicas are placed, in this order: a partition is in as many racks as possible, brokers that are away come
// last and lead nothing, a topic is spread evenly, and all topics together are. Among equal choices the controller is free.

type brokerLoad = controller.BrokerLoad

// withLoad returns the places with these partitions added to what they have.
func withLoad(brokers []brokerLoad, partitions ...[]int32) []brokerLoad {
	brokers = slices.Clone(brokers)
	for i := range brokers {
		replicas, leads := countLoad(partitions, brokers[i].Broker)
		brokers[i].Replicas, brokers[i].Leads = brokers[i].Replicas+replicas, brokers[i].Leads+leads
	}
	return brokers
}

// countLoad returns how many of the partitions a broker has, and of how many it is the first replica.
func countLoad(partitions [][]int32, broker int32) (replicas, leads int) {
	return count(partitions, func(ids []int32) bool { return slices.Contains(ids, broker) }),
		count(partitions, func(ids []int32) bool { return ids[0] == broker })
}

// loadOf returns the place of a broker. A broker that is no place has the id 0 there.
func loadOf(brokers []brokerLoad, broker int32) brokerLoad {
	if at := slices.IndexFunc(brokers, func(p brokerLoad) bool { return p.Broker == broker }); at >= 0 {
		return brokers[at]
	}
	return brokerLoad{}
}

// checkPlacement reports it if a broker would have been a better choice for one of a new partition's replicas. The topic has the other
// partitions already. Without knowsAll, the loads of the places are not judged.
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
				r.Wrong("a partition is placed on %v, and broker %d is a better choice than %d; the topic has %v on %+v", chosen, p.Broker, id, others, brokers)
			}
		}
	}
}

// checkDistinct reports it unless the replicas are on so many different places.
func checkDistinct(r *scenario.Run, brokers []brokerLoad, replicas []int32, factor int) {
	if len(replicas) != factor || count(brokers, func(p brokerLoad) bool { return slices.Contains(replicas, p.Broker) }) != factor {
		r.Wrong("a partition with %d replicas is placed on %v, among %+v", factor, replicas, brokers)
	}
}

// randomBrokers draws brokers, of which the first one is in service.
func randomBrokers(r *scenario.Run) (brokers []brokerLoad) {
	racks := chooseFew(r, []string{"", "east", "west", "north"}, 4)
	for i := range r.Between(2, 7) {
		brokers = append(brokers, brokerLoad{Broker: int32(2*i + 1), Rack: scenario.Pick(r, racks...), Away: i > 0 && r.OneIn(6), Replicas: r.Below(4), Leads: r.Below(3)})
	}
	return brokers
}

// randomAssignments draws the replicas of some partitions. The broker with the id 2 is no place.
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

// checkNewPlacement has partitions added to a topic, on more brokers and racks than a simulated cluster has.
func checkNewPlacement(r *scenario.Run) {
	brokers := randomBrokers(r)
	others, factor := randomAssignments(r, brokers, 3), r.Between(1, min(4, len(brokers)))
	placement := controller.NewPlacement(slices.Clone(brokers), others)
	r.Step("place new partitions")
	scenario.Same(r, "the replicas of a partition with more of them than there are brokers", placement.Assign(len(brokers)+1), nil)
	for range r.Between(1, 10) {
		chosen := placement.Assign(factor)
		checkPlacement(r, brokers, others, chosen, factor, true)
		brokers, others = withLoad(brokers, chosen), append(others, chosen)
	}
}

// checkSpread has a topic spread anew, as a plan of reassignments does. Afterwards no single move makes it better.
func checkSpread(r *scenario.Run) {
	idle := randomBrokers(r)
	before, inService := randomAssignments(r, idle, 9), count(idle, func(p brokerLoad) bool { return !p.Away })
	factor := r.Below(min(3, inService) + 1)
	if factor == 0 && inService < 3 {
		return // some partition may need more brokers than there are
	}
	r.Step("spread %v with the factor %d over %+v", before, factor, idle)
	after := controller.NewPlacement(withLoad(idle, before...), before).Rebalance(before, factor)
	for i, ids := range after {
		checkDistinct(r, idle, ids, cmp.Or(factor, len(before[i])))
		for _, p := range idle {
			had, has := slices.Contains(before[i], p.Broker), slices.Contains(ids, p.Broker)
			if p.Away && had != has && (has || len(ids) >= len(before[i])) {
				r.Wrong("a replica comes to or leaves broker %d, which is away: %v", p.Broker, after)
			}
		}
	}
	brokers := withLoad(idle, after...)
	for _, ids := range after {
		checkBalanced(r, brokers, after, ids)
	}
	scenario.Same(r, "the topic after it is spread again", controller.NewPlacement(brokers, after).Rebalance(after, factor), after)
}

// checkBalanced reports it if one replica of a partition should be on another broker, or another replica be the first.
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
					r.Wrong("broker %d should be the first of %v, in %v", to.Broker, ids, topic)
				}
				continue
			}
			more := racks(slices.Replace(slices.Clone(ids), i, i+1, to.Broker)) - racks(ids)
			if !from.Away && (more > 0 || more == 0 && isUneven(replicas-itsReplicas, from.Replicas-to.Replicas)) {
				r.Wrong("broker %d should take the place of %d among %v, in %v", to.Broker, id, ids, topic)
			}
		}
	}
}
