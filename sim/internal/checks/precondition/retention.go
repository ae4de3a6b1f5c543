package precondition

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks that a leader's retention deletes only what the other replicas would delete too
// (rule S28).

// batchTime is the timestamp of a batch that any leader has appended.
type batchTime struct {
	base, end record.Offset
	timestamp int64
}

func (p *Process) recordBatchTime(r *replica.Partition, base record.Offset, h *record.Header) {
	if p.run.env.IsCluster() && !protocol.IsInternal(r.Topic) {
		key := view.KeyOfLog(r.Log)
		p.run.batchTimes[key] = append(p.run.batchTimes[key], batchTime{base, r.Log.End(), h.MaxTimestamp})
	}
}

// mayHaveExpired reports whether one of the batches in [from, end) is older than the limit, or whether
// their timestamps are unknown.
func mayHaveExpired(batches []batchTime, from, end record.Offset, limit int64) bool {
	isKnown := false
	for _, b := range batches {
		if b.base < end && b.end > from && b.timestamp < limit {
			return true
		}
		isKnown = isKnown || b.base <= from && from < b.end
	}
	return !isKnown
}

// checkRetention checks an advance of a leader's log start offset, unless a request, a coordinator or
// the object store may have caused it.
func (p *Process) checkRetention(r *replica.Partition) {
	s := p.stateOf(r)
	from := s.start
	s.start = r.Log.Start()
	if !r.IsLeader() || s.start <= from || protocol.IsInternal(r.Topic) || p.run.env.HasStore {
		return
	}
	if anyRequest(p, func(*wire.Request, *protocol.DeleteRecordsRequest) bool { return true }) {
		return
	}
	followers := slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.ISR(), r.PendingISR()))))
	followers = slices.DeleteFunc(followers, func(id int32) bool { return id == p.broker.ID })
	if !p.broker.Process.Directory().IsFull() {
		p.checkLimitsKnown(r, followers)
	}
	age := r.Log.Config().CleanupLimits().RetentionMs
	batches := p.run.batchTimes[view.KeyOfLog(r.Log)]
	if age == storage.KeepForever || !mayHaveExpired(batches, from, s.start, int64(p.host.Wall())-age) {
		p.checkRetainedBytes(r, followers)
	}
}

// checkLimitsKnown checks that a leader has the limits of the followers in its maximal ISR.
func (p *Process) checkLimitsKnown(r *replica.Partition, followers []int32) {
	for _, id := range followers {
		if !p.require(unjustifiedReplicaStep, p.fetched(r, id, anyProcess).end >= 0) {
			p.reportf(unjustifiedReplicaStep,
				"deletes %s below offset %d before broker %d of its maximal ISR has reported its limits (rule S28)",
				violation.Partition(r.Log.Name), violation.Offset(r.Log.Start()), id)
		}
	}
}

// checkRetainedBytes checks a deletion for retention.bytes. Each follower in the maximal ISR that
// reports its size must have agreed. If that leaves a replica out, or if the log is compacted, the leader
// must retain enough of what every replica would have after its compaction.
func (p *Process) checkRetainedBytes(r *replica.Partition, followers []int32) {
	log, agreeing := r.Log, 1
	for _, id := range followers {
		switch f := p.fetched(r, id, anyProcess); {
		case f.startBySize >= int64(log.Start()):
			agreeing++
		case f.end >= 0 && !f.omitsSize && !p.broker.Process.Directory().IsFull():
			p.reportf(unjustifiedReplicaStep,
				"deletes %s below offset %d for its size, but broker %d of its maximal ISR would keep offset %d (rule S28)",
				violation.Partition(log.Name), violation.Offset(log.Start()), id, f.startBySize)
		}
	}
	bytes, what := log.Bytes(), "its log has"
	if _, replicas, _ := r.ReplicaCounts(); agreeing < replicas {
		bytes, what = log.Bytes()-log.BytesFrom(p.commonEnd(r)), "a replica has not agreed, and the segments common to all have"
	} else if log.Config().Compact {
		bytes, what = log.Bytes()-log.BytesFrom(p.commonEnd(r)), "the segments that do not await compaction have"
	}
	if limit := log.Config().CleanupLimits().RetentionBytes; !p.require(unjustifiedReplicaStep, bytes >= limit) {
		p.reportf(unjustifiedReplicaStep, "deletes %s below offset %d, but %s only %d of %d bytes (rule S28)",
			violation.Partition(log.Name), violation.Offset(log.Start()), what, bytes, limit)
	}
}

// commonEnd returns the offset from which another replica may have less than the leader, because it
// lacks the uncommitted records or has compacted more.
func (p *Process) commonEnd(r *replica.Partition) record.Offset {
	c := r.Log.Config()
	isCleanerOn := p.broker.RunningConfig.Bool("log.cleaner.enable")
	if c.Compact && isCleanerOn && c.CompactionLag == 0 {
		return min(r.HighWatermark(), r.Log.CleanEnd())
	}
	return r.HighWatermark()
}
