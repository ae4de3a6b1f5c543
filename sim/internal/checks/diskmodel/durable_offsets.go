package diskmodel

import (
	"slices"
	"strings"

	"barnabas/sim/internal/checks/diskformat"
)

// writtenLog is what the commits that may not be durable yet say of a log.
type writtenLog struct {
	end int64 // after the written commits
	// awaitingSync has the submitted batches that are durable only when synced (rule S24), in order.
	awaitingSync []syncRequirement
}

type syncRequirement struct {
	sequence uint64
	base     int64
}

func (j *journalState) writtenOf(log uint64) *writtenLog {
	if j.written[log] == nil {
		j.written[log] = &writtenLog{}
	}
	return j.written[log]
}

// trackWritten records the log end offsets after a commit that is written, as all before it are.
func (j *journalState) trackWritten(c *commit) {
	for i := range c.entries {
		switch e := &c.entries[i]; e.Kind {
		case diskformat.Append, diskformat.Filed, diskformat.Written, diskformat.Truncate, diskformat.Reset, diskformat.Bootstrapped:
			j.writtenOf(e.Log).end = e.End
		}
	}
}

// trackSyncRequirement notes a batch of a transaction. Recovery would truncate it along with an
// earlier large append that the page cache has lost, so there must be none (rule S24).
func (m *Monitor) trackSyncRequirement(l *Log, e *entry) {
	w := m.journal.writtenOf(l.Number)
	isTransactional := e.batch.Attributes.IsTransactional() ||
		slices.ContainsFunc(e.large.Rows, func(row diskformat.Row) bool { return row.Attributes.IsTransactional() })
	switch {
	case e.Kind == diskformat.Truncate || e.Kind == diskformat.Reset || e.Kind == diskformat.Bootstrapped:
		w.awaitingSync = nil
	case isTransactional && (e.Kind == diskformat.Written || e.Kind == diskformat.Append && len(l.unsynced) > 0):
		m.reportf(NotDurable, "the transactional batch at offset %d of %s depends on a large append in the page cache", e.Base, l.Name)
	case e.Kind == diskformat.Append && (isTransactional || strings.HasPrefix(l.Name, "__transaction_state-")):
		w.awaitingSync = append(w.awaitingSync, syncRequirement{e.Moment.LastCommit(), e.Base})
	}
}

// DurableOffsets returns the highest start and end offsets that a log may call durable (rule S1). If
// acceptsWritten is set, as under durability=replicated, most batches need only be written. Requires:
// IsActive.
func (m *Monitor) DurableOffsets(log uint64, acceptsWritten bool) (start, end int64) {
	if l := m.durable.logs[log]; l != nil {
		start, end = l.Start, l.End
	}
	w := m.journal.written[log]
	if w == nil {
		return start, end
	}
	for len(w.awaitingSync) > 0 && w.awaitingSync[0].sequence <= m.journal.durableSequence {
		w.awaitingSync = w.awaitingSync[1:]
	}
	if !acceptsWritten {
		return start, end
	}
	if len(w.awaitingSync) > 0 {
		return start, max(end, min(w.end, w.awaitingSync[0].base))
	}
	return start, max(end, w.end)
}
