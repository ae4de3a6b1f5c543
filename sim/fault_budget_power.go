package sim

import (
	"slices"
	"strconv"

	"barnabas/core/metadata"
)

// Under durability=replicated, or where a disk lies about syncs, a power loss takes what the broker had acknowledged. Others must have all of
// that, so power goes only where they do, and from one machine at a time: until no partition counts on the broker any more. From then on it is
// a replica as any other, which is in sync when it has copied what it lacks.

// survivesPowerLoss says whether a power loss leaves what the broker has acknowledged.
func (b *broker) survivesPowerLoss() bool {
	return b.config.String("durability") == "fsync" && !b.hasFalseSyncs()
}

// mayLosePower says whether the cluster can do without what a power loss takes from the broker.
func (c *cluster) mayLosePower(b *broker) bool {
	if b.survivesPowerLoss() {
		return true
	}
	if b.up && b.process.Replicas() != nil && b.process.Replicas().HasPendingISRChanges() {
		return false // the controller may yet agree that others are out of sync, and then counts on this broker alone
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

// mustStayUp says whether another broker has lost what it had acknowledged, and could commit alone if this one went: a partition counts on both,
// and min.insync.replicas is 1 for it. Then the controller would go by what is left of the other one's records. With a higher setting this one
// stays eligible, and leads when it is back.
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

// clearDataLossExemptions is called when metadata were committed. A broker that lost what it had acknowledged is a sound one again when it is in sync nowhere.
func (c *cluster) clearDataLossExemptions() {
	for _, b := range c.sim.brokers {
		if b.lostAckedData && !c.isRewound(b) && !c.isInAnyISROrELR(b) {
			b.lostAckedData = false
			metadata := b.observed.durableEnds[metadataKey] // which are always synced
			b.forgetDurableEnds()
			b.observed.durableEnds[metadataKey] = metadata
			c.sim.probe("broker-out-of-sync-after-power-loss")
		}
	}
}

// isInAnyISROrELR says whether the broker is in sync with any partition, or eligible.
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
