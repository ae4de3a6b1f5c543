package controller

import "slices"

// Spread says which replicas partitions of a topic should have, given those that they have: as many as factor says for each, or as many as
// before if that is 0. They go away from brokers that are no places, and else only where the topic, or all topics, are spread more evenly by
// it, or a partition over more racks. What is on a broker that is away stays there, and nothing new comes to it. It returns nil for a
// partition that would need more brokers than there are.
//
// The placement has to know these partitions already.
func (p *Placement) Spread(now [][]int32, factor int) [][]int32 {
	all := make([][]int32, len(now))
	for i := range now {
		count := factor
		if count == 0 {
			count = len(now[i])
		}
		if all[i] = p.fit(now[i], count); all[i] != nil {
			p.replace(now[i], all[i])
		}
	}
	for changed := true; changed; {
		changed = false
		for i := range all {
			if better := p.level(all[i]); better != nil {
				p.replace(all[i], better)
				all[i], changed = better, true
			}
		}
	}
	for p.levelLeads(all) {
	}
	return all
}

// replace counts other replicas of a partition than before.
func (p *Placement) replace(before, after []int32) {
	p.count(before, -1, true)
	p.count(after, 1, true)
}

// fit returns so many replicas, with as many of those that there are as possible.
func (p *Placement) fit(now []int32, count int) []int32 {
	var chosen []int
	for _, id := range now {
		if at, ok := p.at[id]; ok {
			chosen = append(chosen, at)
		}
	}
	for len(chosen) > count {
		worst, most := 0, cost{}
		for i := len(chosen) - 1; i >= 0; i-- { // the last one goes, where all else is equal
			others := slices.Delete(slices.Clone(chosen), i, i+1)
			if c := p.cost(chosen[i], others); i == len(chosen)-1 || most.lessLoad(c) {
				worst, most = i, c
			}
		}
		chosen = slices.Delete(chosen, worst, worst+1)
	}
	for len(chosen) < count {
		best, least := -1, cost{}
		for i := range p.places {
			if slices.Contains(chosen, i) || p.places[i].Away {
				continue
			}
			if c := p.cost(i, chosen); best < 0 || c.less(least) {
				best, least = i, c
			}
		}
		if best < 0 {
			return nil
		}
		chosen = append(chosen, best)
	}
	return p.brokers(chosen)
}

// lessLoad compares racks, who is away, and what brokers have, and leaves out what only breaks a tie.
func (c cost) lessLoad(other cost) bool { return slices.Compare(c[:4], other[:4]) < 0 }

func (p *Placement) brokers(places []int) []int32 {
	ids := make([]int32, len(places))
	for i, at := range places {
		ids[i] = p.places[at].Broker
	}
	return ids
}

// level returns a better choice for one partition, which differs in one replica, or nil.
func (p *Placement) level(now []int32) []int32 {
	chosen := make([]int, len(now))
	for i, id := range now {
		chosen[i] = p.at[id]
	}
	for i, from := range slices.Backward(chosen) { // so that the leader stays if it can
		if to := p.better(chosen, from); to >= 0 {
			better := slices.Clone(now)
			better[i] = p.places[to].Broker
			return better
		}
	}
	return nil
}

// handOver is a partition whose first replica could be another one.
type handOver struct{ partition, from int }

// levelLeads has one place lead one partition less and another one more, and says whether it could. Others may have to pass partitions on
// between these two, and lead as many as before.
func (p *Placement) levelLeads(all [][]int32) bool {
	for from := range p.places {
		by := make(map[int]handOver) // how each place is reached
		for queue := []int{from}; len(queue) > 0; queue = queue[1:] {
			for i, replicas := range all {
				if len(replicas) == 0 || p.at[replicas[0]] != queue[0] {
					continue
				}
				for _, id := range replicas[1:] {
					to := p.at[id]
					if _, reached := by[to]; reached || to == from || p.places[to].Away {
						continue
					}
					by[to] = handOver{i, queue[0]}
					queue = append(queue, to)
					if p.places[from].Away || isUneven(p.had[from].leads-p.had[to].leads, p.places[from].Leads-p.places[to].Leads) {
						p.passOn(all, by, from, to)
						return true
					}
				}
			}
		}
	}
	return false
}

// passOn has each place on the way from one to another lead a partition of the one before it.
func (p *Placement) passOn(all [][]int32, by map[int]handOver, from, to int) {
	for to != from {
		h := by[to]
		replicas := slices.Clone(all[h.partition])
		i := slices.Index(replicas, p.places[to].Broker)
		replicas[0], replicas[i] = replicas[i], replicas[0]
		p.replace(all[h.partition], replicas)
		all[h.partition], to = replicas, h.from
	}
}

// better returns the place that should have a partition's replica instead of one that has it, or -1.
func (p *Placement) better(chosen []int, from int) int {
	best, most := -1, 0
	for to := range p.places {
		if p.places[from].Away || p.places[to].Away || slices.Contains(chosen, to) {
			continue
		}
		more := 0 // racks
		if p.places[to].Rack != p.places[from].Rack {
			more = p.racks(chosen, from, to) - p.racks(chosen, from, from)
		}
		if more < 0 || more == 0 && !isUneven(p.had[from].replicas-p.had[to].replicas, p.places[from].Replicas-p.places[to].Replicas) {
			continue
		}
		if best < 0 || more > most || more == most && (p.had[to].replicas < p.had[best].replicas ||
			p.had[to].replicas == p.had[best].replicas && p.places[to].Replicas < p.places[best].Replicas) {
			best, most = to, more
		}
	}
	return best
}

// isUneven says whether something should change places between two brokers, of which one has so much more of a topic, and of all. It gets
// more even each time, so there is an end.
func isUneven(ofTopic, ofAll int) bool { return ofTopic > 1 || ofTopic == 1 && ofAll > 1 }

// racks returns in how many racks the places are, if one of them were another.
func (p *Placement) racks(places []int, from, to int) int {
	seen := make(map[string]bool, len(places))
	for _, at := range places {
		if at == from {
			at = to
		}
		seen[p.places[at].Rack] = true
	}
	return len(seen)
}
