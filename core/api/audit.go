package api

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/task"
)

// Audit checks the bookkeeping of sessions, share partitions, quotas and waiting requests, and
// audits the coordinators.
func (h *Handlers) Audit(a *assert.Audit) {
	h.fetchSessions.audit(a)
	h.shareSessions.audit(a)
	h.sharePartitions.audit(a)
	h.quotas.usage.Audit(a)
	if n := h.backpressure.requests.Len(); n > 0 && (a.Quiet || !h.backpressure.isWaiting && !h.backpressure.requests.First().isSuspended) {
		a.Failf("%d produce requests wait for room, and nobody tells them when there is some", n)
	}
	if a.Quiet && h.slicer.waiting.Len() > 0 {
		a.Failf("%d requests still wait for their turn", h.slicer.waiting.Len())
	}
	h.groups.Audit(a, h.auditLedPartitions(a, &h.groups.topic, h.groups.Has))
	h.transactions.Audit(a, h.auditLedPartitions(a, &h.transactions.topic, h.transactions.Has))
	h.shareCoordinator.Audit(a, h.auditLedPartitions(a, &h.shareCoordinator.topic, h.shareCoordinator.Has))
}

// auditLedPartitions checks that each partition of the internal topic that this broker leads has a
// coordinator. It returns a predicate for those partitions.
func (h *Handlers) auditLedPartitions(a *assert.Audit, topic *internalTopic, has func(int32) bool) func(int32) bool {
	var led []int32
	for p := range h.replicas.All {
		if p.Topic != topic.name || !p.IsLeader() {
			continue
		}
		if led = append(led, p.ID); !has(p.ID) {
			a.Failf("%s is led here, and nobody coordinates it", p.Log.Name)
		}
	}
	return func(partition int32) bool { return slices.Contains(led, partition) }
}

func (all *fetchSessionCache) audit(a *assert.Audit) {
	partitions := 0
	for _, s := range all.lru {
		if s.replicaID < 0 {
			partitions += len(s.partitions)
		}
		if all.byID[s.id] != s || s.isRemoved || s.replicaID >= 0 && all.byFollower[s.replicaID] != s {
			a.Failf("fetch session %d is not found, or over", s.id)
		}
		if a.Quiet && s.replicaID < 0 && s.inFlight != nil {
			a.Failf("a fetch of session %d still waits", s.id)
		}
		s.audit(a)
	}
	if partitions != all.partitionCount || len(all.byID) != len(all.lru) {
		a.Failf("%d fetch sessions have %d partitions of clients; found are %d, and %d partitions are counted", len(all.lru), partitions, len(all.byID), all.partitionCount)
	}
}

// audit finds partitions that are neither dirty nor watched, which no fetch of the session would
// ever read again.
func (s *fetchSession) audit(a *assert.Audit) {
	if s.isUpdating || s.epoch == 1 || s.inFlight != nil && s.inFlight.isReading {
		return // a time-sliced request is, or may be, working through the partitions
	}
	forgotten := 0
	for _, p := range s.partitions { //core:unordered only counts entries
		if !p.isDirty && p.watcher == nil {
			forgotten++
		}
	}
	if forgotten > 0 {
		a.Failf("%d partitions of fetch session %d are forgotten: they are not due, and nobody tells when something changes", forgotten, s.id)
	}
}

func (s *shareSessionCache) audit(a *assert.Audit) {
	partitions := 0
	for key, one := range s.byMember.All {
		count := len(one.partitions)
		for _, p := range one.retained {
			if p.isForgotten { // otherwise it is being fetched again and was counted in partitions
				count++
			}
		}
		partitions += count
		if one.isClosed || one.key != key || len(one.byID) != count || !s.connections.At(one.connection) {
			a.Failf("the session of share group %s with member %s is over, or its connection is, or %d of its %d partitions are found",
				one.group, one.holder.Member, len(one.byID), count)
		}
	}
	if partitions != s.partitionCount {
		a.Failf("members of share groups have %d partitions, and %d are counted", partitions, s.partitionCount)
	}
	if a.Quiet && s.byMember.Len()+s.connections.Len() > 0 {
		a.Failf("%d members of share groups, on %d connections, still have sessions", s.byMember.Len(), s.connections.Len())
	}
}

func (q *sharePartitionManager) audit(a *assert.Audit) {
	if q.byLog.Len() == 0 {
		return
	}
	members := make(map[*sharePartition]int)
	for _, s := range q.handlers.shareSessions.byMember.All {
		for _, p := range s.byID { //core:unordered only counts entries
			if p.shared != nil {
				members[p.shared]++
			}
		}
	}
	for _, all := range q.byLog.All {
		for _, one := range all.All {
			one.audit(a, members[one])
		}
	}
}

func (q *sharePartition) audit(a *assert.Audit, members int) {
	name, group := q.partition.Log.Name, q.key.Group
	_, epoch := q.partition.Leader()
	switch {
	case !q.partition.IsLeader() || int32(epoch) != q.leaderEpoch || q.isClosed && !q.isFenced:
		a.Failf("share group %s reads %s here as of an epoch that is over", group, name)
	case q.members != members:
		a.Failf("%d members of share group %s read %s, and %d are counted", members, group, name, q.members)
	case a.Quiet:
		a.Failf("%s is still kept for share group %s, which has %d members here", name, group, members)
	}
	if q.isClosed {
		return
	}
	for _, f := range q.waiting {
		if f.request.Responded() || !slices.Contains(f.parkedOn, q) {
			a.Failf("a member of share group %s that waits for records of %s does not wait any more", group, name)
		}
	}
	if q.state == nil {
		return
	}
	if q.state.NextDeadline(q.now()) != task.Never && !q.lockTimer.IsSet() {
		a.Failf("members of share group %s have records of %s, and nobody takes them back in time", group, name)
	}
	for _, u := range q.pendingAcks {
		if q.state.IsPersisted(u.changes) {
			a.Failf("a member of share group %s is not told that what it said of %s counts", group, name)
		}
	}
	q.state.Audit(a)
}
