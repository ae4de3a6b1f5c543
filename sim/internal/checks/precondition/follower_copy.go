package precondition

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/violation"
)

// This file checks the clean end and the purged end that a follower stores with a leader's records
// (rule S33). A wrong one does harm only if the copy later continues past a purge.

// copySource is what a log may store once it has the records of a fetch response.
type copySource struct {
	maxCleanEnd, minPurgedEnd record.Offset
}

// copySourceOf must be called before the response is applied. A log is only as clean as the least
// compacted of its sources, and the earlier ones count only if this leader shares their history.
func copySourceOf(log *storage.Log, row *protocol.FetchPartitionData) copySource {
	s := copySource{maxCleanEnd: record.Offset(row.CleanEnd.Offset)}
	if log.Start() < log.End() {
		stored := storage.MatcherOf(log).CopiedCleanEnd().Offset
		s.maxCleanEnd = min(s.maxCleanEnd, stored, record.Offset(row.CleanEnd.ConfirmedOffset))
	}
	if int64(log.End()) < row.Purges.EndOffset {
		s.minPurgedEnd = record.Offset(row.Purges.EndOffset)
	}
	return s
}

// checkCopiedEnds checks a follower that may have appended the records of its last response.
func (p *Process) checkCopiedEnds(r *replica.Partition) {
	s, log := p.stateOf(r), r.Log
	hasAppended := s.matchedOn != nil && log.End() > s.endAtResponse && log.LocalStart() < log.End()
	if !hasAppended || s.fetchedIn != epochOf(r) {
		return
	}
	// A clean end that the log had already reached says nothing about the new records.
	cleanEnd := storage.MatcherOf(log).CopiedCleanEnd().Offset
	if cleanEnd > s.endAtResponse && !p.require(unjustifiedReplicaStep, cleanEnd <= s.source.maxCleanEnd) {
		p.reportf(unjustifiedReplicaStep,
			"stores clean end %d for %s, but the sources of its records through offset %d are clean only below %d (rule S33)",
			cleanEnd, violation.Partition(log.Name), violation.Offset(log.End()-1), s.source.maxCleanEnd)
	}
	if purgedEnd, _ := storage.MatcherOf(log).Purged(); purgedEnd < s.source.minPurgedEnd {
		p.reportf(unjustifiedReplicaStep,
			"stores purged end %d for %s, but has copied offset %d from a log that is purged below %d (rule S33)",
			purgedEnd, violation.Partition(log.Name), violation.Offset(log.End()-1), s.source.minPurgedEnd)
	}
}
