package tier

import (
	"barnabas/core/assert"
	"barnabas/core/record"
	"barnabas/core/task"
)

// evictableEnd returns the end of the segments below the limit that local retention no longer
// keeps, or the local start offset. Nothing above the last stable offset can be in the store.
func (m *Manager) evictableEnd(s *replicaState, limit record.Offset) record.Offset {
	l := s.Log
	if !m.isLive(s.Partition) {
		return l.LocalStart()
	}
	return l.EvictableEnd(m.env.Clock.Wall(), min(limit, s.LastStableOffset()))
}

// evict deletes the local segments that are due and that this broker has read back from the object
// store (rule R3). It reports whether a listing or a verification could free more.
func (m *Manager) evict(s *replicaState) (needsMaintenance bool) {
	l, c := s.Log, s.catalog
	due := m.evictableEnd(s, noOffset)
	if due <= l.LocalStart() {
		if c != nil {
			c.intactEnd = 0 // it would be out of date when more is due
		}
		return false
	}
	evictable, stored := l.LocalStart(), record.Offset(0)
	if c != nil && c.conflict == nil && !m.isForeignStore() {
		stored = min(c.tieredEnd(s.Partition), c.verifiedEnd(s.Partition), c.readBackEnd())
		evictable = m.evictableEnd(s, stored)
	}
	switch {
	case s.IsLeader() && c.isCurrent(s.Partition): // the catalog has all of the leader's uploads
		due = m.evictableEnd(s, c.tieredEnd(s.Partition))
	case s.IsLeader() && s.summary.isKnown:
		due = m.evictableEnd(s, s.summary.tieredEnd)
	}
	if evictable > l.LocalStart() {
		assert.AtMost(evictable, min(stored, c.intactEnd), l.Name,
			"only records that were read back from the object store may be evicted")
		m.useCatalog(s)
		s.Evict(evictable) // if it declines, the next visit tries again
	}
	return due > evictable
}

// prepareFollowerEviction lists and verifies the objects that hold a follower's due segments. A gap
// that outlasts the retries is left to the follower's uploads, because the leader may have evicted
// those records.
func (m *Manager) prepareFollowerEviction(t *task.Task, s *replicaState) error {
	c := m.useCatalog(s)
	if known := c.tieredEnd(s.Partition); known < m.evictableEnd(s, noOffset) {
		if err := m.listAbove(t, c, known); err != nil {
			return err
		}
		if c.tieredEnd(s.Partition) > known {
			s.maintenanceRetry.doublings = 0
		}
	}
	if err := m.verifyObjects(t, s, c, 0, m.evictableEnd(s, c.tieredEnd(s.Partition))); err != nil {
		return err
	}
	if err := m.readBack(t, s, c); err != nil {
		return err
	}
	end := c.tieredEnd(s.Partition)
	if end >= m.evictableEnd(s, noOffset) || m.evictableEnd(s, end) > min(c.verifiedEnd(s.Partition), max(c.readBackEnd(), s.Log.LocalStart())) {
		return nil
	}
	if s.maintenanceRetry.doublings == maxRetryDoublings {
		c.repairEnd = c.gapEnd(historyOf(s.Partition), end)
	}
	return errNotUploaded
}
