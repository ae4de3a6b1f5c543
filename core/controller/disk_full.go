package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// A broker whose disk is full can be read from, but takes no records. It says so in its heartbeats, where it lists its data folder among
// the offline ones. Partitions are then led by replicas in sync that have room. Where all are full the leader stays: clients can still read,
// and delete records.
//
// Who is full is not in the metadata. A new controller learns it with the next heartbeats.

// SetDiskFull notes whether a broker has no room for records, and says whether that is new.
func (c *Controller) SetDiskFull(broker int32, full bool) bool {
	if c.fullBrokers.At(broker) == full {
		return false
	}
	if full {
		c.fullBrokers.Set(broker, true)
	} else {
		c.fullBrokers.Delete(broker)
	}
	return true
}

// IsDiskFull says whether a broker has no room for records.
func (c *Controller) IsDiskFull(broker int32) bool { return c.fullBrokers.At(broker) }

// MoveLeadersOffFullDisks has partitions that brokers without room lead be led by others, as far as these may lead them.
func (c *Controller) MoveLeadersOffFullDisks() (records []protocol.Record) {
	if mutant.On(mutant.FullLeadsOn) {
		return nil
	}
	for _, topic := range c.image.Topics.All {
		for _, p := range topic.Partitions.All {
			if p.Leader != metadata.NoLeader && c.fullBrokers.At(p.Leader) {
				change, _ := c.newPartitionChange(p).build()
				records = append(records, change...)
			}
		}
	}
	return records
}

// fullDisksLast returns the brokers in their order, but those without room last.
func (c *Controller) fullDisksLast(brokers []int32) []int32 {
	if c.fullBrokers.Len() == 0 {
		return brokers
	}
	return slices.Concat(
		slices.DeleteFunc(slices.Clone(brokers), c.IsDiskFull),
		slices.DeleteFunc(slices.Clone(brokers), func(id int32) bool { return !c.IsDiskFull(id) }),
	)
}
