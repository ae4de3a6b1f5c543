package sim

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/rng"
	"barnabas/sim/ledger"
)

// offsetsTopic is where brokers keep consumer groups.
var offsetsTopic = protocol.ConsumerOffsets.String()

// coordinates names the reign of the broker at the address over the consumer group, and says whether there is one.
func (w *world) coordinates(group, address string) (reign int32, ok bool) {
	image := w.image()
	if image == nil {
		return int32(w.brokers[0].starts), w.brokers[0].up
	}
	t := image.Topics.At(offsetsTopic)
	if t == nil {
		return 0, false
	}
	p := t.Partitions.At(shardOf(group, t.Partitions.Len()))
	if w.leading(p) == nil || w.formerOf(p.Leader) != nil {
		return 0, false
	}
	return p.LeaderEpoch, w.addressOf(w.broker(p.Leader)) == address
}

// shardOf returns the partition of the topic of consumer groups that holds the group: by Java's hash of its name, which is plain ASCII here.
func shardOf(group string, partitions int) int32 {
	hash := int32(0)
	for _, c := range []byte(group) {
		hash = 31*hash + int32(c)
	}
	return int32(max(int64(hash), -int64(hash)) % int64(partitions))
}

// startOperator has somebody look after consumer groups, in half of the worlds that have any.
func (w *world) startOperator() {
	if len(w.plan.Groups()) == 0 || w.kernel.Random.OneIn(2, rng.StreamGroupOperator) {
		return
	}
	operated := client.OperatorPlan{Topic: w.plan.Topics[0], StopAt: task.Instant(0).Add(w.plan.Virtual)}
	for _, name := range w.plan.Groups() {
		if parts := w.lastingOffsets(name); parts != nil {
			operated.Watched = append(operated.Watched, client.Watched{Group: name, Parts: parts})
		}
	}
	w.startClient(w.clientOptions(operatorID, 13)).StartOperator(operated)
}

// lastingOffsets returns the partitions that a group reads, unless its offsets may go.
func (w *world) lastingOffsets(group string) (parts []ledger.Partition) {
	for _, m := range w.members() {
		if m.Group() == group {
			if !m.KeepsOffsets() {
				return nil
			}
			parts = m.Reads()
		}
	}
	return parts
}

// membersOf returns all members of consumer groups.
func (w *world) members() (all []*client.Member) {
	for _, c := range w.clients {
		all = append(all, c.Members...)
	}
	return all
}

// unsettledGroups says which group is not stable yet, or not at the end of its logs, or nothing.
func (w *world) unsettledGroups() string {
	members := w.members()
	for _, name := range w.plan.Groups() {
		generations := make(map[int32]bool)
		owned := make(map[ledger.Partition]bool)
		var reads []ledger.Partition
		for _, m := range members {
			if m.Group() != name {
				continue
			}
			if why := m.Pending(); why != "" {
				return why
			}
			reads = m.Reads()
			generations[m.Generation()] = true
			for _, p := range m.Owns() {
				owned[p] = true
			}
		}
		if len(generations) > 1 {
			return fmt.Sprintf("the members of group %s are in %d generations", name, len(generations))
		}
		if !w.isThere(reads[0].Topic) {
			continue // nobody produces to it, so nobody has made it
		}
		for _, p := range reads {
			if !owned[p] {
				return fmt.Sprintf("%s belongs to no member of group %s", p, name)
			}
		}
	}
	return ""
}

// isThere says whether the topic exists, as far as a broker that is up knows.
func (w *world) isThere(topic string) bool {
	for _, b := range w.brokers {
		if b.up && b.process.Image().Topics.At(topic) != nil {
			return true
		}
	}
	return false
}
