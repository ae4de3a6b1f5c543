package replica

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/metadata"
)

// Audit checks the replicas against the metadata image that was applied to them, and checks that no
// waiter has missed a wakeup.
func (m *Manager) Audit(a *assert.Audit, image *metadata.Image) {
	if m.stopped {
		return
	}
	if len(m.partitions) != m.byNumber.Len() {
		a.Failf("there are %d replicas, but the index has %d", m.byNumber.Len(), len(m.partitions))
	}
	named, paused := make(map[*fetcher]int), make(map[*Partition]int)
	for _, w := range m.backpressure.paused {
		paused[w.partition]++
	}
	if len(paused) > 0 && !m.backpressure.poll.IsSet() {
		a.Failf("producers are paused, and no timer will resume them")
	}
	for _, p := range m.byNumber.All {
		known := image.Partition(p.Log.TopicID, p.ID)
		if m.partitions[Key{p.Log.TopicID, p.ID}] != p || known == nil || !slices.Contains(known.Replicas, m.self) {
			a.Failf("%s has a local replica that is not in the metadata", p.Log.Name)
			continue
		}
		p.auditMetadata(a, known)
		p.auditWaiters(a)
		if p.pausedProducers != paused[p] {
			a.Failf("paused producers of %s: counted %d, want %d", p.Log.Name, p.pausedProducers, paused[p])
		}
		if p.fetchState.inSession {
			named[p.fetchState.fetcher]++
		}
	}
	here := 0
	for _, t := range image.Topics.All {
		for _, p := range t.Partitions.All {
			if slices.Contains(p.Replicas, m.self) {
				here++
			}
		}
		m.auditConfigs(a, t)
	}
	if here != m.byNumber.Len() {
		a.Failf("the metadata assigns %d replicas to this broker, but it has %d", here, m.byNumber.Len())
	}
	for leader, f := range m.fetchers.All {
		if f.sessionSize != named[f] {
			a.Failf("the fetch session with broker %d has %d partitions, but its counter is %d", leader, named[f], f.sessionSize)
		}
	}
	m.auditBookkeeping(a.For("replica bookkeeping"))
}

// auditMetadata checks the replica's cached metadata against the image.
func (p *Partition) auditMetadata(a *assert.Audit, known *metadata.Partition) {
	name := p.Log.Name
	if p.leader != known.Leader || int32(p.epoch) != known.LeaderEpoch || p.isrState.partitionEpoch != known.PartitionEpoch ||
		!slices.Equal(p.isr, known.ISR) || !slices.Equal(p.replicas, known.Replicas) {
		a.Failf("%s has leader %d, epochs %d.%d, ISR %d and replicas %d, but the metadata has %d, %d.%d, %d and %d",
			name, p.leader, p.epoch, p.isrState.partitionEpoch, p.isr, p.replicas, known.Leader, known.LeaderEpoch, known.PartitionEpoch, known.ISR, known.Replicas)
	}
	if before := len(known.Before()); p.replicationFactor != before {
		a.Failf("%s uses a replication factor of %d for min.insync.replicas, but had %d before its reassignment", name, p.replicationFactor, before)
	}
	if p.role != roleLeader {
		return
	}
	for _, id := range p.replicas {
		if _, has := p.followers.Get(id); has == (id == p.manager.self) {
			a.Failf("%s: the leader has wrong follower state for broker %d (present: %t)", name, id, has)
		}
	}
	if p.followers.Len() != len(p.replicas)-1 {
		a.Failf("%s has %d followers for %d replicas", name, p.followers.Len(), len(p.replicas))
	}
	for id, f := range p.followers.All {
		if f.durableEnd > p.Log.End() {
			a.Failf("%s has log end offset %d, but follower %d is recorded at %d", name, p.Log.End(), id, f.durableEnd)
		}
	}
}

// auditWaiters checks for requests that should have completed, and for followers that are no longer
// fetched.
func (p *Partition) auditWaiters(a *assert.Audit) {
	name, f := p.Log.Name, &p.fetchState
	for _, q := range []struct {
		of      string
		waits   *waitQueue
		reached bool
	}{
		{"the durable end offset", &p.durableWaits, p.durableWaits.hasDue(int64(p.Log.DurableEnd()))},
		{"the high watermark", &p.commitWaits, p.commitWaits.hasDue(int64(p.highWatermark))},
	} {
		if q.reached || q.waits.count() > 0 && p.role != roleLeader {
			a.Failf("%d requests wait for %s of %s, but the first should have completed (leader: %t)", q.waits.count(), q.of, name, p.role == roleLeader)
		}
	}
	switch {
	case p.deleteWaits.count() > 0 && p.manager.deleting.At(p.Log.Number) != p:
		a.Failf("%s has pending DeleteRecords requests, but is not registered for broker changes", name)
	case (p.role == roleFollower) != (f.fetcher != nil):
		a.Failf("%s: role and fetcher disagree (follower: %t, has fetcher: %t)", name, p.role == roleFollower, f.fetcher != nil)
	case f.fetcher != nil && f.isDirty && !slices.Contains(f.fetcher.dirty, p):
		a.Failf("%s is dirty, but is not in its fetcher's dirty list", name)
	case f.catchUp.phase != notQueued && !f.fetcher.catchUp.contains(p):
		a.Failf("%s takes turns to catch up, but is not in the queue", name)
	case f.fetcher != nil && f.isDelayed && !f.isComparing() && !f.catchUp.isSuspended() &&
		!slices.ContainsFunc(f.fetcher.delayed, func(r delayedPartition) bool { return r.partition == p }):
		a.Failf("%s is delayed, but is not in its fetcher's delayed list", name)
	case f.fetcher != nil && !f.inSession && !f.isDirty && !f.isDelayed:
		a.Failf("%s is not in the fetch session, and is neither dirty nor delayed", name)
	case p.isrState.changeQueued && p.manager.isrChanges.due.At(p.Log.Number) != p:
		a.Failf("%s has a queued ISR change that will never be sent", name)
	}
}

// auditConfigs checks the cached configs against the topic's current ones.
func (m *Manager) auditConfigs(a *assert.Audit, t *metadata.Topic) {
	for id := range t.Partitions.All {
		p := m.partitions[Key{t.ID, id}]
		if p == nil {
			continue
		}
		if p.Rules != m.options.ProduceConfigOf(t.Name) || p.minISR != m.options.MinISROf(t.Name, p.replicationFactor) || !p.Log.HasConfig(m.options.LogConfigOf(t.Name)) {
			a.Failf("%s does not use its topic's current config", p.Log.Name)
		}
		return // all partitions of a topic get the same configs
	}
}

// count returns the number of active waits.
func (q *waitQueue) count() (n int) {
	for _, w := range q.waits[q.head:] {
		if w.active {
			n++
		}
	}
	return n
}

// hasDue reports whether an active wait's offset has been reached.
func (q *waitQueue) hasDue(reached int64) bool {
	return slices.ContainsFunc(q.waits[q.head:], func(w *Wait) bool { return w.active && int64(w.offset) <= reached })
}
