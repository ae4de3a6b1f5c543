package tier

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// A leader deletes objects in three stages (rule R5). The low watermark shows that the replicas
// have the new log start offset. A start marker tells it to a replica that was offline and becomes
// the leader. After remote.log.delete.delay.ms, the objects that the marker covers are deleted.

// seenMarker is a start marker that exists or was superseded.
type seenMarker struct {
	StartMarker
	dueAt task.Instant // the delay counts from when this process first saw the marker
}

func (c *catalog) addMarker(k StartMarker, dueAt task.Instant) {
	if !slices.ContainsFunc(c.markers, func(seen seenMarker) bool { return seen.StartMarker == k }) {
		c.markers = append(c.markers, seenMarker{k, dueAt})
	}
}

// firstUnmarked returns the lowest offset that is in an object up to the leader epoch, and that no
// marker has given up.
func (c *catalog) firstUnmarked(epoch record.LeaderEpoch) record.Offset {
	first, marked, markedEpoch := noOffset, record.Offset(0), record.LeaderEpoch(-1)
	for i := 0; i < len(c.objects) && c.minBaseFrom(i) < first; i++ {
		o := &c.objects[i]
		if o.Epoch != markedEpoch {
			marked, markedEpoch = c.markedEnd(o.Epoch), o.Epoch
		}
		if o.Epoch <= epoch && marked < o.End {
			first = min(first, max(o.Base, marked))
		}
	}
	return first
}

// markedEnd returns the offset below which markers have given up the records of the leader epoch.
func (c *catalog) markedEnd(epoch record.LeaderEpoch) (end record.Offset) {
	for _, k := range c.markers {
		if k.Epoch >= epoch {
			end = max(end, k.Offset)
		}
	}
	return end
}

// firstCovered returns an object that the marker covers.
func (c *catalog) firstCovered(k StartMarker) (Object, bool) {
	below := c.objects[:c.firstAbove(k.Offset)]
	if i := slices.IndexFunc(below, k.covers); i >= 0 {
		return below[i], true
	}
	return Object{}, false
}

// firstSuperseded returns a marker that the given one makes redundant.
func (c *catalog) firstSuperseded(k StartMarker) (StartMarker, bool) {
	for _, other := range c.markers {
		if k.supersedes(other.StartMarker) {
			return other.StartMarker, true
		}
	}
	return StartMarker{}, false
}

// nextMarker returns the marker that first allows a deletion. Its dueAt is Never if there is none.
func (c *catalog) nextMarker() seenMarker {
	next := seenMarker{dueAt: task.Never}
	for _, k := range c.markers {
		if k.dueAt >= next.dueAt {
			continue
		}
		_, covers := c.firstCovered(k.StartMarker)
		if _, supersedes := c.firstSuperseded(k.StartMarker); covers || supersedes {
			next = k
		}
	}
	return next
}

// needsDeletion reports whether a leader has a marker to write or something to delete.
func (m *Manager) needsDeletion(s *replicaState) bool {
	c := s.catalog
	if c.isCurrent(s.Partition) {
		c.deleteAt = c.nextMarker().dueAt
	}
	low := s.LowWatermark()
	return s.summary.isKnown && low > s.summary.unmarked || m.needsFinalMarker(s, low) || c != nil && c.deleteAt <= m.env.Loop.Now()
}

// writeMarker stores the low watermark as a start marker, if that gives up any stored records.
func (m *Manager) writeMarker(t *task.Task, s *replicaState, c *catalog, epoch record.LeaderEpoch) error {
	if !m.isLeaderIn(s.Partition, epoch) {
		return errObsolete
	}
	plan := m.planOf(s)
	k := StartMarker{plan.start, epoch}
	if k.Offset <= c.firstUnmarked(epoch) && !m.needsFinalMarker(s, k.Offset) {
		return nil
	}
	if err := m.claimStore(t, plan.claim); err != nil {
		return err
	}
	if err := m.writeTopic(t, s.Log.TopicID); err != nil {
		return err
	}
	m.expectLateWrites(s)
	if mutant.On(mutant.DisableDeletesAll) && !s.Log.Config().Tiered {
		c.addMarker(StartMarker{s.Log.End(), epoch}, m.after(m.options.DeleteDelay))
	}
	if mutant.On(mutant.DeletedWithoutMarker) {
		c.addMarker(k, m.after(m.options.DeleteDelay))
		return nil
	}
	if err := m.store.put(t, c.prefix+k.Name(), nil); err != nil {
		return err
	}
	c.addMarker(k, m.after(m.options.DeleteDelay))
	m.env.Probe.Hit(simhook.ProbeStartMarkerWritten)
	return nil
}

// deleteCovered deletes the objects and markers that are due, or as many as one job may.
func (m *Manager) deleteCovered(t *task.Task, s *replicaState, c *catalog, epoch record.LeaderEpoch) error {
	for range m.env.Knobs.Of(simhook.KnobBackgroundPartitions) {
		k := c.nextMarker()
		if k.dueAt > m.env.Loop.Now() || c.conflict != nil || m.isForeignStore() || !m.isLeaderIn(s.Partition, epoch) {
			break
		}
		if err := m.store.health.pendingFailure(opDelete); err != nil {
			return err // other partitions need the worker meanwhile
		}
		if o, ok := c.firstCovered(k.StartMarker); ok {
			assert.AtMost(o.End, k.Offset, c.prefix, "a deleted object must end at or below its start marker")
			assert.AtMost(o.Epoch, k.Epoch, c.prefix, "a start marker must not delete an object of a later leader epoch")
			if err := m.deleteName(t, c.prefix+o.Name()); err != nil {
				return err
			}
			c.remove(o)
			continue
		}
		old, _ := c.firstSuperseded(k.StartMarker)
		if err := m.deleteName(t, c.prefix+old.Name()); err != nil {
			return err
		}
		c.markers = slices.DeleteFunc(c.markers, func(seen seenMarker) bool { return seen.StartMarker == old })
	}
	return nil
}

func (m *Manager) deleteName(t *task.Task, name string) error {
	m.store.health.awaitRetry(t, opDelete, maxBackoff) // without a slot, which listings need
	err := m.store.inBackground(t, opDelete, func(t *task.Task) error { return m.store.delete(t, name) })
	if err == nil {
		m.env.Probe.Hit(simhook.ProbeObjectDeleted)
	}
	return err
}
