package diskmodel

import (
	"maps"
	"slices"
	"time"

	"barnabas/core/task"
)

// backlogs tracks how long journaled batches wait for their writeback (rule J41). Only the time in
// which the disk is idle counts, so a slow disk needs no excuse.
type backlogs struct {
	oldest    map[string]backlog // by partition directory; the first append since its last write
	idleTime  time.Duration
	idleSince task.Instant // when the last operation ended, if none is in flight
}

type backlog struct {
	log       uint64
	base, end int64
	idleTime  time.Duration // of the disk, at the append
}

// backlogSlack is added to twice the limit, for paced I/O and for a process with a slow clock.
const backlogSlack = 2 * time.Second

// idleTime returns for how long the disk has had no operation in flight.
func (m *Monitor) idleTime() time.Duration {
	if len(m.inFlight) > 0 {
		return m.backlogs.idleTime
	}
	return m.backlogs.idleTime + m.Now().Sub(m.backlogs.idleSince)
}

func (m *Monitor) trackBacklog(l *Log, e *entry) {
	if _, isWaiting := m.backlogs.oldest[l.Name]; !isWaiting {
		m.backlogs.oldest[l.Name] = backlog{l.Number, e.Base, e.End, m.idleTime()}
	}
}

// checkBacklogs checks that the writeback of each batch begins in time. The process has run without a
// pause since the given time.
func (m *Monitor) checkBacklogs(since task.Instant) {
	limit, idleTime := 2*m.BacklogAge+backlogSlack, m.idleTime()
	if m.Now().Sub(since) <= limit || idleTime <= limit || m.hasLackedSpace || m.hasFailedOperation {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(m.backlogs.oldest)) {
		b := m.backlogs.oldest[name]
		if idleTime-b.idleTime <= limit {
			continue
		}
		delete(m.backlogs.oldest, name)
		l := m.submitted.logs[b.log]
		if l != nil && m.isIntact(name) && max(l.syncedEnd, l.LocalStart) <= b.base && b.end <= l.End {
			m.reportf(Overdue, "the writeback of offset %d of %s has not begun within %v (rule J41)", b.base, name, limit)
		}
	}
}
