package controller

import (
	"slices"

	"barnabas/core/protocol"
)

// BrokerLoad describes a broker for replica placement.
type BrokerLoad struct {
	Broker int32
	Rack   string // the empty string counts as a rack too
	Away   bool   // inactive or full: it gets a replica only if no other broker can, and never leads
	// Replicas and Leads count its replicas and preferred leaderships across all topics.
	Replicas, Leads int
}

// Placement assigns replicas to the partitions of one topic. Its goals, in order of priority: each
// partition spans as many racks as possible, the topic is balanced across the brokers, and all
// topics together are balanced.
type Placement struct {
	brokers       []BrokerLoad
	load          []topicLoad    // this topic's load, by broker index
	failoverPairs map[[2]int]int // how often the second broker follows the first, and so leads if that one fails
	lastLeader    int            // index of the preferred leader of the last placed partition
	indexOf       map[int32]int  // broker ID → index
}

// topicLoad is one broker's share of a topic.
type topicLoad struct{ replicas, leaders int }

// NewPlacement returns a placement on these brokers for a topic whose existing partitions have the
// replicas in others. Placing partitions updates the brokers' counts.
func NewPlacement(brokers []BrokerLoad, others [][]int32) *Placement {
	p := &Placement{brokers: brokers, load: make([]topicLoad, len(brokers)), failoverPairs: make(map[[2]int]int), lastLeader: -1, indexOf: make(map[int32]int)}
	for i := range brokers {
		p.indexOf[brokers[i].Broker] = i
	}
	for _, replicas := range others {
		p.addLoad(replicas, 1, false)
	}
	return p
}

// addLoad adds a partition's replicas to their brokers' load (by 1) or subtracts them (by -1).
func (p *Placement) addLoad(replicas []int32, by int, everywhere bool) {
	for i, id := range replicas {
		at, ok := p.indexOf[id]
		if !ok {
			continue
		}
		leads := 0
		if i == 0 {
			leads = by
		}
		p.load[at].replicas, p.load[at].leaders = p.load[at].replicas+by, p.load[at].leaders+leads
		if everywhere {
			p.brokers[at].Replicas, p.brokers[at].Leads = p.brokers[at].Replicas+by, p.brokers[at].Leads+leads
		}
		if first, ok := p.indexOf[replicas[0]]; ok && i == 1 {
			p.failoverPairs[[2]int{first, at}] += by
		}
	}
}

// Assign returns the replicas of a new partition, or nil if there are too few brokers or none can
// lead.
func (p *Placement) Assign(factor int) []int32 {
	if factor < 1 || factor > len(p.brokers) {
		return nil
	}
	chosen := make([]int, 0, factor)
	for len(chosen) < factor {
		best, lowest := -1, placementCost{}
		for i := range p.brokers {
			if slices.Contains(chosen, i) || len(chosen) == 0 && p.brokers[i].Away {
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
	p.lastLeader = chosen[0]
	replicas := p.brokerIDs(chosen)
	p.addLoad(replicas, 1, true)
	return replicas
}

// Extend returns the brokers to add to a partition's replicas, so that it has up to factor of them.
// None of those is Away.
func (p *Placement) Extend(replicas []int32, factor int) (added []int32) {
	var chosen []int
	for _, id := range replicas {
		if at, ok := p.indexOf[id]; ok {
			chosen = append(chosen, at)
		}
	}
	for len(replicas)+len(added) < factor {
		best := p.cheapestAvailable(chosen)
		if best < 0 {
			break
		}
		chosen, added = append(chosen, best), append(added, p.brokers[best].Broker)
	}
	p.replace(replicas, slices.Concat(replicas, added))
	return added
}

// cheapestAvailable returns the index of the best broker that is neither chosen nor Away, or -1.
func (p *Placement) cheapestAvailable(chosen []int) int {
	best, lowest := -1, placementCost{}
	for i := range p.brokers {
		if slices.Contains(chosen, i) || p.brokers[i].Away {
			continue
		}
		if c := p.cost(i, chosen); best < 0 || c.less(lowest) {
			best, lowest = i, c
		}
	}
	return best
}

// placementCost is the cost of a choice, compared lexicographically.
type placementCost [6]int

func (c placementCost) less(other placementCost) bool { return slices.Compare(c[:], other[:]) < 0 }

// cost returns the cost of placing a partition's next replica on a broker, given those already
// chosen. Ties are broken round robin.
func (p *Placement) cost(at int, chosen []int) placementCost {
	broker, load := &p.brokers[at], &p.load[at]
	if len(chosen) == 0 {
		return placementCost{load.leaders, broker.Leads, load.replicas, p.distance(p.lastLeader, at)}
	}
	sameRack, unavailable := 0, 0
	for _, other := range chosen {
		if p.brokers[other].Rack == broker.Rack {
			sameRack++
		}
	}
	if broker.Away {
		unavailable = 1
	}
	return placementCost{sameRack, unavailable, load.replicas, broker.Replicas, p.failoverPairs[[2]int{chosen[0], at}], p.distance(chosen[len(chosen)-1], at)}
}

// distance returns the number of steps from one broker index to another, wrapping around.
func (p *Placement) distance(from, to int) int {
	return (to - from - 1 + len(p.brokers)) % len(p.brokers)
}

// placementBrokers returns the brokers that may get new replicas, with their load.
func (c *Controller) placementBrokers() []BrokerLoad {
	brokers := make([]BrokerLoad, 0, c.image.Brokers.Len())
	hasRoom := func(id int32) bool { return c.isActive(id) && !c.isImpaired(id) && !c.image.IsCordoned(id) }
	isAnyWithRoom := slices.ContainsFunc(c.image.Brokers.Keys(), hasRoom)
	for id, b := range c.image.Brokers.All {
		if c.image.IsCordoned(id) {
			continue
		}
		load := BrokerLoad{Broker: id, Rack: b.Rack.Value, Away: !c.isActive(id) || isAnyWithRoom && c.isImpaired(id)}
		if hosted := c.index.byBroker.At(id); hosted != nil {
			load.Replicas, load.Leads = hosted.len(), hosted.preferred
		}
		brokers = append(brokers, load)
	}
	return brokers
}

// placePartitions assigns replicas to new partitions of a topic. others holds the replicas of its
// existing partitions.
func (c *Controller) placePartitions(topic string, brokers []BrokerLoad, others [][]int32, partitions, factor int) ([][]int32, *apiError) {
	if cordoned := c.image.Brokers.Len() - len(brokers); factor > len(brokers) && cordoned > 0 {
		return nil, apiErrorf(protocol.ErrInvalidReplicationFactor,
			"invalid replication factor %d: %d brokers are available, and %d are cordoned", factor, len(brokers), cordoned)
	}
	if factor < 1 || factor > len(brokers) {
		return nil, apiErrorf(protocol.ErrInvalidReplicationFactor, "invalid replication factor %d: %d brokers are available", factor, len(brokers))
	}
	placement, all := NewPlacement(brokers, others), make([][]int32, partitions)
	for i := range all {
		if all[i] = placement.Assign(factor); all[i] == nil {
			return nil, apiErrorf(protocol.ErrInvalidReplicationFactor, "no broker can lead a partition: all are fenced or cordoned")
		}
	}
	if place := c.options.Variant.Place; place != nil {
		all = place(topic, brokers, others, all)
	}
	return all, nil
}
