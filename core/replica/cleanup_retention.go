package replica

import (
	"slices"

	"barnabas/core/internal/retention"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// The leader applies retention, and followers take over its log start offset (rule S28). A record's
// age is the same on every replica, but a log's size depends on the progress of replication and
// compaction. Each follower therefore reports the start offset that retention.bytes would give its
// own log, and the leader applies the lowest.

// enforceRetention advances a leader's log start offset, at most to the high watermark. On a
// follower, it renews a report that compaction has outdated.
func (p *Partition) enforceRetention() {
	if !p.isWritable() {
		return
	}
	storage.RetentionOf(p.Log).PruneArrivals(p.manager.env.Clock.Wall())
	followsLeader := p.role == roleFollower
	if mutant.On(mutant.EachReplicaAppliesRetention) {
		followsLeader = false
	}
	if followsLeader {
		if p.reportedStartBySize() != p.fetchState.lastSent.StartBySize {
			p.markFetchDirty()
		}
		return
	}
	limit := p.highWatermark
	if mutant.On(mutant.RetentionAboveWatermark) {
		limit = p.Log.End()
	}
	if storage.RetentionOf(p.Log).Apply(p.manager.env.Clock.Wall(), p.agreedStartBySize(), limit) {
		p.onLogStartAdvanced()
	}
}

// reportedStartBySize returns the StartBySize of a follower's fetch. It changes only when the log or
// its config does, so an idle partition stays out of incremental fetches.
func (p *Partition) reportedStartBySize() int64 {
	switch maxBytes := p.Log.Config().CleanupLimits().RetentionBytes; {
	case maxBytes == storage.KeepForever:
		return retention.AbsentStart
	case p.Log.HasRemote():
		return retention.UnknownStart
	default:
		return int64(storage.RetentionOf(p.Log).StartBySize(p.Log.Bytes() - maxBytes))
	}
}

// agreedStartBySize returns the offset below which every replica would delete for retention.bytes.
func (p *Partition) agreedStartBySize() record.Offset {
	log, wall := storage.RetentionOf(p.Log), p.manager.env.Clock.Wall()
	limits, _ := p.Log.AgreedCleanup(wall)
	start := log.StartBySize(p.Log.Bytes() - limits.RetentionBytes)
	if mutant.On(mutant.EachReplicaAppliesRetention) {
		return start
	}
	if mutant.On(mutant.LeadersSizeDecides) {
		return start
	}
	if mutant.On(mutant.RetentionAboveWatermark) { // the followers' reports would hide that mutant
		return start
	}
	if start <= p.Log.Start() {
		return start
	}
	reported, isComplete := p.lowestReportedStart()
	// Compaction may make room, here or on a replica without a report, which may also lack the uncommitted
	// records. A full disk is no exception: compaction has reserved space (rule A9), and a deletion cannot
	// be undone.
	countsAllBytes := isComplete && !p.Log.Config().Compact
	if mutant.On(mutant.AbsentReplicasSizeIgnored) && !isComplete {
		countsAllBytes = true
	}
	if mutant.On(mutant.UncompactedBytesCounted) {
		countsAllBytes = isComplete
	}
	if !countsAllBytes {
		start = log.StartBySize(log.CommonBytes(wall) - limits.RetentionBytes)
	}
	return min(start, reported)
}

// awaitsCompactionWhenFull reports whether a leader with a full disk keeps more than retention.bytes
// of a compacted log, only because compaction may make room.
func (p *Partition) awaitsCompactionWhenFull() bool {
	if !p.manager.directory.IsFull() || !p.Log.Config().Compact || p.Log.HasRemote() {
		return false
	}
	limits, _ := p.Log.AgreedCleanup(p.manager.env.Clock.Wall())
	own := storage.RetentionOf(p.Log).StartBySize(p.Log.Bytes() - limits.RetentionBytes)
	reported, _ := p.lowestReportedStart()
	return min(own, reported, p.highWatermark) > max(p.agreedStartBySize(), p.Log.Start())
}

// lowestReportedStart returns the lowest StartBySize of the maximal ISR, or the log end offset, and
// whether that covers all other replicas. The report of a follower outside the ISR does not apply,
// because a log that never catches up would suspend retention forever.
func (p *Partition) lowestReportedStart() (lowest record.Offset, isComplete bool) {
	lowest = p.Log.End()
	if p.role != roleLeader {
		return lowest, len(p.replicas) == 1
	}
	isr, isComplete := p.maximalISR(), true
	for id, f := range p.followers.All {
		if f.cleanup.isKnown && f.startBySize >= 0 && slices.Contains(isr, id) {
			lowest = min(lowest, f.startBySize)
		} else {
			isComplete = false
		}
	}
	return lowest, isComplete
}
