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

func (b *Broker) setPartitioned(isPartitioned bool) {
	if b.partitioned == isPartitioned {
		return
	}
	b.partitioned, b.partitionCounted = isPartitioned, false
	for _, h := range b.cluster.hosts {
		b.cluster.setBlocked(isPartitioned, b.host.Node, h.machine.Node)
	}
	b.setPeersBlocked(isPartitioned)
}

func (b *Broker) setPeersBlocked(isPartitioned bool) {
	for _, other := range b.cluster.brokers {
		if other != b {
			b.cluster.setBlocked(isPartitioned, b.host.Node, other.host.Node)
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

func (c *Cluster) setClientsPartitioned(isPartitioned bool) {
	if c.clientsPartitioned == isPartitioned {
		return
	}
	c.clientsPartitioned, c.partitionCounted = isPartitioned, false
	for _, h := range c.hosts {
		c.setHostBlocked(isPartitioned, h)
	}
}

func (c *Cluster) setHostPartitioned(h *clientHost, isPartitioned bool) {
	if h.partitioned != isPartitioned {
		h.partitioned, h.partitionCounted = isPartitioned, false
		c.setHostBlocked(isPartitioned, h)
	}
}

func (c *Cluster) setHostBlocked(isPartitioned bool, h *clientHost) {
	for _, b := range c.brokers {
		c.setBlocked(isPartitioned, b.host.Node, h.machine.Node)
	}
}

// setBlocked blocks or unblocks both directions between two nodes.
func (c *Cluster) setBlocked(isPartitioned bool, a, b *kernel.Node) {
	change := c.world.Network.Unblock
	if isPartitioned {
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
