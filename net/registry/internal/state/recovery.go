package state

import "math"

// lostIDGap exceeds the ids that a registry has assigned in the lost part of a cluster's history.
const lostIDGap = 1_000_000

// SkipLostIDs returns the record that retires an id far above all others, for all contexts, unless
// the state already has it. clock is the time of the cluster's latest recovery in seconds. The id is
// the clock plus whole gaps. That identifies the record, and makes two recoveries from one backup
// differ (rule S31).
func (s *State) SkipLostIDs(clock int32) []Record {
	skipped := s.HighestID(globalContext)
	if skipped >= lostIDGap && skipped%lostIDGap == clock%lostIDGap {
		return nil
	}
	id := clock
	for id < lostIDGap {
		id += lostIDGap
	}
	for _, highest := range s.HighestIDs {
		// A context that has nearly run out of ids must not exhaust the others.
		for highest < math.MaxInt32-3*lostIDGap && id < highest+lostIDGap {
			id += lostIDGap
		}
	}
	if id <= skipped {
		return nil
	}
	return []Record{retirement{ID: id}.record(globalContext)}
}
