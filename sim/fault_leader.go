package sim

import (
	"barnabas/core/metadata"
	"barnabas/sim/client"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// lead has an administrator let another replica lead one of all partitions, those of consumer groups too: mostly without need.
func (c *cluster) lead(f *plan.Fault) {
	var all []*metadata.Partition
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if len(p.Replicas) > 1 && !p.IsMoving() {
				all = append(all, p)
			}
		}
	}
	if len(all) == 0 {
		return
	}
	p := all[c.world.size(uint64(len(all)), f, 0)]
	c.administrator().Lead(ledger.Partition{Topic: p.Topic, Index: p.ID}, p.Replicas)
}

// administrator returns the client that moves partitions and leaders.
func (c *cluster) administrator() *client.Client {
	if c.mover == nil {
		c.mover = c.world.startClient(c.world.clientOptions(moverID, 13))
		c.desk = c.world.clientNodes[len(c.world.clientNodes)-1]
	}
	c.desk.Poke() // else a new task waits for the client's next step
	return c.mover
}
