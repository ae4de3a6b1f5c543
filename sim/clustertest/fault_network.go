package clustertest

import (
	"cmp"

	"barnabas/sim/kernel"
)

const clientsPartitionedText = "clients partitioned from all brokers"

// CutOff partitions the broker from the other brokers and from all clients. Messages are silently
// blocked.
func (b *Broker) CutOff() {
	b.cluster.driver.do(func() {
		b.cluster.logFault(b.lane(), "CutOff")
		b.setPartitioned(true)
	})
}

// Reconnect ends CutOff.
func (b *Broker) Reconnect() {
	b.cluster.driver.do(func() {
		b.cluster.logHealed(b.lane(), "is reconnected")
		b.setPartitioned(false)
	})
}

func (b *Broker) setPartitioned(cut bool) {
	if b.partitioned == cut {
		return
	}
	b.partitioned, b.partitionCounted = cut, false
	for _, h := range b.cluster.hosts {
		b.cluster.setBlocked(cut, b.host.Node, h.machine.Node)
	}
	for _, other := range b.cluster.brokers {
		if other != b {
			b.cluster.setBlocked(cut, b.host.Node, other.host.Node)
		}
	}
}

// CutOffClients partitions all clients and instances from all brokers, which keep running. Messages
// are silently blocked, so group sessions eventually expire.
func (c *Cluster) CutOffClients() {
	c.driver.do(func() {
		c.logFault("", clientsPartitionedText)
		c.setClientsPartitioned(true)
	})
}

// ReconnectClients ends CutOffClients.
func (c *Cluster) ReconnectClients() {
	c.driver.do(func() {
		c.logHealed("", "clients are reconnected")
		c.setClientsPartitioned(false)
	})
}

func (c *Cluster) setClientsPartitioned(cut bool) {
	if c.clientsPartitioned == cut {
		return
	}
	c.clientsPartitioned, c.partitionCounted = cut, false
	for _, h := range c.hosts {
		c.setHostBlocked(cut, h)
	}
}

func (c *Cluster) setHostPartitioned(h *clientHost, cut bool) {
	if h.partitioned != cut {
		h.partitioned, h.partitionCounted = cut, false
		c.setHostBlocked(cut, h)
	}
}

func (c *Cluster) setHostBlocked(cut bool, h *clientHost) {
	for _, b := range c.brokers {
		c.setBlocked(cut, b.host.Node, h.machine.Node)
	}
}

// setBlocked blocks or unblocks both directions between two nodes.
func (c *Cluster) setBlocked(cut bool, a, b *kernel.Node) {
	change := c.world.Network.Unblock
	if cut {
		change = c.world.Network.Block
	}
	change(a, b)
	change(b, a)
}

// onMessageBlocked counts each network partition once, when it first blocks a message.
func (c *Cluster) onMessageBlocked(from, to *kernel.Node) {
	h := cmp.Or(c.hostsByNode[from.ID], c.hostsByNode[to.ID])
	if h != nil && h.partitioned && !h.partitionCounted {
		h.partitionCounted = true
		c.faultCounts["Instance.CutOff"]++
	}
	if h != nil && c.clientsPartitioned && !c.partitionCounted {
		c.partitionCounted = true
		c.faultCounts["CutOffClients"]++
	}
	for _, b := range c.brokers {
		if b.partitioned && !b.partitionCounted && (b.host.Node == from || b.host.Node == to) {
			b.partitionCounted = true
			c.faultCounts["CutOff"]++
		}
	}
}
