package machine

import (
	"slices"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// networkPartition is a fault that keeps some nodes from reaching each other.
type networkPartition struct {
	undo  func()         // nil once it is healed
	links []excuse.Place // the links that it cuts, in either direction
}

// Directions selects the messages that a network partition blocks.
type Directions uint64

// The directions, as seen from the partitioned broker.
const (
	BothWays = Directions(plan.BothWays)
	OnlyOut  = Directions(plan.OnlyOut)
	OnlyIn   = Directions(plan.OnlyIn)
)

// Partition separates the broker from the peers for the duration. There must be at least one. Their
// connections stay open but deliver nothing, and dials hang.
func (b *Broker) Partition(peers []*kernel.Node, directions Directions, duration time.Duration) {
	c, p := b.cluster, new(networkPartition)
	var blocked [][2]*kernel.Node // pairs of a sender and a receiver
	for _, peer := range peers {
		p.links = append(p.links, c.linkBetween(b.Node, peer))
		if directions != OnlyIn {
			blocked = append(blocked, [2]*kernel.Node{b.Node, peer})
		}
		if directions != OnlyOut {
			blocked = append(blocked, [2]*kernel.Node{peer, b.Node})
		}
	}
	for _, pair := range blocked {
		c.Network.Block(pair[0], pair[1])
	}
	p.undo = func() {
		for _, pair := range blocked {
			c.Network.Unblock(pair[0], pair[1])
		}
	}
	c.CountFault("N5")
	if directions != BothWays {
		c.CountFault("N6")
	}
	c.beginPartition(p, b, duration)
}

// RedirectName makes the other nodes reach instead when they dial the broker, for the duration. The
// checks treat that as a partition of those links.
func (b *Broker) RedirectName(instead *Broker, duration time.Duration) {
	c, p, node := b.cluster, new(networkPartition), b.Node
	var dialers []*kernel.Node
	for _, other := range c.Brokers {
		if other != b {
			dialers, p.links = append(dialers, other.Node), append(p.links, c.linkBetween(node, other.Node))
			c.Network.Redirect(other.Node, node, instead.Node)
		}
	}
	p.undo = func() {
		for _, dialer := range dialers {
			c.Network.Redirect(dialer, node, node)
		}
	}
	c.CountFault("StaleName")
	c.beginPartition(p, b, duration)
}

// beginPartition records a partition of the broker, and heals it after the duration.
func (c *Cluster) beginPartition(p *networkPartition, b *Broker, duration time.Duration) {
	c.Disrupted(b, Partitioned, c.Now().Add(duration))
	p.links = slices.Compact(p.links) // all clients share one
	c.partitions = append(c.partitions, p)
	c.NetworkPartitions++
	c.RecordPartitions()
	c.After(duration, func() { c.heal(p) })
}

// heal unblocks the partition's links. Links that another partition also blocks stay blocked.
func (c *Cluster) heal(p *networkPartition) {
	if p.undo == nil {
		return
	}
	p.undo()
	p.undo = nil
	c.NetworkPartitions--
}

// HealPartitions ends all network partitions.
func (c *Cluster) HealPartitions() {
	for _, p := range c.partitions {
		c.heal(p)
	}
}
