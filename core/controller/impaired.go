package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// An impaired broker runs, but holds up writes, because its disk is full, hung or slow or its metadata is
// stale (rule S20). Leadership moves to ISR members that are not impaired. Without one the leader
// stays, so that clients can still read and delete records.
//
// Impairments are not recorded in the metadata. A new controller learns of them from the next
// heartbeats.

// SetImpaired records whether a broker is impaired, and reports whether that changed.
func (c *Controller) SetImpaired(broker int32, isImpaired bool) bool {
	if c.isImpaired(broker) == isImpaired {
		return false
	}
	if isImpaired {
		c.impairedBrokers.Set(broker, true)
	} else {
		c.impairedBrokers.Delete(broker)
	}
	return true
}

func (c *Controller) isImpaired(broker int32) bool { return c.impairedBrokers.At(broker) }

// MoveLeadersOffImpaired moves leadership from impaired brokers to other eligible replicas.
func (c *Controller) MoveLeadersOffImpaired() (records []protocol.Record) {
	if mutant.On(mutant.FullLeadsOn) {
		return nil
	}
	for id := range c.impairedBrokers.All {
		for _, p := range c.partitionsOf(id) {
			if p.Leader == id {
				change, _ := c.newPartitionChange(p).build()
				records = append(records, change...)
			}
		}
	}
	return records
}

// impairedLast returns the brokers in the same order, but with impaired ones last.
func (c *Controller) impairedLast(brokers []int32) []int32 {
	if c.impairedBrokers.Len() == 0 {
		return brokers
	}
	return slices.Concat(
		slices.DeleteFunc(slices.Clone(brokers), c.isImpaired),
		slices.DeleteFunc(slices.Clone(brokers), func(id int32) bool { return !c.isImpaired(id) }),
	)
}

// YieldToELR deposes a broker where it is alone in the ISR and a healthy replica is eligible. It is
// for a broker that cannot apply metadata, and so can never expand that ISR.
func (c *Controller) YieldToELR(broker int32) (records []protocol.Record) {
	for _, p := range c.partitionsOf(broker) {
		if p.Leader == broker && len(p.ISR) == 1 && c.countUsable(p, p.ELR, broker) > 0 {
			t := c.newPartitionChange(p)
			t.isr = nil
			change, _ := t.build()
			records = append(records, change...)
		}
	}
	return records
}

// IsDispensable reports whether every partition of the broker can commit records without it.
func (c *Controller) IsDispensable(broker int32) bool {
	return !slices.ContainsFunc(c.partitionsOf(broker), func(p *metadata.Partition) bool {
		return c.countUsable(p, p.ISR, broker) < c.minISR(p.Topic, len(p.Before()))
	})
}

// countUsable returns how many of the replicas could lead without any drawback, apart from one.
func (c *Controller) countUsable(p *metadata.Partition, replicas []int32, except int32) (n int) {
	for _, id := range metadata.Except(replicas, p.Unverified()) {
		if id != except && c.isActive(id) && !c.isImpaired(id) && c.healthOf(p, id) == healthIntact {
			n++
		}
	}
	return n
}

// IsDiskFull reports whether a broker's disk is full, or the broker is otherwise impaired.
func (c *Controller) IsDiskFull(broker int32) bool { return c.isImpaired(broker) }
