package controller

import (
	"cmp"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// Each heartbeat lists the broker's corrupt replicas. They stay in the ISR and the ELR, because they
// may have the last copy of other records, but lead only if no better replica can (rule S11). Like
// full disks, they are not recorded in the metadata.

// replicaHealth orders replicas by how much of their log they can serve, the best first.
type replicaHealth int

const (
	healthIntact    replicaHealth = iota
	healthNoCopy                  // it lacks only what all other replicas lack
	healthRepairing               // other replicas may have more
)

// ReportCorruption takes the corrupt replicas of an accepted heartbeat, and moves their leaderships.
// mayUnblock reports whether a reassignment may have waited for the change.
func (c *Controller) ReportCorruption(
	broker int32, replicas []metadata.CorruptReplica,
) (records []protocol.Record, mayUnblock bool) {
	mayUnblock = len(c.corruptReplicas[broker]) > 0
	if len(replicas) == 0 {
		delete(c.corruptReplicas, broker)
		return nil, mayUnblock
	}
	health := make(map[partitionKey]replicaHealth)
	c.corruptReplicas[broker] = health
	for _, r := range replicas {
		p, key := c.image.Partition(r.TopicID, r.Partition), partitionKey{r.TopicID, r.Partition}
		if p == nil || health[key] != healthIntact {
			continue
		}
		if health[key] = healthNoCopy; r.AwaitsRepair {
			health[key] = healthRepairing
		}
		if p.Leader != broker {
			continue
		}
		t := c.newPartitionChange(p)
		lacksCopy := !r.AwaitsRepair || r.BlocksFollowers
		if lacksCopy && len(p.ISR) == 1 {
			t.yieldToIntactELR(broker)
		}
		change, _ := t.build()
		records = append(records, change...)
	}
	return records, mayUnblock
}

// yieldToIntactELR deposes a leader that is alone in the ISR and has a range without a copy, if the ELR
// has an intact member. That member has every committed record, so the range was never committed, and no
// follower could fetch past it to join the ISR. If the member is unverified, a log comparison decides.
func (t *partitionChange) yieldToIntactELR(leader int32) {
	c, p := t.controller, t.current
	intact := slices.DeleteFunc(slices.Clone(p.ELR), func(id int32) bool {
		return !c.isActive(id) || c.isImpaired(id) || c.healthOf(p, id) != healthIntact
	})
	if len(metadata.Except(intact, p.Unverified())) > 0 {
		t.isr = nil
	} else if len(intact) > 0 {
		t.markUnverified(leader)
	}
}

func (c *Controller) healthOf(p *metadata.Partition, broker int32) replicaHealth {
	return c.corruptReplicas[broker][partitionKey{p.TopicID, p.ID}]
}

// healthiestFirst returns the brokers in the same order, but with corrupt replicas of the partition
// after intact ones, and impaired brokers last.
func (c *Controller) healthiestFirst(p *metadata.Partition, brokers []int32) []int32 {
	if len(c.corruptReplicas) > 0 {
		brokers = slices.Clone(brokers)
		slices.SortStableFunc(brokers, func(a, b int32) int { return cmp.Compare(c.healthOf(p, a), c.healthOf(p, b)) })
	}
	return c.impairedLast(brokers)
}

// allAwaitRepair reports whether each of these replicas may need records from another.
func (c *Controller) allAwaitRepair(p *metadata.Partition, brokers []int32) bool {
	return !slices.ContainsFunc(brokers, func(id int32) bool { return c.healthOf(p, id) != healthRepairing })
}
