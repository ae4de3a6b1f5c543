package replication

import "slices"

// The steps of the replicas. A replica acts on the metadata that it has applied, which may be
// arbitrarily old.

// Open is the step in which a process opens its replica: after a restart, or when a reassignment
// adds it. The log may have lost anything, provided that the controller no longer trusts it.
func (m *Model) Open(next Replica) Rule {
	next.Epoch, next.Pending = None, 0
	old := m.Replica(next.Broker, next.BrokerEpoch)
	if old != nil {
		b := m.Broker(next.Broker)
		kept, _ := m.Shared(old.Log, next.Log)
		hasLost := kept < old.DurableEnd && old.Start < old.DurableEnd
		if m.breaks(DistrustAfterLoss, !hasLost || b.DistrustedEpoch > old.BrokerEpoch || b.RemovedIn > old.Epoch) {
			return DistrustAfterLoss
		}
	}
	if old != nil && old.BrokerEpoch == next.BrokerEpoch {
		*old = next
	} else {
		m.Replicas = append(m.Replicas, next)
	}
	return Legal
}

// Learn is the step in which a replica applies a newer version of the metadata. A new leader keeps
// its whole log.
func (m *Model) Learn(r *Replica, epoch int32) Rule {
	before, next, b := m.Version(r.Epoch), m.Version(epoch), m.Broker(r.Broker)
	isRegistered := b.Epoch == r.BrokerEpoch
	if next == nil || m.breaks(ApplyMetadata, epoch > r.Epoch && (!isRegistered || epoch >= b.RegisteredIn)) {
		return ApplyMetadata
	}
	if next.Leader == r.Broker && (before == nil || before.LeaderEpoch != next.LeaderEpoch || before.Leader != r.Broker) {
		isNew := m.Term(next.LeaderEpoch) == nil && (!isRegistered || next.LeaderEpoch > b.RegisteredInLeaderEpoch)
		if next.LeaderEpoch <= r.Log.Epoch || m.breaks(LeadNewEpoch, isNew) {
			return LeadNewEpoch
		}
		m.Terms = append(m.Terms, Term{next.LeaderEpoch, r.Log, r.Start, r.Log.End, r.Committed})
	}
	r.Epoch, r.Pending = epoch, 0
	m.publish(r)
	return Legal
}

// Append is the step in which a log grows: a leader appends its own records, and a follower copies
// those of its leader. The records are not durable yet.
func (m *Model) Append(r *Replica, to Log) Rule {
	v := m.Version(r.Epoch)
	switch t := m.Term(v.LeaderEpoch); {
	case v.Leader == r.Broker:
		if m.breaks(LeaderAppends, to.Epoch == v.LeaderEpoch) {
			return LeaderAppends
		}
	case v.Leader != 0 && !m.Observed.Has(v.Leader):
	case t == nil || to.End > t.End:
		return CopyLeader
	default:
		if m.breaks(CopyLeader, m.isPrefix(r.Log, t) && m.isPrefix(to, t)) {
			return CopyLeader
		}
	}
	r.Log = to
	m.publish(r)
	return Legal
}

// Truncate is the step in which a follower removes a suffix of its log. It may also drop records
// that its leader has deleted. It may drop all if it is corrupt, or if its leader lacks a record
// that an earlier leader committed: a log is truncated exactly only above its high watermark. A
// follower that lacks a committed record may also copy records again.
func (m *Model) Truncate(r *Replica, end int64) Rule {
	v := m.Version(r.Epoch)
	switch t := m.Term(v.LeaderEpoch); {
	case v.Leader == r.Broker:
		if m.breaks(LeaderAppends, false) {
			return LeaderAppends
		}
	case r.Corrupt && !v.ISR.Has(r.Broker), v.Leader != 0 && !m.Observed.Has(v.Leader):
	case t == nil:
		if m.breaks(KeepShared, false) {
			return KeepShared
		}
	default:
		shared, isExact := m.Shared(r.Log, t.Log())
		isDeleted := !isExact || shared <= max(t.Start, r.Start)
		isLegal := end >= shared || isDeleted || m.isCommitted(r.Log, shared+1, v.LeaderEpoch-1) || m.copiesAgain(r, t, end)
		if m.breaks(KeepShared, isLegal) {
			return KeepShared
		}
	}
	r.Log = m.Prefix(r.Log, end)
	r.Start, r.DurableEnd, r.Committed = min(r.Start, end), min(r.DurableEnd, end), min(r.Committed, end)
	m.publish(r)
	return Legal
}

// rebuiltEpochGap is the least number of leader epochs that a rebuilt quorum skips.
const rebuiltEpochGap = 500_000

// copiesAgain reports whether a follower that lacks a committed record gives up its whole log (rule
// S33), or records from before a rebuilt quorum (rule S34). Compaction, which the model does not see,
// can require either.
func (m *Model) copiesAgain(r *Replica, leader *Term, end int64) bool {
	lacksCommitted := m.isCommitted(leader.Log(), r.Log.End+1, leader.LeaderEpoch)
	return lacksCommitted && (end <= r.Start || leader.LeaderEpoch-r.Log.Epoch > rebuiltEpochGap)
}

// Skip is the step in which a follower empties its log and continues at its leader's log start.
func (m *Model) Skip(r *Replica, start int64) Rule {
	v := m.Version(r.Epoch)
	t := m.Term(v.LeaderEpoch)
	isDeleted := t != nil && start <= t.Start || !m.Observed.Has(v.Leader)
	if m.breaks(CopyLeader, v.Leader != r.Broker && isDeleted) {
		return CopyLeader
	}
	r.Log, r.Start, r.DurableEnd, r.Committed = Log{None, start}, start, start, start
	m.publish(r)
	return Legal
}

// recoverLog is a step of an uncleanly elected leader that does not serve yet (rule R12). It may replace
// its log with one that an earlier leader has committed, and then append transaction markers.
func (m *Model) recoverLog(r *Replica, s *ReplicaState) Rule {
	t, next := m.Term(s.LeaderEpoch), Log{s.LastEpoch, s.End}
	isCommitted := func(end int64) bool { return m.isCommitted(next, end, t.LeaderEpoch-1) }
	if next.Epoch != t.LeaderEpoch {
		shared, _ := m.Shared(next, r.Log)
		if m.breaks(LeaderAppends, t.End == t.Base.End && (shared == next.End || isCommitted(next.End))) {
			return LeaderAppends
		}
		t.Base = next
	}
	if m.breaks(FollowCommitted, s.HighWatermark <= r.Committed || isCommitted(s.HighWatermark)) {
		return FollowCommitted
	}
	if m.breaks(OffsetsInOrder, s.Start <= s.HighWatermark && s.HighWatermark <= s.DurableEnd && s.DurableEnd <= s.End) {
		return OffsetsInOrder
	}
	r.Log, r.Start, r.DurableEnd, r.Committed, r.Corrupt = next, s.Start, s.DurableEnd, s.HighWatermark, s.Corrupt
	m.publish(r)
	return Legal
}

// Sync is the step in which records become durable.
func (m *Model) Sync(r *Replica, durableEnd int64) Rule {
	if m.breaks(OffsetsInOrder, r.DurableEnd <= durableEnd && durableEnd <= r.Log.End) {
		return OffsetsInOrder
	}
	r.DurableEnd = durableEnd
	m.publish(r)
	return Legal
}

// Delete is the step in which retention or DeleteRecords advances the log start.
func (m *Model) Delete(r *Replica, start int64) Rule {
	if m.breaks(OffsetsInOrder, r.Start <= start && start <= r.Committed) {
		return OffsetsInOrder
	}
	r.Start = start
	m.publish(r)
	return Legal
}

// Advance is the step in which a replica raises its high watermark. On a leader it commits records.
func (m *Model) Advance(r *Replica, to int64) Rule {
	v := m.Version(r.Epoch)
	switch {
	case m.breaks(OffsetsInOrder, to <= r.DurableEnd):
		return OffsetsInOrder
	case v.Leader != r.Broker:
		if m.breaks(FollowCommitted, to > r.Committed && m.isCommitted(r.Log, to, v.LeaderEpoch) || !m.Observed.Has(v.Leader)) {
			return FollowCommitted
		}
	case m.breaks(LeaderAppends, to > r.Committed):
		return LeaderAppends
	case m.breaks(CommitOnMinISR, v.HasMinISR()):
		return CommitOnMinISR
	default:
		for id := range ((v.ISR | r.Pending) & m.Observed &^ r.Broker).All {
			if m.breaks(CommitOnISR, m.fetched(v.LeaderEpoch, id, None) >= to) {
				return CommitOnISR
			}
		}
	}
	r.Committed = to
	m.publish(r)
	return Legal
}

// Process is a member of a proposed ISR.
type Process struct {
	Broker Set
	Epoch  int64
}

// Propose is the step in which a leader sends AlterPartition. It may leave out any follower.
func (m *Model) Propose(r *Replica, isr []Process) Rule {
	v := m.Version(r.Epoch)
	if v == nil || v.Leader != r.Broker {
		return LeaderProposes
	}
	p := Proposal{Epoch: v.Epoch}
	needed := max(r.Committed, m.Term(v.LeaderEpoch).Base.End)
	joining := m.Observed &^ (v.ISR &^ v.Unverified)
	for _, member := range isr {
		if joining.Has(member.Broker) && m.breaks(JoinCaughtUp, m.fetched(v.LeaderEpoch, member.Broker, member.Epoch) >= needed) {
			return JoinCaughtUp
		}
		p.ISR |= member.Broker
		p.Stale = p.Stale || member.Epoch != m.Broker(member.Broker).Epoch
	}
	// From now on only the fetches of the named process count for a joining replica.
	m.Fetches = slices.DeleteFunc(m.Fetches, func(f Fetch) bool {
		return f.LeaderEpoch == v.LeaderEpoch && joining.Has(f.Broker) &&
			slices.ContainsFunc(isr, func(member Process) bool { return member.Broker == f.Broker && member.Epoch > f.BrokerEpoch })
	})
	r.Pending |= p.ISR &^ v.ISR
	if !slices.Contains(m.Proposals, p) {
		m.Proposals = append(m.Proposals, p)
	}
	return Legal
}

// SetPending is the step in which a leader changes which additional replicas it waits for.
func (m *Model) SetPending(r *Replica, pending Set) Rule {
	if m.breaks(KeepPending, pending.Has(r.Pending)) {
		return KeepPending
	}
	r.Pending = pending
	return Legal
}

// publish records what a replica can send in its new state: a leader its log, and a follower a
// fetch request.
func (m *Model) publish(r *Replica) {
	v := m.Version(r.Epoch)
	t := m.Term(v.LeaderEpoch)
	if v.Leader == r.Broker {
		t.Start, t.End, t.Committed = r.Start, r.Log.End, r.Committed
		return
	}
	if r.Start == r.Log.End {
		r.Log.Epoch = None // an empty log is a prefix of any other
	}
	if v.Leader == 0 || !v.Replicas.Has(r.Broker) {
		return
	}
	next := Fetch{r.Broker, r.BrokerEpoch, v.LeaderEpoch, r.Log, r.DurableEnd}
	for i := len(m.Fetches) - 1; i >= 0; i-- {
		if f := &m.Fetches[i]; f.Broker == r.Broker && f.BrokerEpoch == r.BrokerEpoch && f.LeaderEpoch == v.LeaderEpoch {
			if t == nil || m.acknowledged(&next, t) >= m.acknowledged(f, t) {
				*f = next
			}
			return
		}
	}
	m.Fetches = append(m.Fetches, next)
}

// isPrefix reports whether a log is a prefix of the leader's. Deleted records are not compared.
func (m *Model) isPrefix(l Log, t *Term) bool {
	shared, _ := m.Shared(l, t.Log())
	return shared == l.End || l.End <= t.Start
}

// acknowledged returns how much of the leader's log a fetch proves to be durable on the follower,
// or None if the follower has diverged.
func (m *Model) acknowledged(f *Fetch, t *Term) int64 {
	if !m.isPrefix(f.Log, t) {
		return None
	}
	return f.DurableEnd
}

// fetched returns the highest offset that a process of the broker has acknowledged in a leader
// epoch, or None. A broker epoch of None matches every process.
func (m *Model) fetched(leaderEpoch int32, broker Set, brokerEpoch int64) int64 {
	end := int64(None)
	for i := range m.Fetches {
		f := &m.Fetches[i]
		if f.LeaderEpoch == leaderEpoch && f.Broker == broker && (brokerEpoch == None || f.BrokerEpoch == brokerEpoch) {
			end = max(end, m.acknowledged(f, m.Term(leaderEpoch)))
		}
	}
	return end
}

// isCommitted reports whether the leader of an epoch up to the given one has committed the log's
// records below the offset.
func (m *Model) isCommitted(l Log, end int64, leaderEpoch int32) bool {
	for i := len(m.Terms) - 1; i >= 0; i-- {
		t := &m.Terms[i]
		if shared, _ := m.Shared(l, t.Log()); t.LeaderEpoch <= leaderEpoch && end <= min(shared, t.Committed) {
			return true
		}
	}
	return false
}
