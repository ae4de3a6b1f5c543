package sim

import (
	"slices"
	"strconv"

	"barnabas/core/metadata"
)

// With durability=replicated, or on a disk with false syncs, a power loss drops acknowledged
// records. Power is therefore cut only when other replicas have those records, and on one machine
// at a time, until that broker has left every ISR and ELR. After that it is an ordinary replica
// that rejoins the ISR when it has caught up.

// survivesPowerLoss reports whether the broker's acknowledged records survive a power loss.
func (b *broker) survivesPowerLoss() bool {
	return b.config.String("durability") == "fsync" && !b.hasFalseSyncs()
}

// mayLosePower reports whether the cluster can tolerate what the broker would lose in a power loss.
func (c *cluster) mayLosePower(b *broker) bool {
	if b.survivesPowerLoss() {
		return true
	}
	if b.up && b.process.Replicas() != nil && b.process.Replicas().HasPendingISRChanges() {
		return false // a pending AlterPartition may shrink the ISR to this broker
	}
	backed := func(p *metadata.Partition) bool {
		return !p.IsInISR(b.id) && !slices.Contains(p.ELR, b.id) || slices.ContainsFunc(p.ISR, func(id int32) bool {
			other := c.sim.broker(id)
			return other != b && other.up && !other.stopping
		})
	}
	for _, other := range c.sim.brokers {
		if other != b && (other.lostAckedData || !other.survivesPowerLoss() && (!other.up || other.stopping)) {
			return false
		}
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if !backed(p) {
				return false
			}
		}
	}
	return true
}

// mustStayUp reports whether the broker's failure could lose committed records. That is so if it
// shares an ISR with a broker that has lost acknowledged records, and min.insync.replicas is 1: the
// other broker could then commit alone, and its shortened log would win. With a higher minimum,
// this broker stays in the ELR and leads when it returns.
func (c *cluster) mustStayUp(b *broker) bool {
	if c.isLastIntactReplica(b) || c.rewound != nil {
		return true
	}
	if !slices.ContainsFunc(c.sim.brokers, func(other *broker) bool { return other != b && other.lostAckedData }) {
		return false
	}
	for name, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if !p.IsInISR(b.id) || min(c.minISR(name), len(p.Before())) > 1 {
				continue
			}
			if slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.id && c.sim.broker(id).lostAckedData }) {
				return true
			}
		}
	}
	return false
}

// minISR returns a topic's min.insync.replicas.
func (c *cluster) minISR(topic string) int {
	text, given := c.image.Setting(topic, "min.insync.replicas")
	if !given {
		text, given = c.image.BrokerSetting("", "min.insync.replicas")
	}
	if n, err := strconv.Atoi(text); given && err == nil {
		return n
	}
	return c.sim.brokers[0].config.Int("min.insync.replicas")
}

// clearDataLossExemptions runs after each metadata commit. A broker that lost acknowledged records
// is subject to all checks again once it has left every ISR and ELR.
func (c *cluster) clearDataLossExemptions() {
	for _, b := range c.sim.brokers {
		if b.lostAckedData && !c.isRewound(b) && !c.isInAnyISROrELR(b) {
			b.lostAckedData = false
			metadata := b.observed.durableEnds[metadataKey] // the metadata log is always synced
			b.forgetDurableEnds()
			b.observed.durableEnds[metadataKey] = metadata
			c.sim.probe("broker-out-of-sync-after-power-loss")
		}
	}
}

// isInAnyISROrELR reports whether the broker is in the ISR or ELR of any partition.
func (c *cluster) isInAnyISROrELR(b *broker) bool {
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if p.IsInISR(b.id) || slices.Contains(p.ELR, b.id) {
				return true
			}
		}
	}
	return false
}
