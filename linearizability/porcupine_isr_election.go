package linearizability

import (
	"slices"

	"barnabas/linearizability/replication"
)

// isrRecord identifies a record by the offset after it, and by the leader epoch that wrote it or
// replication.None. A log that has the record also has all before it.
type isrRecord struct {
	end   int64
	epoch int32
}

// isrLogs tracks the contents of one partition's logs.
type isrLogs struct {
	latest map[int32]*replication.ReplicaState // by broker: the last state of its newest process
	bases  map[int32]isrRecord                 // by leader epoch: the last record before it
}

func (l *isrLogs) add(s *replication.ReplicaState) {
	before := l.latest[s.Broker]
	if before != nil && before.BrokerEpoch > s.BrokerEpoch {
		return
	}
	if before != nil && s.Leader == s.Broker && s.LeaderEpoch > max(before.LeaderEpoch, before.LastEpoch) {
		l.bases[s.LeaderEpoch] = isrRecord{before.End, before.LastEpoch}
	}
	if s.Leader == s.Broker && len(s.ISR) == 0 && s.LastEpoch < s.LeaderEpoch { // it recovers from the object store
		l.bases[s.LeaderEpoch] = isrRecord{s.End, s.LastEpoch}
	}
	l.latest[s.Broker] = s
}

// recordBefore returns a replica's record before the offset.
func (l *isrLogs) recordBefore(s *replication.ReplicaState, end int64) isrRecord {
	for epoch := s.LastEpoch; ; {
		base, ok := l.bases[epoch]
		switch {
		case !ok || end <= s.Start:
			return isrRecord{end, replication.None}
		case base.end < end:
			return isrRecord{end, epoch}
		}
		epoch = base.epoch
	}
}

// has reports whether a replica has the record, or has deleted it.
func (l *isrLogs) has(s *replication.ReplicaState, want isrRecord) bool {
	got := l.recordBefore(s, want.end)
	return s.End >= want.end && (got == want || got.epoch == replication.None || want.epoch == replication.None)
}

// isrElection holds the logs at the time of an election.
type isrElection struct {
	logs    *isrLogs
	winner  *replication.ReplicaState
	members []*replication.ReplicaState // those that took part; none in an unclean election
	// isUncertain is set if the history shows only that at least one of members took part.
	isUncertain bool
}

// election returns the election between two records, or nil if there is none or it was not observed.
func (l *isrLogs) election(before, next *replication.PartitionState) *isrElection {
	if next.LeaderEpoch == before.LeaderEpoch || l.latest[next.Leader] == nil {
		return nil
	}
	e, members := &isrElection{logs: l, winner: l.latest[next.Leader]}, next.Compared
	if len(members) == 1 { // a lone member must wait for a second one (rule S10)
		members = slices.Concat(members, before.ISR, before.ELR)
	}
	if len(members) == 0 && !next.Recovering && next.Epoch == before.Epoch+1 {
		members = slices.Concat(before.ISR, before.ELR)
		e.isUncertain = before.Leader == replication.None && len(before.Unverified) > 0
	}
	for _, id := range members {
		if s := l.latest[id]; s != nil && (!e.isUncertain || s.LeaderEpoch == before.LeaderEpoch) {
			e.members = append(e.members, s)
		}
	}
	return e
}

// hadIntactMember reports whether a member with the committed record and no corruption took part.
func (e *isrElection) hadIntactMember(committed isrRecord) bool {
	intact := 0
	for _, s := range e.members {
		if !s.Corrupt && e.logs.has(s, committed) {
			intact++
		}
	}
	return intact > 0 && (!e.isUncertain || intact == len(e.members))
}
