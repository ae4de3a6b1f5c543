package machine

import (
	"slices"
	"time"

	"barnabas/sim/internal/excuse"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// networkPartition is one network partition. Its connections stay open but deliver nothing, and
// dials hang.
type networkPartition struct {
	blocked [][2]*kernel.Node // pairs of a sender and a receiver; nil once it is healed
	links   []excuse.Place    // the links that it cuts, in either direction
}

// Directions selects the messages that a network partition blocks.
type Directions uint64

// The directions, as seen from the partitioned broker.
const (
	BothWays = Directions(plan.BothWays)
	OnlyOut  = Directions(plan.OnlyOut)
	OnlyIn   = Directions(plan.OnlyIn)
)

// Partition separates the broker from the peers for the duration. There must be at least one.
func (b *Broker) Partition(peers []*kernel.Node, directions Directions, duration time.Duration) {
	c, p := b.cluster, new(networkPartition)
	for _, peer := range peers {
		p.links = append(p.links, c.linkBetween(b.Node, peer))
		if directions != OnlyIn {
			p.blocked = append(p.blocked, [2]*kernel.Node{b.Node, peer})
		}
		if directions != OnlyOut {
			p.blocked = append(p.blocked, [2]*kernel.Node{peer, b.Node})
		}
	}
	for _, pair := range p.blocked {
		c.Network.Block(pair[0], pair[1])
	}
	c.CountFault("N5")
	if directions != BothWays {
		c.CountFault("N6")
	}
	c.Disrupted(b, Partitioned, c.Now().Add(duration))
	p.links = slices.Compact(p.links) // all clients share one
	c.partitions = append(c.partitions, p)
	c.NetworkPartitions++
	c.RecordPartitions()
	c.After(duration, func() { c.heal(p) })
}

// heal unblocks the partition's links. Links that another partition also blocks stay blocked.
func (c *Cluster) heal(p *networkPartition) {
	if p.blocked == nil {
		return
	}
	for _, pair := range p.blocked {
		c.Network.Unblock(pair[0], pair[1])
	}
	p.blocked = nil
	c.NetworkPartitions--
}

// HealPartitions ends all network partitions.
func (c *Cluster) HealPartitions() {
	for _, p := range c.partitions {
		c.heal(p)
	}
}
