package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/ledger"
)

// Tiering that has stopped loses no record, but fills the disks or the store. So once faults and
// clients have ended, every closed segment must be uploaded, every due one evicted, and every
// object without a purpose deleted.

// tieringTimeout is how long that may take without any request that changes the store, in addition
// to the configured intervals.
const tieringTimeout = 30 * time.Second

// relistDelay is how long a leader may wait before it looks for late writes and omitted names.
const relistDelay = 2 * time.Minute

// checkTieringSettles runs the idle cluster until tiering has nothing left to do.
func (s *simulation) checkTieringSettles() {
	c := s.tiering
	if c == nil || len(c.partitions) == 0 {
		return
	}
	isEnforced := !s.shouldStop() && !s.hasCorruption()
	s.causes.Count("TieringStalled", isEnforced)
	if s.causes.Count("OrphanedObject", isEnforced); !isEnforced {
		return
	}
	s.runUntil(s.lastLateWrite())
	configs := s.brokers[0].config
	timeout := tieringTimeout + 12*configs.Duration("remote.log.manager.task.interval.ms") + 2*configs.Duration("remote.log.delete.delay.ms")
	// The listings of a deleted topic are at most as far apart as its deletion is old.
	orphanTimeout := timeout + max(relistDelay, s.elapsed())
	for since := s.kernel.Now(); !s.shouldStop(); s.runUntil(s.kernel.Now().Add(time.Second)) {
		stalled, orphan := c.pendingReplica(), c.findOrphan()
		since = max(since, c.changedAt)
		switch waited := s.kernel.Now().Sub(since); {
		case stalled == "" && orphan == "":
			return
		case waited < timeout, stalled == "" && waited < orphanTimeout:
		case s.isExcused(excuse.TieringStall, protocol.ErrNone, s.kernel.Now().Add(-timeout)):
		case stalled != "":
			s.reportInternalViolation("TieringStalled", fmt.Sprintf("%s, after %v without faults or uploads", stalled, waited))
			return
		default:
			s.reportInternalViolation("OrphanedObject", fmt.Sprintf("%s, after %v without faults or deletions", orphan, waited))
			return
		}
	}
}

// pendingReplica describes a replica that has records to upload or to evict, or returns "".
func (c *tieringChecker) pendingReplica() string {
	for _, b := range c.sim.brokers {
		if !b.up || b.process.Replicas() == nil {
			continue
		}
		for p := range b.process.Replicas().All {
			configs := b.topicConfig(b.process.Image(), p.Topic)
			if !configs.IsTiered() || configs.Bool("remote.log.copy.disable") {
				continue
			}
			if reason := c.pendingTiering(p, configs); reason != "" {
				return fmt.Sprintf("%s: %s on broker %d", reason, p.Log.Name, b.id)
			}
		}
	}
	return ""
}

func (c *tieringChecker) pendingTiering(p *replica.Partition, configs config.TopicSettings) (reason string) {
	log := p.Log
	stored, stable := c.partition(logKey{log.TopicID, log.Partition}), log.LastStableOffset(p.HighWatermark())
	if p.IsLeader() {
		forEachEpoch(log, log.LocalStart(), min(log.ClosedEnd(), stable), func(epoch record.LeaderEpoch, from, to record.Offset) {
			if end := stored.CoveredEnd(int64(from), int32(epoch)); end < int64(to) {
				reason = fmt.Sprintf("a closed segment is not uploaded from offset %d on", end)
			}
		})
	}
	base, end, size, ok := log.FirstSegment()
	if reason != "" || !ok || size == 0 || end > stable {
		return reason
	}
	// Timestamps that a broker has assigned may be in the future.
	s := c.sim
	hasPastTimestamps := s.maxClockShift == 0 || !s.ledger.LogAppendTime && slices.Contains(s.plan.Topics, p.Topic)
	switch age, bytes := configs.Milliseconds("local.retention.ms"), configs.Long("local.retention.bytes"); {
	case age >= 0 && age < tieringTimeout.Milliseconds()/2 && hasPastTimestamps:
		return fmt.Sprintf("a segment is older than local.retention.ms and not evicted, from offset %d on", base)
	case bytes >= 0 && log.Segments() > 1 && log.Bytes()-int64(size) >= bytes && end <= c.leaderClosedEnd(p):
		return fmt.Sprintf("a segment is beyond local.retention.bytes and not evicted, from offset %d on", base)
	}
	return ""
}

// leaderClosedEnd returns up to where the partition's leader may upload. Its segments can end at
// other offsets than a follower's.
func (c *tieringChecker) leaderClosedEnd(p *replica.Partition) record.Offset {
	id, _ := p.Leader()
	if b := c.sim.broker(id); b != nil {
		if leader := b.replicaOn(logKey{p.Log.TopicID, p.ID}); leader != nil {
			return leader.Log.ClosedEnd()
		}
	}
	return 0
}

// findOrphan describes an object of a deleted topic, or one below its partition's log start offset,
// or returns "". The descriptions of topics stay for a day.
func (c *tieringChecker) findOrphan() string {
	s, image := c.sim, c.sim.committedImage()
	if image == nil {
		if !s.brokers[0].up {
			return ""
		}
		image = s.brokers[0].process.Image()
	}
	for _, name := range s.world.Store.Names("") {
		o := c.sent[name].object
		if o == nil {
			continue
		}
		p := image.Partition(o.Topic, o.Partition)
		if p == nil {
			return "an object of a deleted topic remains: " + name
		}
		leader := s.leaderReplica(p)
		if o.IsMarker || leader == nil || o.End > int64(leader.Log.Start()) {
			continue
		}
		if configs := s.broker(p.Leader).topicConfig(image, p.Topic); configs.IsTiered() || configs.Bool("remote.log.delete.on.disable") {
			return fmt.Sprintf("an object below the log start offset remains: %s starts at %d and has %s", leader.Log.Name, leader.Log.Start(), name)
		}
	}
	return ""
}

// The following functions name the work that a fault of the object store may delay.

// isRemoteReadExcused reports whether the partition's leader has the offset only in the object
// store, and a fault or other readers keep it from reading there.
func (s *simulation) isRemoteReadExcused(p ledger.Partition, offset int64) bool {
	b, now := s.leaderOf(p), s.kernel.Now()
	return b != nil && offset < s.tieringStateAt(p, s.addressOf(b)).LocalStart &&
		(s.isExcused(excuse.RemoteReadStall, protocol.ErrNone, now, b.id) || s.isExcused(excuse.RemoteReadQueued, protocol.ErrNone, now, b.id))
}

// leaderOf returns the partition's leader in a run with tiered storage, or nil.
func (s *simulation) leaderOf(p ledger.Partition) *broker {
	switch {
	case s.tiering == nil:
	case s.cluster == nil:
		return s.brokers[0]
	case s.cluster.partitionByName(p) != nil:
		return s.broker(s.cluster.partitionByName(p).Leader)
	}
	return nil
}

// isBootstrapExcused reports whether the broker's replica is outside the ISR and needs the object
// store to catch up, and a fault of the store delays that.
func (c *cluster) isBootstrapExcused(p *metadata.Partition, id int32) bool {
	s := c.sim
	if s.tiering == nil || p.IsInISR(id) {
		return false
	}
	leader, follower := s.leaderReplica(p), s.broker(id).replicaOn(logKey{p.TopicID, p.ID})
	if leader == nil || follower == nil {
		return false
	}
	needsStore := leader.Log.HasRemote() && follower.Log.End() < leader.Log.LocalStart()
	if needsStore {
		s.tiering.neededStoreAt[followerKey{logKey{p.TopicID, p.ID}, id}] = s.kernel.Now()
	}
	neededAt := s.tiering.neededStoreAt[followerKey{logKey{p.TopicID, p.ID}, id}]
	return neededAt > 0 && s.kernel.Now().Sub(neededAt) < catchUpTimeout &&
		s.isExcused(excuse.BootstrapStall, protocol.ErrNone, neededAt, id, p.Leader)
}

// catchUpTimeout is how long a replica may take from its bootstrap to the ISR.
const catchUpTimeout = 5 * time.Second

// hasExcusedBootstrap reports whether isBootstrapExcused holds for a replica of the partition.
func (c *cluster) hasExcusedBootstrap(p *metadata.Partition) bool {
	return slices.ContainsFunc(p.Replicas, func(id int32) bool { return c.isBootstrapExcused(p, id) })
}

// hasExcusedRemoteReads reports whether a fault of the object store has kept a leader from reading
// remote records during the last period.
func (s *simulation) hasExcusedRemoteReads(period time.Duration) bool {
	return s.tiering != nil && slices.ContainsFunc(s.brokers, func(b *broker) bool {
		return b.up && b.leadsAny(func(p *replica.Partition) bool { return p.Log.HasRemote() }) &&
			s.isExcused(excuse.RemoteReadStall, protocol.ErrNone, s.kernel.Now().Add(-period), b.id)
	})
}

// awaitsOnlyStore reports whether a fault of the object store explains why the cluster has not
// settled. Brokers must be up, and partitions must have leaders. Unless a replica waits for the
// store, they must also be fully replicated, and producers and readers of local records finished.
func (s *simulation) awaitsOnlyStore() bool {
	if s.tiering == nil || s.pendingBrokers() != "" {
		return false
	}
	if c := s.cluster; c != nil {
		if c.anyPartition(c.hasExcusedBootstrap) {
			s.tiering.lastExcusedBootstrap = s.kernel.Now()
		}
		if last := s.tiering.lastExcusedBootstrap; last > 0 && s.kernel.Now().Sub(last) < settleTimeout {
			return !c.anyPartition(func(p *metadata.Partition) bool { return p.Leader == metadata.NoLeader })
		}
	}
	return s.pendingProducers() == "" && s.hasExcusedRemoteReads(settleTimeout)
}
