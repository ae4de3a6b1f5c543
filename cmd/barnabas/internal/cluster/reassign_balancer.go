package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/controller"
)

// byteBalancer places replicas so that brokers hold similar numbers of bytes.
type byteBalancer struct {
	brokers map[int32]*sizedBroker // those that may hold replicas
}

type sizedBroker struct {
	controller.BrokerLoad
	bytes int64 // of all its replicas, as planned so far
	// room is what may still be copied to the broker. A replica that leaves adds nothing to it,
	// because all copies run at once, and old replicas are deleted last.
	room    int64
	movable []*sizedPartition
}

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
// the largest partitions, which are the hardest to fit.
func (b byteBalancer) balance(partitions []*sizedPartition) error {
	largestFirst := func(p, q *sizedPartition) int { return cmp.Compare(q.bytes, p.bytes) }
	for _, p := range slices.SortedStableFunc(slices.Values(partitions), largestFirst) {
		if err := b.place(p); err != nil {
			return err
		}
		for _, id := range p.after {
			b.brokers[id].movable = append(b.brokers[id].movable, p)
		}
	}
	for b.moveOne() { // each move lowers the sum of the squared sizes, so this ends
	}
	return nil
}

// place gives a partition its number of replicas, on brokers that may hold them.
func (b byteBalancer) place(p *sizedPartition) error {
	p.after = slices.DeleteFunc(slices.Clone(p.before), func(id int32) bool { return b.brokers[id] == nil })
	betterFirst := func(i, j int32) int {
		x, y := b.brokers[i], b.brokers[j]
		bySize := cmp.Compare(x.bytes, y.bytes)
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
		// A lack of space is no reason to put replicas into one rack.
		best := slices.IndexFunc(ids, func(id int32) bool {
			return b.brokers[id].accepts(p) && b.othersInRack(p, b.brokers[id]) == b.othersInRack(p, b.brokers[ids[0]])
		})
		if best < 0 {
			return fmt.Errorf("%s[%d] cannot have %s: no further broker in a suitable rack has room for %s",
				p.topic, p.index, cli.Pluralize(p.replicationFactor, "replica"), cli.FormatBytes(p.bytes))
		}
		p.after = append(p.after, ids[best])
		b.brokers[ids[best]].account(p, 1)
	}
	return nil
}

// othersInRack counts the partition's replicas on the other brokers of a broker's rack.
func (b byteBalancer) othersInRack(p *sizedPartition, x *sizedBroker) (count int) {
	for _, id := range p.after {
		if id != x.Broker && x.Rack != "" && b.brokers[id].Rack == x.Rack {
			count++
		}
	}
	return count
}

// moveOne moves a replica from the fullest possible broker to the emptiest possible one, and reports
// whether there was such a move.
func (b byteBalancer) moveOne() bool {
	var brokers []*sizedBroker
	var total int64
	for _, x := range b.brokers {
		if !x.Away {
			brokers, total = append(brokers, x), total+x.bytes
		}
	}
	slices.SortFunc(brokers, func(x, y *sizedBroker) int {
		return cmp.Or(cmp.Compare(x.bytes, y.bytes), cmp.Compare(x.Broker, y.Broker))
	})
	tolerance := total / int64(max(len(brokers), 1)) / 10
	for _, from := range slices.Backward(brokers) {
		for _, to := range brokers {
			if from.bytes-to.bytes <= tolerance {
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
// even all possible moves would gain at most minGain bytes, as beside one huge partition.
func (b byteBalancer) bestMove(from, to *sizedBroker, minGain int64) (best *sizedPartition) {
	var bestGain, totalGain int64
	for _, p := range from.movable {
		gain := min(p.bytes, from.bytes-to.bytes-p.bytes) // by how much the fuller of the two shrinks
		// A move that mostly swaps the two brokers' places is not worth its copy.
		if gain <= p.bytes/10 || !to.accepts(p) {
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
