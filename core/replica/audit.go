package replica

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/metadata"
)

// Audit compares the replicas with the image, which they were applied to, and looks whether everybody is told who waits for them.
func (m *Manager) Audit(a *assert.Audit, image *metadata.Image) {
	if m.stopped {
		return
	}
	if len(m.partitions) != m.byNumber.Len() {
		a.Wrong("there are %d replicas, and %d are found", m.byNumber.Len(), len(m.partitions))
	}
	named, paused := make(map[*fetcher]int), make(map[*Partition]int)
	for _, w := range m.backpressure.paused {
		paused[w.partition]++
	}
	if len(paused) > 0 && !m.backpressure.poll.IsSet() {
		a.Wrong("producers are paused, and no timer will resume them")
	}
	for _, p := range m.byNumber.All {
		known := image.Partition(p.Log.TopicID, p.ID)
		if m.partitions[Key{p.Log.TopicID, p.ID}] != p || known == nil || !slices.Contains(known.Replicas, m.self) {
			a.Wrong("%s is here, and the metadata do not say so", p.Log.Name)
			continue
		}
		p.auditMetadata(a, known)
		p.auditWaits(a)
		if p.pausedProducers != paused[p] {
			a.Wrong("paused producers of %s: counted %d, want %d", p.Log.Name, p.pausedProducers, paused[p])
		}
		if p.following.isNamed {
			named[p.following.by]++
		}
	}
	here := 0
	for _, t := range image.Topics.All {
		for _, p := range t.Partitions.All {
			if slices.Contains(p.Replicas, m.self) {
				here++
			}
		}
		m.auditSettings(a, t)
	}
	if here != m.byNumber.Len() {
		a.Wrong("the metadata give this broker %d replicas, and %d are here", here, m.byNumber.Len())
	}
	for leader, f := range m.fetchers.All {
		if f.named != named[f] {
			a.Wrong("broker %d is asked for %d partitions, and %d are counted", leader, named[f], f.named)
		}
	}
}

// auditMetadata compares what the replica keeps of the metadata with them.
func (p *Partition) auditMetadata(a *assert.Audit, known *metadata.Partition) {
	name := p.Log.Name
	if p.leader != known.Leader || int32(p.epoch) != known.LeaderEpoch || p.watch.partitionEpoch != known.PartitionEpoch ||
		!slices.Equal(p.isr, known.ISR) || !slices.Equal(p.replicas, known.Replicas) {
		a.Wrong("%s goes by leader %d in epoch %d.%d, with %d of %d in sync, and the metadata say %d, %d.%d, %d and %d",
			name, p.leader, p.epoch, p.watch.partitionEpoch, p.isr, p.replicas, known.Leader, known.LeaderEpoch, known.PartitionEpoch, known.ISR, known.Replicas)
	}
	if before := len(known.Before()); p.settled != before {
		a.Wrong("%s counts %d replicas for min.insync.replicas, and had %d before its move", name, p.settled, before)
	}
	if p.role != roleLeader {
		return
	}
	for _, id := range p.replicas {
		if _, has := p.followers.Get(id); has == (id == p.manager.self) {
			a.Wrong("%s is led here, and knows its follower %d: %t", name, id, has)
		}
	}
	if p.followers.Len() != len(p.replicas)-1 {
		a.Wrong("%s has %d followers, and %d replicas in all", name, p.followers.Len(), len(p.replicas))
	}
	for id, f := range p.followers.All {
		if f.stableEnd > p.Log.End() {
			a.Wrong("%s ends at %d, and its follower %d counts as having it up to %d", name, p.Log.End(), id, f.stableEnd)
		}
	}
}

// auditWaits looks for requests that wait for what has happened, and for replicas that nobody fetches any more.
func (p *Partition) auditWaits(a *assert.Audit) {
	name, f := p.Log.Name, &p.following
	for _, q := range []struct {
		of      string
		waits   *parked
		reached bool
	}{
		{"its stable end", &p.byStable, p.byStable.isDue(int64(p.Log.StableEnd()))},
		{"its high watermark", &p.byHW, p.byHW.isDue(int64(p.highWater))},
	} {
		if q.reached || q.waits.count() > 0 && p.role != roleLeader {
			a.Wrong("%d requests wait for %s of %s, and the first need not (led here: %t)", q.waits.count(), q.of, name, p.role == roleLeader)
		}
	}
	switch {
	case p.byLow.count() > 0 && p.manager.deleting.At(p.Log.Number) != p:
		a.Wrong("deletions of %s wait for replicas, and are not told when one is gone", name)
	case (p.role == roleFollower) != (f.by != nil):
		a.Wrong("%s follows: %t, and is fetched: %t", name, p.role == roleFollower, f.by != nil)
	case f.by != nil && f.isTouched && !slices.Contains(f.by.touched, p):
		a.Wrong("%s waits to be named to its leader, and is not on the list", name)
	case f.by != nil && f.isResting && !slices.ContainsFunc(f.by.resting, func(r rest) bool { return r.partition == p }):
		a.Wrong("%s is left out by its fetcher for ever", name)
	case f.by != nil && !f.isNamed && !f.isTouched && !f.isResting:
		a.Wrong("%s is not fetched, and nothing changes that", name)
	case p.watch.review && p.manager.changes.due.At(p.Log.Number) != p:
		a.Wrong("the replicas in sync of %s should change, and the controller will not be asked", name)
	}
}

// auditSettings compares what is kept of a topic's settings with them.
func (m *Manager) auditSettings(a *assert.Audit, t *metadata.Topic) {
	for id := range t.Partitions.All {
		p := m.partitions[Key{t.ID, id}]
		if p == nil {
			continue
		}
		if p.Rules != m.options.RulesOf(t.Name) || p.minISR != m.options.MinISROf(t.Name) || !p.Log.HasConfig(m.options.LogConfigOf(t.Name)) {
			a.Wrong("%s does not go by the settings of its topic", p.Log.Name)
		}
		return // the others get the same
	}
}

// count returns how many still wait.
func (q *parked) count() (n int) {
	for _, w := range q.rows[q.head:] {
		if w.on {
			n++
		}
	}
	return n
}

// isDue says whether somebody waits for an offset that is reached.
func (q *parked) isDue(reached int64) bool {
	return slices.ContainsFunc(q.rows[q.head:], func(w *Wait) bool { return w.on && int64(w.offset) <= reached })
}
