package state

import (
	"math"
	"time"
)

const (
	// lostIDGap exceeds how far the lost part of a cluster's history has run ahead of the known ids and
	// of the clock.
	lostIDGap = 1_000_000
	// maxSkippedID keeps a context that has nearly run out of ids from exhausting the others.
	maxSkippedID = math.MaxInt32 - 3*lostIDGap

	// skipOrigin is the start of 2025, in seconds. A clock beyond maxSkipSeconds after it is ignored.
	skipOrigin     = 1_735_689_600
	maxSkipSeconds = 1 << 30
	// skipPeriod bounds what one skip costs.
	skipPeriod = 1 << 16
)

// SkipLostIDs returns the record that retires an id far above all others, for all contexts, unless
// the state already has it. clock is the time of the cluster's latest recovery in seconds. The id is
// the clock plus whole gaps. That identifies the record, and makes two recoveries from one backup
// differ (rule S31).
func (s *State) SkipLostIDs(clock int32) []Record {
	for skipped := range s.retired.from(ID{globalContext, lostIDGap}) {
		if skipped.Context != globalContext {
			break
		}
		if skipped.Number%lostIDGap == clock%lostIDGap {
			return nil
		}
	}
	id := clock
	for above := max(s.highestSkippable(), clock) + lostIDGap; id < above; {
		id += lostIDGap
	}
	return s.skipTo(id)
}

// SkipByClock returns the record that retires the ids that may have been assigned before an unnoticed
// rollback, for all contexts (rule S57).
//
// The id is at least the seconds since 2025, which exceeds all that a registry had assigned a day
// earlier. The random number separates two skips that are closer together, or whose clock is wrong
// or has returned with a snapshot.
func (s *State) SkipByClock(now time.Time, random uint32) []Record {
	lowest := int64(s.highestSkippable()) + 1
	if seconds := now.Unix() - skipOrigin; seconds < maxSkipSeconds {
		lowest = max(lowest, seconds)
	}
	return s.skipTo(int32(lowest + int64(random%skipPeriod)))
}

// LastSkip returns the id after which the current run of consecutive ids began, or -1 if no id was
// ever assigned.
func (s *State) LastSkip() int32 {
	for range s.HighestIDs {
		return s.HighestID(globalContext)
	}
	return -1
}

// highestSkippable returns the highest id of the contexts that have room for a skip.
func (s *State) highestSkippable() (id int32) {
	for _, highest := range s.HighestIDs {
		if highest < maxSkippedID {
			id = max(id, highest)
		}
	}
	return id
}

func (s *State) skipTo(id int32) []Record {
	if id <= s.HighestID(globalContext) {
		return nil
	}
	return []Record{retirement{ID: id}.record(globalContext)}
}
