package controller

import "slices"

// Rebalance says which replicas partitions of a topic should have, given those that they have: as many as factor says for each, or as many as
// before if that is 0. They go away from brokers that are no places, and else only where the topic, or all topics, are spread more evenly by
// it, or a partition over more racks. What is on a broker that is away stays there, and nothing new comes to it. It returns nil for a
// partition that would need more brokers than there are.
//
// The placement has to know these partitions already.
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

// replace counts other replicas of a partition than before.
func (p *Placement) replace(before, after []int32) {
	p.addLoad(before, -1, true)
	p.addLoad(after, 1, true)
}

// resize returns so many replicas, with as many of those that there are as possible.
func (p *Placement) resize(now []int32, count int) []int32 {
	var chosen []int
	for _, id := range now {
		if at, ok := p.indexOf[id]; ok {
			chosen = append(chosen, at)
		}
	}
	for len(chosen) > count {
		worst, highest := 0, placementCost{}
		for i := len(chosen) - 1; i >= 0; i-- { // the last one goes, where all else is equal
			others := slices.Delete(slices.Clone(chosen), i, i+1)
			if c := p.cost(chosen[i], others); i == len(chosen)-1 || highest.lessLoad(c) {
				worst, highest = i, c
			}
		}
		chosen = slices.Delete(chosen, worst, worst+1)
	}
	for len(chosen) < count {
		best, lowest := -1, placementCost{}
		for i := range p.brokers {
			if slices.Contains(chosen, i) || p.brokers[i].Away {
				continue
			}
			if c := p.cost(i, chosen); best < 0 || c.less(lowest) {
				best, lowest = i, c
			}
		}
		if best < 0 {
			return nil
		}
		chosen = append(chosen, best)
	}
	return p.brokerIDs(chosen)
}

// lessLoad compares racks, who is away, and what brokers have, and leaves out what only breaks a tie.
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

// improveReplicas returns a better choice for one partition, which differs in one replica, or nil.
func (p *Placement) improveReplicas(now []int32) []int32 {
	chosen := make([]int, len(now))
	for i, id := range now {
		chosen[i] = p.indexOf[id]
	}
	for i, from := range slices.Backward(chosen) { // so that the leader stays if it can
		if to := p.betterBroker(chosen, from); to >= 0 {
			better := slices.Clone(now)
			better[i] = p.brokers[to].Broker
			return better
		}
	}
	return nil
}

// leaderTransfer is a partition whose first replica could be another one.
type leaderTransfer struct{ partition, from int }

// balanceLeaders has one place lead one partition less and another one more, and says whether it could. Others may have to pass partitions on
// between these two, and lead as many as before.
func (p *Placement) balanceLeaders(all [][]int32) bool {
	for from := range p.brokers {
		by := make(map[int]leaderTransfer) // how each place is reached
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

// shiftLeaders has each place on the way from one to another lead a partition of the one before it.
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

// betterBroker returns the place that should have a partition's replica instead of one that has it, or -1.
func (p *Placement) betterBroker(chosen []int, from int) int {
	best, bestGain := -1, 0
	for to := range p.brokers {
		if p.brokers[from].Away || p.brokers[to].Away || slices.Contains(chosen, to) {
			continue
		}
		gain := 0 // racks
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

// isUneven says whether something should change places between two brokers, of which one has so much more of a topic, and of all. It gets
// more even each time, so there is an end.
func isUneven(ofTopic, ofAll int) bool { return ofTopic > 1 || ofTopic == 1 && ofAll > 1 }

// countRacks returns in how many racks the places are, if one of them were another.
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
