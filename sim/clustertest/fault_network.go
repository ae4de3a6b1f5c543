package clustertest

import "barnabas/sim/kernel"

// CutOff keeps the broker from the other brokers and from all clients: nothing arrives, and nobody is told.
func (b *Broker) CutOff() {
	b.cluster.driver.do(func() {
		b.log("meets CutOff")
		b.split(true)
	})
}

// Reconnect ends CutOff.
func (b *Broker) Reconnect() {
	b.cluster.driver.do(func() {
		b.log("is connected again")
		b.split(false)
	})
}

func (b *Broker) split(cut bool) {
	if b.cut == cut {
		return
	}
	b.cut, b.noticed = cut, false
	b.cluster.block(cut, b.host.Node, b.cluster.driver.own)
	for _, other := range b.cluster.brokers {
		if other != b {
			b.cluster.block(cut, b.host.Node, other.host.Node)
		}
	}
}

// CutOffClients keeps the test's own code from all brokers, which go on: nothing arrives, and nobody is told. After a while its consumer
// groups take it for dead.
func (c *Cluster) CutOffClients() {
	c.driver.do(func() {
		c.log("the clients are cut off")
		c.splitClients(true)
	})
}

// ReconnectClients ends CutOffClients.
func (c *Cluster) ReconnectClients() {
	c.driver.do(func() {
		c.log("the clients are connected again")
		c.splitClients(false)
	})
}

func (c *Cluster) splitClients(cut bool) {
	if c.cut == cut {
		return
	}
	c.cut, c.noticed = cut, false
	for _, b := range c.brokers {
		c.block(cut, b.host.Node, c.driver.own)
	}
}

// block keeps two nodes apart, or no longer.
func (c *Cluster) block(cut bool, a, b *kernel.Node) {
	change := c.world.Network.Unblock
	if cut {
		change = c.world.Network.Block
	}
	change(a, b)
	change(b, a)
}

// heldBack is told that something does not arrive. It counts each cut that this happens to, once.
func (c *Cluster) heldBack(from, to *kernel.Node) {
	if own := c.driver.own; c.cut && !c.noticed && (own == from || own == to) {
		c.noticed = true
		c.took["CutOffClients"]++
	}
	for _, b := range c.brokers {
		if b.cut && !b.noticed && (b.host.Node == from || b.host.Node == to) {
			b.noticed = true
			c.took["CutOff"]++
		}
	}
}
