package diskmodel

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/sim/internal/checks/diskformat"
)

// checkSetAside checks that the records which a truncation removes are durable in a quarantine file
// (rule S26). A full disk excuses the copy, as do large appends that a power loss may have torn.
func (m *Monitor) checkSetAside(l *Log, end int64) {
	from := max(end, l.LocalStart)
	mayBeTorn := slices.ContainsFunc(l.unsynced, func(b unsyncedBatch) bool { return b.Base <= from && from < b.End })
	if from >= l.End || m.hasLackedSpace || mayBeTorn || m.MayWaiveCopies {
		return
	}
	ofLog := fmt.Sprintf("-%x-%d-", l.Topic, l.Partition)
	if slices.ContainsFunc(m.DamagedCopies, func(name string) bool { return namesOffsets(name, ofLog, from, l.End) }) {
		return
	}
	for _, path := range m.Disk.PeekFiles() {
		name := strings.TrimPrefix(path, m.Dir+"/")
		if strings.HasPrefix(name, "quarantine-") && strings.Contains(name, ofLog) && m.hasOffsets(name, from, l.End) {
			return
		}
	}
	m.reportf(NotSetAside, "offsets %d to %d of %s are truncated, but no durable quarantine file has them", from, l.End-1, l.Name)
}

// deletesUpTo reports whether a commit moves a log's start to at least the offset. That authorizes the
// removal of all earlier records (rule S26), so the broker may already have deleted their copy.
func deletesUpTo(entries []entry, log uint64, offset int64) bool {
	return slices.ContainsFunc(entries, func(e entry) bool {
		return e.Log == log && e.End >= offset && (e.Kind == diskformat.Reset || e.Kind == diskformat.StartMoved)
	})
}

// namesOffsets reports whether a quarantine file's name has the log, and a range that includes the offsets.
func namesOffsets(name, ofLog string, from, to int64) bool {
	_, rest, _ := strings.Cut(name, ofLog)
	var base, end int64
	_, err := fmt.Sscanf(rest, "%d-%d", &base, &end)
	return err == nil && base <= from && to <= end
}

// hasOffsets reports whether a durable file has intact batches from one offset to another.
func (m *Monitor) hasOffsets(name string, from, to int64) bool {
	file := m.open(name, durable)
	if file == nil {
		return false
	}
	for p := m.read(file, 0, file.Size()); from < to; {
		size, err := diskformat.CheckBatch(p)
		if err != nil || diskformat.ParseBatchHeader(p).Base > from {
			return false
		}
		from, p = max(from, diskformat.ParseBatchHeader(p).End), p[size:]
	}
	return true
}
