package clustertest

import "barnabas/sim/kernel"

// CutOff partitions the broker from the other brokers and from all clients. Messages are silently
// blocked.
func (b *Broker) CutOff() {
	b.cluster.driver.do(func() {
		b.logf(faultPrefix + "CutOff")
		b.setPartitioned(true)
	})
}

// Reconnect ends CutOff.
func (b *Broker) Reconnect() {
	b.cluster.driver.do(func() {
		b.logf("is reconnected")
		b.setPartitioned(false)
	})
}

func (b *Broker) setPartitioned(cut bool) {
	if b.partitioned == cut {
		return
	}
	b.partitioned, b.partitionCounted = cut, false
	b.cluster.setBlocked(cut, b.host.Node, b.cluster.driver.clientNode)
	for _, other := range b.cluster.brokers {
		if other != b {
			b.cluster.setBlocked(cut, b.host.Node, other.host.Node)
		}
	}
}

// CutOffClients partitions the test's clients from all brokers, which keep running. Messages are
// silently blocked, so group sessions eventually expire.
func (c *Cluster) CutOffClients() {
	c.driver.do(func() {
		c.logf(faultPrefix + "clients partitioned from all brokers")
		c.setClientsPartitioned(true)
	})
}

// ReconnectClients ends CutOffClients.
func (c *Cluster) ReconnectClients() {
	c.driver.do(func() {
		c.logf("clients are reconnected")
		c.setClientsPartitioned(false)
	})
}

func (c *Cluster) setClientsPartitioned(cut bool) {
	if c.clientsPartitioned == cut {
		return
	}
	c.clientsPartitioned, c.partitionCounted = cut, false
	for _, b := range c.brokers {
		c.setBlocked(cut, b.host.Node, c.driver.clientNode)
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
	if own := c.driver.clientNode; c.clientsPartitioned && !c.partitionCounted && (own == from || own == to) {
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
