package sim

import (
	"slices"
	"strconv"

	"barnabas/core/metadata"
)

// Under durability=replicated, or where a disk lies about syncs, a power loss takes what the broker had acknowledged. Others must have all of
// that, so power goes only where they do, and from one machine at a time: until no partition counts on the broker any more. From then on it is
// a replica as any other, which is in sync when it has copied what it lacks.

// keeps says whether a power loss leaves what the broker has acknowledged.
func (b *broker) keeps() bool { return b.settings.String("durability") == "fsync" && !b.lies() }

// mayLosePower says whether the cluster can do without what a power loss takes from the broker.
func (c *cluster) mayLosePower(b *broker) bool {
	if b.keeps() {
		return true
	}
	if b.up && b.process.Replicas() != nil && b.process.Replicas().AsksForISR() {
		return false // the controller may yet agree that others are out of sync, and then counts on this broker alone
	}
	backed := func(p *metadata.Partition) bool {
		return !p.IsInISR(b.id) && !slices.Contains(p.ELR, b.id) || slices.ContainsFunc(p.ISR, func(id int32) bool {
			other := c.world.broker(id)
			return other != b && other.up && !other.stopping
		})
	}
	for _, other := range c.world.brokers {
		if other != b && (other.unclean || !other.keeps() && (!other.up || other.stopping)) {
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

// isNeeded says whether another broker has lost what it had acknowledged, and could commit alone if this one went: a partition counts on both,
// and min.insync.replicas is 1 for it. Then the controller would go by what is left of the other one's records. With a higher setting this one
// stays eligible, and leads when it is back.
func (c *cluster) isNeeded(b *broker) bool {
	if c.coversSwapped(b) || c.rewound != nil {
		return true
	}
	if !slices.ContainsFunc(c.world.brokers, func(other *broker) bool { return other != b && other.unclean }) {
		return false
	}
	for name, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if !p.IsInISR(b.id) || min(c.minISR(name), len(p.Before())) > 1 {
				continue
			}
			if slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.id && c.world.broker(id).unclean }) {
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
	return c.world.brokers[0].settings.Int("min.insync.replicas")
}

// forgive is called when metadata were committed. A broker that lost what it had acknowledged is a sound one again when it is in sync nowhere.
func (c *cluster) forgive() {
	for _, b := range c.world.brokers {
		if b.unclean && !c.isRewound(b) && !c.countsOn(b) {
			b.unclean = false
			metadata := b.watch.promised[metadataKey] // which are always synced
			b.forgetPromises()
			b.watch.promised[metadataKey] = metadata
			c.world.sometimes("broker-out-of-sync-after-power-loss")
		}
	}
}

// countsOn says whether the broker is in sync with any partition, or eligible.
func (c *cluster) countsOn(b *broker) bool {
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if p.IsInISR(b.id) || slices.Contains(p.ELR, b.id) {
				return true
			}
		}
	}
	return false
}
