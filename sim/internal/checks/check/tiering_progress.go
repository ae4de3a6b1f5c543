package check

import (
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// TieringTimeout is how long pending work may take without any request that changes the store, in addition
// to the configured intervals.
const TieringTimeout = 30 * time.Second

// HasTieredPartitions reports whether any topic is or was tiered.
func (c *Tiering) HasTieredPartitions() bool { return len(c.partitions) > 0 }

// PendingReplica describes a replica that has records to upload or to evict, or returns "".
func (c *Tiering) PendingReplica() string {
	for _, b := range c.env.Brokers {
		if !b.Up {
			continue
		}
		for p := range b.Replicas {
			configs := b.TopicConfig(b.Process.Image(), p.Topic)
			if !configs.IsTiered() || configs.Bool("remote.log.copy.disable") {
				continue
			}
			if reason := c.pendingTiering(p, configs); reason != "" {
				return c.env.Subjects.Sprintf("%s: %s on broker %d",
					reason, violation.Partition(p.Log.Name), violation.Node(b.ID))
			}
		}
	}
	return ""
}

func (c *Tiering) pendingTiering(p *replica.Partition, configs config.TopicSettings) (reason string) {
	log := p.Log
	stored, stable := c.partition(view.KeyOfLog(log)), log.LastStableOffset(p.HighWatermark())
	if p.IsLeader() {
		forEachEpoch(log, log.LocalStart(), min(log.ClosedEnd(), stable), func(epoch record.LeaderEpoch, from, to record.Offset) {
			if end := stored.CoveredEnd(int64(from), int32(epoch)); end < int64(to) {
				reason = c.env.Subjects.Sprintf("a closed segment is not uploaded from offset %d on", violation.Offset(end))
			}
		})
	}
	base, end, size, ok := log.FirstSegment()
	if reason != "" || !ok || size == 0 || end > stable {
		return reason
	}
	// Timestamps that a broker has assigned may be in the future.
	hasPastTimestamps := c.env.MaxClockShift == 0 || !c.env.Ledger.LogAppendTime && slices.Contains(c.env.Plan.Topics, p.Topic)
	switch age, bytes := configs.Milliseconds("local.retention.ms"), configs.Long("local.retention.bytes"); {
	case age >= 0 && age < TieringTimeout.Milliseconds()/2 && hasPastTimestamps:
		return c.env.Subjects.Sprintf("a segment is older than local.retention.ms and not evicted, from offset %d on",
			violation.Offset(base))
	case bytes >= 0 && log.Segments() > 1 && log.Bytes()-int64(size) >= bytes && end <= c.leaderClosedEnd(p):
		return c.env.Subjects.Sprintf("a segment is beyond local.retention.bytes and not evicted, from offset %d on",
			violation.Offset(base))
	}
	return ""
}

// leaderClosedEnd returns up to where the partition's leader may upload. Its segments can end at
// other offsets than a follower's.
func (c *Tiering) leaderClosedEnd(p *replica.Partition) record.Offset {
	id, _ := p.Leader()
	if b := c.env.Broker(id); b != nil {
		if leader := b.Replica(view.KeyOfLog(p.Log)); leader != nil {
			return leader.Log.ClosedEnd()
		}
	}
	return 0
}

// FindOrphan describes an object of a deleted topic, or one below its partition's log start offset,
// or returns "". The descriptions of topics stay for a day.
func (c *Tiering) FindOrphan() string {
	image := c.env.Image
	if image == nil {
		if !c.env.Brokers[0].Up {
			return ""
		}
		image = c.env.Brokers[0].Process.Image()
	}
	for _, name := range c.env.StoredNames("") {
		o := c.sent[name].object
		if o == nil {
			continue
		}
		p := image.Partition(o.Topic, o.Partition)
		if p == nil {
			return "an object of a deleted topic remains: " + name
		}
		leader := c.env.LeaderReplica(p)
		if o.IsMarker || leader == nil || o.End > int64(leader.Log.Start()) {
			continue
		}
		if configs := c.env.Broker(p.Leader).TopicConfig(image, p.Topic); configs.IsTiered() || configs.Bool("remote.log.delete.on.disable") {
			return c.env.Subjects.Sprintf("an object below the log start offset remains: %s starts at %d and has %s",
				violation.Partition(leader.Log.Name), leader.Log.Start(), name)
		}
	}
	return ""
}

// isRemoteReadExcused reports whether the partition's leader has the offset only in the object
// store, and a fault or other readers keep it from reading there.
func (c *Tiering) isRemoteReadExcused(p ledger.Partition, offset int64) bool {
	if !c.env.HasStore || c.env.IsCluster() && c.env.PartitionByName(p) == nil {
		return false
	}
	b, now := c.env.Brokers[0], c.env.Now()
	if c.env.IsCluster() {
		b = c.env.Broker(c.env.PartitionByName(p).Leader)
	}
	if b == nil {
		return false
	}
	state := c.stateAt(p, b.Address)
	return state.WasTiered && offset < state.LocalStart &&
		(c.env.IsExcused(excuse.RemoteReadStall, protocol.ErrNone, now, b.ID) || c.env.IsExcused(excuse.RemoteReadQueued, protocol.ErrNone, now, b.ID))
}

// isBootstrapExcused reports whether the broker's replica is outside the ISR and needs the object
// store to catch up, and a fault of the store delays that.
func (c *Tiering) isBootstrapExcused(p *metadata.Partition, id int32) bool {
	if !c.env.HasStore || p.IsInISR(id) {
		return false
	}
	leader, follower := c.env.LeaderReplica(p), c.env.Broker(id).Replica(view.KeyOf(p))
	if leader == nil || follower == nil {
		return false
	}
	needsStore := leader.Log.HasRemote() && follower.Log.End() < leader.Log.LocalStart()
	if needsStore {
		c.neededStoreAt[followerKey{view.KeyOf(p), id}] = c.env.Now()
	}
	neededAt := c.neededStoreAt[followerKey{view.KeyOf(p), id}]
	return neededAt > 0 && c.env.Now().Sub(neededAt) < catchUpTimeout &&
		c.env.IsExcused(excuse.BootstrapStall, protocol.ErrNone, neededAt, id, p.Leader)
}

// catchUpTimeout is how long a replica may take from its bootstrap to the ISR.
const catchUpTimeout = 5 * time.Second

// awaitsStore reports whether the partition's elected leader may wait for the object store (rule R12).
func (e *Env) awaitsStore(p *metadata.Partition) bool {
	return e.HasStore && p.Recovering && p.Leader != metadata.NoLeader && e.LeaderReplica(p) == nil
}

// hasExcusedBootstrap reports whether a fault of the object store delays a replica's start from it.
func (c *Tiering) hasExcusedBootstrap(p *metadata.Partition) bool {
	if c.env.awaitsStore(p) {
		return c.env.IsExcused(excuse.BootstrapStall, protocol.ErrNone, c.env.Now(), p.Leader)
	}
	return slices.ContainsFunc(p.Replicas, func(id int32) bool { return c.isBootstrapExcused(p, id) })
}

// hasExcusedRemoteReads reports whether a fault of the object store has kept a leader from reading
// remote records during the last period.
func (c *Tiering) hasExcusedRemoteReads(period time.Duration) bool {
	return c.env.HasStore && slices.ContainsFunc(c.env.Brokers, func(b *view.Broker) bool {
		return b.Up && b.LeadsAny(func(p *replica.Partition) bool { return p.Log.HasRemote() }) &&
			c.env.IsExcused(excuse.RemoteReadStall, protocol.ErrNone, c.env.Now().Add(-period), b.ID)
	})
}
