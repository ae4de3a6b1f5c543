package controller

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// A broker with a full disk serves reads but accepts no records. It reports this in its heartbeats,
// by listing its data directory as offline. Leadership then moves to ISR members that have space.
// If all are full, the leader stays, so that clients can still read and delete records.
//
// Full disks are not recorded in the metadata. A new controller learns of them from the next
// heartbeats.

// SetDiskFull records whether a broker's disk is full, and reports whether that changed.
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

// IsDiskFull reports whether a broker's disk is full.
func (c *Controller) IsDiskFull(broker int32) bool { return c.fullBrokers.At(broker) }

// MoveLeadersOffFullDisks moves leadership from brokers with full disks to other eligible replicas.
func (c *Controller) MoveLeadersOffFullDisks() (records []protocol.Record) {
	if mutant.On(mutant.FullLeadsOn) {
		return nil
	}
	for id := range c.fullBrokers.All {
		for _, p := range c.partitionsOf(id) {
			if p.Leader == id {
				change, _ := c.newPartitionChange(p).build()
				records = append(records, change...)
			}
		}
	}
	return records
}

// fullDisksLast returns the brokers in the same order, but with full disks last.
func (c *Controller) fullDisksLast(brokers []int32) []int32 {
	if c.fullBrokers.Len() == 0 {
		return brokers
	}
	return slices.Concat(
		slices.DeleteFunc(slices.Clone(brokers), c.IsDiskFull),
		slices.DeleteFunc(slices.Clone(brokers), func(id int32) bool { return !c.IsDiskFull(id) }),
	)
}
