package sim

import (
	"slices"
	"strconv"

	"barnabas/core/metadata"
)

// With durability=replicated, or on a disk with false syncs, a power loss drops acknowledged
// records. One machine at a time may lose power, if another replica has those records, until that
// broker has left every ISR and ELR. After that it is an ordinary replica that rejoins the ISR when
// it has caught up. fault_blackout.go has the power loss of all machines.

// survivesPowerLoss reports whether the broker's acknowledged records survive a power loss.
func (b *broker) survivesPowerLoss() bool {
	return b.config.String("durability") == "fsync" && !b.hasFalseSyncs()
}

// mayLosePower reports whether the guarantees cover a power loss of the broker now.
func (s *simulation) mayLosePower(b *broker) bool {
	c := s.cluster
	switch {
	case b.survivesPowerLoss():
		return true
	case c == nil:
		return s.mayBlackOut()
	case b.isKeeper(), slices.ContainsFunc(s.brokers, func(other *broker) bool { return other != b && other.lostAckedData }):
		return false
	}
	return !c.anyPartition(func(p *metadata.Partition) bool { return !c.survivesLossOf(b, p) })
}

// survivesLossOf reports whether the partition keeps its committed records if the broker loses its
// unsynced ones.
//
// With min.insync.replicas of 2 or more, another ISR or ELR member always remains. With 1, a second
// failure can leave the broker as the only member, which docs/CLAIMS.md excludes. So another ISR
// member must be running and reachable, and no pending AlterPartition may remove it. The same
// applies after false syncs, which the broker cannot report.
func (c *cluster) survivesLossOf(b *broker, p *metadata.Partition) bool {
	switch {
	case p.IsMoving() && slices.Equal(p.Target(), []int32{b.id}):
		return false // a request in flight may complete the reassignment, and leave it the only replica
	case !p.IsInISROrELR(b.id):
		return true
	case min(c.minISR(p.Topic), len(p.Before())) > 1 && !b.hasFalseSyncs():
		return c.hasIntactPeer(b, p)
	case c.sim.hasPartition(), p.Leader == b.id && b.up && b.process.Replicas().HasPendingISRChanges():
		return false
	}
	return slices.ContainsFunc(p.ISR, func(id int32) bool {
		other := c.sim.broker(id)
		return other != b && other.up && !other.stopping && other.pausedUntil <= c.sim.kernel.Now()
	})
}

// mustStayUp reports whether the broker's failure could lose committed records.
func (c *cluster) mustStayUp(b *broker) bool {
	return c.isLastIntactReplica(b) || c.rewound != nil || c.sharesISRWithDataLoss(b)
}

// sharesISRWithDataLoss reports whether the broker shares an ISR with one that has lost acknowledged
// records, and min.insync.replicas is 1. If this broker were fenced, the other could commit alone,
// and its shortened log would win. With a higher minimum, this broker stays in the ELR and leads
// when it returns.
func (c *cluster) sharesISRWithDataLoss(b *broker) bool {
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

// hasUnreportedPowerLoss reports whether the broker lost unsynced records and has not registered
// since. Until then, a fetch of its previous process can still get it added to an ISR.
func (c *cluster) hasUnreportedPowerLoss(b *broker) bool {
	return b.lostAckedDataInEpoch > 0 && b.lostAckedDataInEpoch == c.registeredEpoch(b)
}

// registeredEpoch returns the broker epoch in the committed metadata, or 0.
func (c *cluster) registeredEpoch(b *broker) int64 {
	if registered, ok := c.image.Brokers.Get(b.id); ok {
		return registered.Epoch
	}
	return 0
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
