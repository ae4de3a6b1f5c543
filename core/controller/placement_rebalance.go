package controller

import "slices"

// Rebalance returns a balanced assignment for a topic's partitions, given the current one. Each
// partition gets factor replicas, or keeps its count if factor is 0. Replicas move off brokers that
// are not in the placement. Otherwise they move only to improve the balance of the topic or the
// cluster, or a partition's rack diversity. A broker that is Away keeps its replicas and gets no
// new ones. The result is nil for a partition that needs more brokers than there are.
//
// The placement must have been created with these partitions.
func (p *Placement) Rebalance(now [][]int32, factor int) [][]int32 {
	all := make([][]int32, len(now))
	for i := range now {
		count := factor
		if count == 0 {
			count = len(now[i])
		}
		if all[i] = p.resize(now[i], count); all[i] != nil {
			p.replace(now[i], all[i])
		}
	}
	for changed := true; changed; {
		changed = false
		for i := range all {
			if better := p.improveReplicas(all[i]); better != nil {
				p.replace(all[i], better)
				all[i], changed = better, true
			}
		}
	}
	for p.balanceLeaders(all) {
	}
	return all
}

// replace updates the load for a partition whose replicas change.
func (p *Placement) replace(before, after []int32) {
	p.addLoad(before, -1, true)
	p.addLoad(after, 1, true)
}

// resize returns count replicas, keeping as many of the current ones as possible.
func (p *Placement) resize(now []int32, count int) []int32 {
	var chosen []int
	for _, id := range now {
		if at, ok := p.indexOf[id]; ok {
			chosen = append(chosen, at)
		}
	}
	for len(chosen) > count {
		worst, highest := 0, placementCost{}
		for i := len(chosen) - 1; i >= 0; i-- { // on a tie, drop the last replica
			others := slices.Delete(slices.Clone(chosen), i, i+1)
			if c := p.cost(chosen[i], others); i == len(chosen)-1 || highest.lessLoad(c) {
				worst, highest = i, c
			}
		}
		chosen = slices.Delete(chosen, worst, worst+1)
	}
	for len(chosen) < count {
		best := p.cheapestAvailable(chosen)
		if best < 0 {
			return nil
		}
		chosen = append(chosen, best)
	}
	return p.brokerIDs(chosen)
}

// lessLoad compares costs by rack, availability and load, ignoring the tie breakers.
func (c placementCost) lessLoad(other placementCost) bool {
	return slices.Compare(c[:4], other[:4]) < 0
}

func (p *Placement) brokerIDs(brokers []int) []int32 {
	ids := make([]int32, len(brokers))
	for i, at := range brokers {
		ids[i] = p.brokers[at].Broker
	}
	return ids
}

// improveReplicas returns a better assignment for one partition that differs in one replica, or
// nil.
func (p *Placement) improveReplicas(now []int32) []int32 {
	chosen := make([]int, len(now))
	for i, id := range now {
		chosen[i] = p.indexOf[id]
	}
	for i, from := range slices.Backward(chosen) { // backward, so that the leader stays if possible
		if to := p.betterBroker(chosen, from); to >= 0 {
			better := slices.Clone(now)
			better[i] = p.brokers[to].Broker
			return better
		}
	}
	return nil
}

// leaderTransfer is a possible change of a partition's preferred leader.
type leaderTransfer struct{ partition, from int }

// balanceLeaders moves one preferred leadership from a more loaded broker to a less loaded one, and
// reports whether it could. The move may pass through other brokers, whose counts stay the same.
func (p *Placement) balanceLeaders(all [][]int32) bool {
	for from := range p.brokers {
		by := make(map[int]leaderTransfer) // the transfer that reaches each broker
		for queue := []int{from}; len(queue) > 0; queue = queue[1:] {
			for i, replicas := range all {
				if len(replicas) == 0 || p.indexOf[replicas[0]] != queue[0] {
					continue
				}
				for _, id := range replicas[1:] {
					to := p.indexOf[id]
					if _, reached := by[to]; reached || to == from || p.brokers[to].Away {
						continue
					}
					by[to] = leaderTransfer{i, queue[0]}
					queue = append(queue, to)
					if p.brokers[from].Away || isUneven(p.load[from].leaders-p.load[to].leaders, p.brokers[from].Leads-p.brokers[to].Leads) {
						p.shiftLeaders(all, by, from, to)
						return true
					}
				}
			}
		}
	}
	return false
}

// shiftLeaders applies the leader transfers along the path between two brokers.
func (p *Placement) shiftLeaders(all [][]int32, by map[int]leaderTransfer, from, to int) {
	for to != from {
		h := by[to]
		replicas := slices.Clone(all[h.partition])
		i := slices.Index(replicas, p.brokers[to].Broker)
		replicas[0], replicas[i] = replicas[i], replicas[0]
		p.replace(all[h.partition], replicas)
		all[h.partition], to = replicas, h.from
	}
}

// betterBroker returns the index of a broker that should take over a partition's replica, or -1.
func (p *Placement) betterBroker(chosen []int, from int) int {
	best, bestGain := -1, 0
	for to := range p.brokers {
		if p.brokers[from].Away || p.brokers[to].Away || slices.Contains(chosen, to) {
			continue
		}
		gain := 0 // in distinct racks
		if p.brokers[to].Rack != p.brokers[from].Rack {
			gain = p.countRacks(chosen, from, to) - p.countRacks(chosen, from, from)
		}
		if gain < 0 || gain == 0 && !isUneven(p.load[from].replicas-p.load[to].replicas, p.brokers[from].Replicas-p.brokers[to].Replicas) {
			continue
		}
		if best < 0 || gain > bestGain || gain == bestGain && (p.load[to].replicas < p.load[best].replicas ||
			p.load[to].replicas == p.load[best].replicas && p.brokers[to].Replicas < p.brokers[best].Replicas) {
			best, bestGain = to, gain
		}
	}
	return best
}

// isUneven reports whether to move load between two brokers, given the differences in their load
// for the topic and for all topics. Every such move improves the balance, so rebalancing
// terminates.
func isUneven(ofTopic, ofAll int) bool { return ofTopic > 1 || ofTopic == 1 && ofAll > 1 }

// countRacks returns the number of racks that the brokers span if from is replaced by to.
func (p *Placement) countRacks(brokers []int, from, to int) int {
	seen := make(map[string]bool, len(brokers))
	for _, at := range brokers {
		if at == from {
			at = to
		}
		seen[p.brokers[at].Rack] = true
	}
	return len(seen)
}
