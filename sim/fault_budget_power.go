package sim

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
)

// With durability=replicated, or on a disk with false syncs, a power loss drops acknowledged
// records. One machine at a time may lose power, if another replica has those records, until that
// broker has left every ISR and ELR. After that it is an ordinary replica that rejoins the ISR when
// it has caught up. fault_blackout.go has the power loss of all machines.

// survivesPowerLoss reports whether the broker's acknowledged records survive a power loss.
func (b *broker) survivesPowerLoss() bool {
	return b.Config.String("durability") == "fsync" && !b.hasFalseSyncs()
}

// mayLosePower reports whether the guarantees cover a power loss of the broker now.
func (s *simulation) mayLosePower(b *broker) bool {
	c := s.cluster
	switch {
	case b.survivesPowerLoss():
		return true
	case c == nil:
		return s.mayBlackOut()
	case b.isKeeper(), c.dependsOnFormerMembers(), s.operatorWithholds(plan.Blackout),
		slices.ContainsFunc(s.brokers, func(other *broker) bool { return other != b && other.LostAckedData }):
		return false
	}
	return !c.AnyPartition(func(p *metadata.Partition) bool { return !c.survivesLossOf(b, p) })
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
	case p.IsMoving() && slices.Equal(p.Target(), []int32{b.ID}):
		return false // a request in flight may complete the reassignment, and leave it the only replica
	case !p.IsInISROrELR(b.ID):
		return true
	case min(c.MinISR(p.Topic), len(p.Before())) > 1 && !b.hasFalseSyncs():
		return c.hasIntactPeer(b, p)
	case c.sim.hasPartition(), p.Leader == b.ID && b.Up && b.process.Replicas().HasPendingISRChanges():
		return false
	}
	return slices.ContainsFunc(p.ISR, func(id int32) bool {
		other := c.sim.broker(id)
		return other != b && other.Up && !other.Stopping && other.pausedUntil <= c.sim.kernel.Now()
	})
}

// mustStayUp reports whether the broker's failure could lose committed records.
func (c *cluster) mustStayUp(b *broker) bool {
	return !c.Plan.Compound && c.isLastIntactReplica(b) || c.Rewound != nil || c.sharesISRWithDataLoss(b)
}

// sharesISRWithDataLoss reports whether the broker shares an ISR with one that has lost acknowledged
// records, and min.insync.replicas is 1. If this broker were fenced, the other could commit alone,
// and its shortened log would win. With a higher minimum, this broker stays in the ELR and leads
// when it returns.
func (c *cluster) sharesISRWithDataLoss(b *broker) bool {
	if !slices.ContainsFunc(c.sim.brokers, func(other *broker) bool { return other != b && other.LostAckedData }) {
		return false
	}
	for p := range c.Partitions {
		if !p.IsInISR(b.ID) || min(c.MinISR(p.Topic), len(p.Before())) > 1 {
			continue
		}
		if slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.ID && c.sim.broker(id).LostAckedData }) {
			return true
		}
	}
	return false
}

// clearDataLossExemptions runs after each metadata commit. A broker that lost acknowledged records
// is subject to all checks again once it has left every ISR and ELR.
func (c *cluster) clearDataLossExemptions() {
	for _, b := range c.sim.brokers {
		if b.LostAckedData && !c.IsRewound(b.Broker) && !c.AnyPartition(func(p *metadata.Partition) bool { return p.IsInISROrELR(b.ID) }) {
			b.LostAckedData = false
			c.sim.checks.Replicas.ForgetDurableEnds(b.Broker, view.MetadataKey) // the metadata log is always synced
			c.sim.probe("broker-out-of-sync-after-power-loss")
		}
	}
}
