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
		a.Failf("%d produce requests are waiting for journal space with no wakeup registered", n)
	}
	if a.Quiet && h.slicer.waiting.Len() > 0 {
		a.Failf("%d requests are still waiting for a time slice", h.slicer.waiting.Len())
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
			a.Failf("this broker leads %s but has no coordinator for it", p.Log.Name)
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
			a.Failf("fetch session %d is in the LRU list but is removed or not indexed", s.id)
		}
		if a.Quiet && s.replicaID < 0 && s.inFlight != nil {
			a.Failf("fetch session %d still has a parked fetch", s.id)
		}
		s.audit(a)
	}
	if partitions != all.partitionCount || len(all.byID) != len(all.lru) {
		a.Failf("fetch session cache: LRU list has %d sessions and %d consumer partitions, index has %d sessions, "+
			"partition counter is %d", len(all.lru), partitions, len(all.byID), all.partitionCount)
	}
}

// audit finds partitions that are neither dirty nor watched, which no fetch of the session would
// ever read again.
func (s *fetchSession) audit(a *assert.Audit) {
	if s.isUpdating || s.epoch == 1 || s.inFlight != nil && s.inFlight.state.isReading() {
		return // a time-sliced request is, or may be, working through the partitions
	}
	forgotten := 0
	for _, p := range s.partitions { //core:unordered only counts entries
		if !p.isDirty && p.watcher == nil {
			forgotten++
		}
	}
	if forgotten > 0 {
		a.Failf("%d partitions of fetch session %d are neither dirty nor watched", forgotten, s.id)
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
			a.Failf("share session of group %s, member %s is closed, has no connection, or indexes %d of its %d partitions",
				one.group, one.holder.Member, len(one.byID), count)
		}
	}
	if partitions != s.partitionCount {
		a.Failf("share sessions hold %d partitions, but the counter is %d", partitions, s.partitionCount)
	}
	if a.Quiet && s.byMember.Len()+s.connections.Len() > 0 {
		a.Failf("%d share sessions on %d connections are still open", s.byMember.Len(), s.connections.Len())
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
		a.Failf("share group %s still reads %s in a stale leader epoch", group, name)
	case q.members != members:
		a.Failf("%d members of share group %s read %s, but the counter is %d", members, group, name, q.members)
	case a.Quiet:
		a.Failf("%s is still loaded for share group %s, which has %d members on this broker", name, group, members)
	}
	if q.isClosed {
		return
	}
	for _, f := range q.waiting {
		if f.request.Responded() || !slices.Contains(f.parkedOn, q) {
			a.Failf("share group %s has a stale parked fetch on %s", group, name)
		}
	}
	if q.state == nil {
		return
	}
	if q.state.NextDeadline(q.now()) != task.Never && !q.lockTimer.IsSet() {
		a.Failf("share group %s holds acquired records of %s with no lock timer set", group, name)
	}
	for _, u := range q.pendingAcks {
		if q.state.IsPersisted(u.changes) {
			a.Failf("share group %s has a persisted acknowledgement for %s whose response was not sent", group, name)
		}
	}
	q.state.Audit(a)
}
