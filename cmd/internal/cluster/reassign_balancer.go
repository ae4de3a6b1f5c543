package cluster

import (
	"cmp"
	"maps"
	"slices"

	"barnabas/core/controller"
)

// byteBalancer places replicas so that the brokers' disks are similarly full.
type byteBalancer struct {
	brokers map[int32]*sizedBroker // those that may hold replicas
}

type sizedBroker struct {
	controller.BrokerLoad
	bytes      int64 // of all its replicas, as planned so far
	otherBytes int64 // used on its disk by anything else
	totalBytes int64 // the size of its disk
	// room is what may still be copied to the broker. A replica that leaves adds nothing to it,
	// because all copies run at once, and old replicas are deleted last.
	room    int64
	movable []*sizedPartition
}

// share returns bytes as a fraction of the broker's disk.
func (x *sizedBroker) share(bytes int64) float64 { return float64(bytes) / float64(x.totalBytes) }

func (x *sizedBroker) fullness() float64 { return x.share(x.otherBytes + x.bytes) }

type sizedPartition struct {
	topicPartition
	bytes             int64 // of one replica
	replicationFactor int
	before, after     []int32
}

// bytesToCopy returns the space that a replica on the broker needs.
func (p *sizedPartition) bytesToCopy(to *sizedBroker) int64 {
	if slices.Contains(p.before, to.Broker) {
		return 0
	}
	return p.bytes
}

func (x *sizedBroker) accepts(p *sizedPartition) bool {
	return !x.Away && !slices.Contains(p.after, x.Broker) && p.bytesToCopy(x) <= x.room
}

// account records that the broker gains a replica, or loses one if sign is -1.
func (x *sizedBroker) account(p *sizedPartition, sign int64) {
	x.bytes += sign * p.bytes
	x.room -= sign * p.bytesToCopy(x)
	x.Replicas += int(sign)
}

// balance sets the new replicas of the partitions. The required changes come first, and among them
// the largest partitions, which are the hardest to fit. There must be enough brokers for each partition.
func (b byteBalancer) balance(partitions []*sizedPartition) {
	largestFirst := func(p, q *sizedPartition) int { return cmp.Compare(q.bytes, p.bytes) }
	for _, p := range slices.SortedStableFunc(slices.Values(partitions), largestFirst) {
		b.place(p)
		for _, id := range p.after {
			b.brokers[id].movable = append(b.brokers[id].movable, p)
		}
	}
	for b.moveOne() { // each move leaves both disks emptier than the fuller one was, so this ends
	}
}

// place gives a partition its number of replicas, on brokers that may hold them.
func (b byteBalancer) place(p *sizedPartition) {
	p.after = slices.DeleteFunc(slices.Clone(p.before), func(id int32) bool { return b.brokers[id] == nil })
	betterFirst := func(i, j int32) int {
		x, y := b.brokers[i], b.brokers[j]
		bySize := cmp.Compare(x.fullness()+x.share(p.bytes), y.fullness()+y.share(p.bytes))
		if p.bytes == 0 {
			bySize = 0 // otherwise one broker would get all empty partitions
		}
		return cmp.Or(b.othersInRack(p, x)-b.othersInRack(p, y), bySize, x.Replicas-y.Replicas, cmp.Compare(i, j))
	}
	for len(p.after) > p.replicationFactor {
		id := slices.MaxFunc(p.after, betterFirst)
		if away := slices.IndexFunc(p.after, func(id int32) bool { return b.brokers[id].Away }); away >= 0 {
			id = p.after[away]
		}
		p.after = without(p.after, []int32{id})
		b.brokers[id].account(p, -1)
	}
	for len(p.after) < p.replicationFactor {
		ids := slices.DeleteFunc(slices.Collect(maps.Keys(b.brokers)), func(id int32) bool {
			return b.brokers[id].Away || slices.Contains(p.after, id)
		})
		slices.SortFunc(ids, betterFirst)
		// A lack of space is no reason to put replicas into one rack. If no suitable broker has
		// room, the best one gets the replica, and validation rejects the plan.
		best := slices.IndexFunc(ids, func(id int32) bool {
			return b.brokers[id].accepts(p) && b.othersInRack(p, b.brokers[id]) == b.othersInRack(p, b.brokers[ids[0]])
		})
		best = max(best, 0)
		p.after = append(p.after, ids[best])
		b.brokers[ids[best]].account(p, 1)
	}
}

// othersInRack counts the partition's replicas on the other brokers of a broker's rack.
func (b byteBalancer) othersInRack(p *sizedPartition, x *sizedBroker) (count int) {
	for _, id := range p.after {
		if id != x.Broker && b.brokers[id].Rack == x.Rack {
			count++
		}
	}
	return count
}

// moveOne moves a replica from the fullest possible broker to the emptiest possible one, and reports
// whether there was such a move.
func (b byteBalancer) moveOne() bool {
	var brokers []*sizedBroker
	var bytes, totalBytes int64
	for _, x := range b.brokers {
		if !x.Away {
			brokers, bytes, totalBytes = append(brokers, x), bytes+x.bytes, totalBytes+x.totalBytes
		}
	}
	slices.SortFunc(brokers, func(x, y *sizedBroker) int {
		return cmp.Or(cmp.Compare(x.fullness(), y.fullness()), cmp.Compare(x.Broker, y.Broker))
	})
	tolerance := float64(bytes) / float64(max(totalBytes, 1)) / 10
	for _, from := range slices.Backward(brokers) {
		for _, to := range brokers {
			if from.fullness()-to.fullness() <= tolerance {
				break
			}
			if p := b.bestMove(from, to, tolerance/10); p != nil {
				p.after[slices.Index(p.after, from.Broker)] = to.Broker
				from.account(p, -1)
				to.account(p, 1)
				from.movable = slices.DeleteFunc(from.movable, func(q *sizedPartition) bool { return q == p })
				to.movable = append(to.movable, p)
				return true
			}
		}
	}
	return false
}

// bestMove returns the partition whose move brings two brokers closest together. It returns nil if
// even all possible moves would gain at most minGain in fullness, as beside one huge partition.
func (b byteBalancer) bestMove(from, to *sizedBroker, minGain float64) (best *sizedPartition) {
	var bestGain, totalGain float64
	for _, p := range from.movable {
		// The gain is by how much the fuller of the two disks empties.
		gain := min(from.share(p.bytes), from.fullness()-to.fullness()-to.share(p.bytes))
		// A move that mostly swaps the two brokers' places is not worth its copy.
		if gain <= from.share(p.bytes)/10 || !to.accepts(p) {
			continue
		}
		if from.Rack != to.Rack && b.othersInRack(p, to) > b.othersInRack(p, from) {
			continue
		}
		totalGain += gain
		if gain > bestGain {
			best, bestGain = p, gain
		}
	}
	if totalGain <= minGain {
		return nil
	}
	return best
}
