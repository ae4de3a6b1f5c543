// Package backlog tracks how long records have waited for groups whose positions do not move.
//
// It compares samples, which are taken when metrics are requested. A wait therefore begins with the
// first sample that sees it, and begins again on a group's next coordinator.
//
// An offset is not always a record. A consumer that has read everything may stay before transaction
// markers and aborted records forever, so a leader scans the offsets that follow such a position.
package backlog

import (
	"cmp"
	"slices"
	"time"
)

// ScanTime is how long a leader scans its logs for one sample. The next sample continues the scans.
const ScanTime = 250 * time.Millisecond

// NoOffset is the offset of a subscribed partition in which a group has no position yet.
const NoOffset = -1 << 63

// Position is a group's progress in one partition.
type Position struct {
	Group, Topic string
	Partition    int32
	Offset       int64 // the committed offset, a share partition's start offset, or NoOffset
	Completed    int64 // the offsets above Offset that a share group has finished
	IsShare      bool
}

// Log is what a sample has learned of a partition.
type Log struct {
	Start, End int64
	// IsKnown is false if no leader has supplied Start and End.
	IsKnown bool
	// MayHaveMarkers is false if the cluster has never had a transaction.
	MayHaveMarkers bool
	// HighestOffset is the highest offset of any group, as of before End was read.
	HighestOffset int64
	// If IsScanned is set, there is no record from ScanFrom to ScanTo. If they are equal, ScanFrom is
	// a record.
	IsScanned        bool
	ScanFrom, ScanTo int64
}

// Backlog is what a group has yet to read in one partition.
type Backlog struct {
	Lag          int64 // retained offsets, including transaction markers
	Expired      int64 // deleted offsets that may have been records
	WaitingSince int64 // since when records have waited at this position, in Unix milliseconds, or 0
	IsBeyondEnd  bool  // the group would skip the next records
}

type groupTopic struct{ group, topic string }

// state is what is remembered of a position for as long as it does not move.
type state struct {
	partition    int32
	hasRecord    bool // a scan has found a record at or after unread
	offset       int64
	unread       int64 // the first offset that may be an unread record
	waitingSince int64
}

// states has the positions that are not at the end of their logs, sorted by partition.
type states map[groupTopic][]state

func (all states) search(p Position) (key groupTopic, index int, found bool) {
	key = groupTopic{p.Group, p.Topic}
	index, found = slices.BinarySearchFunc(all[key], p.Partition, func(s state, partition int32) int {
		return cmp.Compare(s.partition, partition)
	})
	return key, index, found
}

// Tracker holds the result of the latest sample. The zero value has none.
type Tracker struct{ latest states }

// Sample is one pass over all positions. Several may be in progress.
type Sample struct {
	tracker        *Tracker
	previous, next states
}

// Begin starts a sample.
func (t *Tracker) Begin() *Sample { return &Sample{t, t.latest, make(states)} }

// Finish makes the sample the latest one. The positions that it has not observed are forgotten.
func (s *Sample) Finish() { s.tracker.latest = s.next }

// recall returns the position's previous state if it has not moved, and otherwise a new one.
func (s *Sample) recall(p Position) (_ state, isUnmoved bool) {
	if key, i, found := s.previous.search(p); found && s.previous[key][i].offset == p.Offset {
		return s.previous[key][i], true
	}
	return state{partition: p.Partition, offset: p.Offset, unread: p.Offset}, false
}

// ScanFrom returns the offset at which a scan for the position's next record would begin, which is
// negative if a scan would tell nothing new. It also reports whether the previous sample has taken
// the offsets there for waiting records.
func (s *Sample) ScanFrom(p Position) (from int64, isWaiting bool) {
	st, _ := s.recall(p)
	if st.hasRecord {
		return -1, true
	}
	return st.unread, st.waitingSince != 0
}

// Observe returns the backlog at a position. Call it once for each position.
func (s *Sample) Observe(p Position, log Log, nowMs int64) Backlog {
	st, isUnmoved := s.recall(p)
	if !log.IsKnown {
		if isUnmoved {
			s.remember(p, st)
		}
		return Backlog{WaitingSince: st.waitingSince}
	}
	st.skipNonRecords(log)
	switch hasWaitingRecords := max(st.unread, log.Start) < log.End; {
	case !hasWaitingRecords:
		st.waitingSince = 0
	case st.waitingSince == 0:
		st.waitingSince = nowMs
	}
	if p.Offset != log.End {
		s.remember(p, st)
	}

	b := Backlog{WaitingSince: st.waitingSince}
	if p.Offset == NoOffset {
		b.Lag = max(0, log.End-max(st.unread, log.Start))
		return b
	}
	b.Lag = max(0, log.End-max(p.Offset+p.Completed, log.Start))
	if p.Offset >= 0 {
		b.Expired = max(0, log.Start-st.unread)
	}
	// An offset that was committed after End was read may well exceed it.
	b.IsBeyondEnd = p.Offset > log.End && (isUnmoved || p.Offset == log.HighestOffset)
	return b
}

// skipNonRecords advances unread past the offsets that the group need not read.
func (st *state) skipNonRecords(log Log) {
	if st.offset == NoOffset && (st.unread == NoOffset || st.unread > log.End) {
		// The member may have begun at the end, so only the records that arrive from now on count.
		st.unread = log.End
	}
	switch {
	case st.hasRecord:
	case log.IsScanned && log.ScanTo == log.ScanFrom:
		st.hasRecord = st.unread <= log.ScanFrom
	case log.IsScanned && log.ScanFrom <= st.unread:
		st.unread = max(st.unread, log.ScanTo)
	}
	// A deleted offset cannot be scanned. A single one is most likely the marker after the last
	// record that the group has read.
	if !st.hasRecord && log.MayHaveMarkers && st.unread == st.offset && st.unread == log.Start-1 {
		st.unread = log.Start
	}
}

func (s *Sample) remember(p Position, st state) {
	if key, i, found := s.next.search(p); !found {
		s.next[key] = slices.Insert(s.next[key], i, st)
	}
}
