package budget

import (
	"slices"
	"sort"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
)

// CommitPoint is the highest offset ever committed in a partition, with the leader epoch of its
// last record.
type CommitPoint struct {
	End              record.Offset
	WrittenInEpoch   record.LeaderEpoch // -1 if the log no longer had that leader epoch
	CommittedInEpoch record.LeaderEpoch // may be later than WrittenInEpoch
}

// history is the committed history of a partition.
type history struct {
	CommitPoint
	epochs []epochRange // contiguous from offset 0, oldest first
	times  []commitTime // oldest first; only in compound plans

	hasLostRecords bool // Uncommit has lowered the commit point
}

// commitTime is when a partition's commit point reached an offset.
type commitTime struct {
	end record.Offset
	at  task.Instant
}

// epochRange is the committed records that were written in one leader epoch.
type epochRange struct {
	epoch record.LeaderEpoch
	end   record.Offset
}

// IsCommitted reports whether the record that was written at the offset in the epoch is committed.
func (m *Obligations) IsCommitted(key view.LogKey, offset record.Offset, epoch record.LeaderEpoch) bool {
	epochs := m.historyOf(key).epochs
	at := slices.IndexFunc(epochs, func(r epochRange) bool { return offset < r.end })
	return at >= 0 && epochs[at].epoch == epoch
}

// CommitPoint returns the partition's commit point, which is zero before its first commit.
func (m *Obligations) CommitPoint(key view.LogKey) CommitPoint {
	if h := m.histories[key]; h != nil {
		return h.CommitPoint
	}
	return CommitPoint{}
}

// Committed returns the highest high watermark that any leader of the partition has had.
func (m *Obligations) Committed(key view.LogKey) record.Offset { return m.CommitPoint(key).End }

func (m *Obligations) historyOf(key view.LogKey) *history {
	if m.histories[key] == nil {
		m.histories[key] = new(history)
	}
	return m.histories[key]
}

// Commit records a new commit point. epochAt returns the leader epoch of a newly committed offset.
func (m *Obligations) Commit(key view.LogKey, point CommitPoint, epochAt func(record.Offset) record.LeaderEpoch) {
	h := m.historyOf(key)
	for offset := h.End; offset < point.End; {
		r := epochRange{epoch: epochAt(offset)}
		r.end = offset + record.Offset(sort.Search(int(point.End-offset), func(i int) bool { return epochAt(offset+record.Offset(i)) != r.epoch }))
		if last := len(h.epochs) - 1; last >= 0 && h.epochs[last].epoch == r.epoch {
			h.epochs = h.epochs[:last]
		}
		h.epochs, offset = append(h.epochs, r), r.end
	}
	h.CommitPoint = point
	if m.Plan.Compound {
		h.times = append(h.times, commitTime{point.End, m.Now()})
	}
}

// Uncommit releases the partition's records from the offset on. It returns when the first of them
// was committed, which only compound plans record, or Never.
func (m *Obligations) Uncommit(key view.LogKey, end record.Offset) task.Instant {
	h := m.historyOf(key)
	h.hasLostRecords = h.hasLostRecords || end < h.End
	h.End, h.WrittenInEpoch = end, -1
	if last := slices.IndexFunc(h.epochs, func(r epochRange) bool { return r.end >= end }); last >= 0 {
		h.epochs[last].end, h.epochs = end, h.epochs[:last+1]
	}
	first := slices.IndexFunc(h.times, func(t commitTime) bool { return t.end > end })
	if first < 0 {
		return task.Never
	}
	at := h.times[first].at
	h.times = h.times[:first]
	return at
}

// HasLostCommitted reports whether an unclean election or a blackout has taken committed records of
// the partition.
func (m *Obligations) HasLostCommitted(key view.LogKey) bool {
	h := m.histories[key]
	return h != nil && h.hasLostRecords
}

// LoseUnsynced lowers the commit points and promises to what survives a blackout. synced has the
// synced end offsets of each broker. It returns the result of Uncommit for each partition that may
// lose records.
func (m *Obligations) LoseUnsynced(synced []map[view.LogKey]record.Offset, alwaysSynced map[view.LogKey]bool) map[view.LogKey]task.Instant {
	committedAt := make(map[view.LogKey]task.Instant)
	for key, h := range m.histories {
		if end := m.syncedEnd(key, synced); end < h.End && !alwaysSynced[key] {
			committedAt[key] = m.Uncommit(key, end)
		}
	}
	for i, b := range m.Brokers {
		for key := range m.directoryOf(b).promised {
			if !alwaysSynced[key] {
				m.Retract(b, key, synced[i][key])
			}
		}
	}
	return committedAt
}

// syncedEnd returns the offset up to which every replica that may be elected has synced the
// partition. That includes replicas that have caught up, because a pending change may add them to
// the ISR.
func (m *Obligations) syncedEnd(key view.LogKey, synced []map[view.LogKey]record.Offset) record.Offset {
	if !m.IsCluster() {
		return synced[0][key]
	}
	end, p := m.Committed(key), m.Partition(key)
	if p == nil {
		return 0 // the topic was deleted
	}
	for _, id := range p.Replicas {
		if b := m.Broker(id); !b.HasNewDisk && (p.IsInISROrELR(id) || m.Promised(b, key) >= m.Committed(key)) {
			end = min(end, synced[id-1][key])
		}
	}
	return end
}
