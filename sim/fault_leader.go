package sim

import (
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// transferLeadership moves the leadership of a random partition, internal topics included, to
// another replica. Usually no failure calls for it.
func (c *cluster) transferLeadership(f *plan.Fault) {
	var all []*metadata.Partition
	for p := range c.Partitions {
		if len(p.Replicas) > 1 && !p.IsMoving() {
			all = append(all, p)
		}
	}
	if len(all) == 0 {
		return
	}
	p := all[c.sim.faultRandom(uint64(len(all)), f, 0)]
	s, name := c.sim, ledger.Partition{Topic: p.Topic, Index: p.ID}
	if s.reorderedReplicas == nil {
		s.reorderedReplicas = make(map[ledger.Partition][][]int32)
	}
	s.reorderedReplicas[name] = append(s.reorderedReplicas[name], p.Replicas)
	c.admin().TransferLeadership(name, p.Replicas)
}

// deposeLeader partitions a leader from the other brokers while it keeps appending, so that a new
// leader is elected. Optionally the new leader crashes soon after its election, leaving a divergent
// history. Or the old leader crashes soon after it truncates its divergent tail, which recovery
// must handle (rule J10).
func (c *cluster) deposeLeader(f *plan.Fault) {
	s := c.sim
	p := c.PartitionByName(ledger.Partition{Topic: s.Plan.Topics[0]})
	if p == nil || p.Leader == metadata.NoLeader {
		return
	}
	b := s.broker(p.Leader)
	s.probe("leader-deposed")
	s.partition(b, &plan.Fault{ID: f.ID, At: f.At, Kind: plan.Split, Broker: b.ID, How: plan.FromBrokers, For: f.For})
	switch {
	case f.Number == 0:
	case f.Number%2 == 0:
		c.crashNextLeader = f
	default:
		b.crashAfterTruncation = f
	}
}

// onBecameLeader crashes a new partition leader if deposeLeader has asked for that.
func (c *cluster) onBecameLeader(b *broker) {
	s, f, incarnation := c.sim, c.crashNextLeader, b.node.Incarnation()
	if f == nil {
		return
	}
	c.crashNextLeader = nil
	s.kernel.At(s.kernel.Now().Add(time.Duration(f.Number)*time.Microsecond), func() {
		if b.node.Incarnation() == incarnation && b.node.Alive() && !s.Healed {
			s.crash(b, f.Flag, f.Down)
		}
	})
}
