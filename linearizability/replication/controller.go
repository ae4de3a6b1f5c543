package replication

import "slices"

// The steps of the controller. They say which changes are safe, not which one to choose: it may
// remove any replica from the ISR, mark any as unverified, and elect any complete one at any time.

// Commit is the step in which the controller commits the next version of the metadata. One record
// may combine a change of the ISR, an election and a step of a reassignment.
func (m *Model) Commit(next Metadata) Rule { return m.CommitComparison(next, 0) }

// CommitComparison is Commit for the result of a log comparison in which the given members took part.
func (m *Model) CommitComparison(next Metadata, compared Set) Rule {
	if rule := m.checkVersion(&next); rule != Legal {
		return rule
	}
	if len(m.Versions) > 0 {
		before := m.Current()
		if rule := m.checkChange(before, &next, compared); rule != Legal {
			return rule
		}
		if next.LeaderEpoch > before.LeaderEpoch && m.withCommitted(next.Leader) != next.Leader {
			m.lossAcceptedIn = next.LeaderEpoch
		}
		for id := range (before.Replicas &^ next.Replicas).All {
			m.Broker(id).RemovedIn = next.Epoch
		}
	}
	m.Versions = append(m.Versions, next)
	return Legal
}

// SetMinISR is the step in which min.insync.replicas changes. That is no new partition epoch, so
// the leader may use either value.
func (m *Model) SetMinISR(minISR int) Rule {
	v := *m.Current()
	v.MinISR = min(v.MinISR, minISR)
	if rule := m.checkVersion(&v); rule != Legal {
		return rule
	}
	*m.Current() = v
	return Legal
}

// Register is the step in which the controller registers a new process of a broker. Changes of the
// partition that the registration causes are committed before it.
func (m *Model) Register(id Set, brokerEpoch int64) {
	b := m.Broker(id)
	b.Epoch = brokerEpoch
	if len(m.Versions) == 0 {
		return
	}
	v := m.Current()
	b.RegisteredIn, b.RegisteredInLeaderEpoch = v.Epoch, v.LeaderEpoch
	if !v.Complete().Has(id) || v.Replicas == id {
		b.DistrustedEpoch = brokerEpoch
	}
	for i := range m.Proposals {
		if p := &m.Proposals[i]; p.ISR.Has(id) {
			p.Stale = true
		}
	}
}

// checkVersion checks the rules that concern a single version.
func (m *Model) checkVersion(v *Metadata) Rule {
	switch {
	case m.breaks(WellFormed, v.Replicas.Has(v.Members()|v.Adding) && v.ISR&v.ELR == 0 && v.Members().Has(v.Unverified)):
		return WellFormed
	case m.breaks(LeaderInISR, (v.ISR &^ v.Unverified).Has(v.Leader)):
		return LeaderInISR
	case m.breaks(ELROnlyBelowMin, v.ELR == 0 || v.Leader == 0 || v.MinISR == 0 || !v.HasMinISR()):
		return ELROnlyBelowMin
	}
	return Legal
}

// checkChange checks the rules that relate a version to the one before it.
func (m *Model) checkChange(before, next *Metadata, compared Set) Rule {
	isRemoval := !next.Replicas.Has(before.Replicas)
	bump := next.LeaderEpoch - before.LeaderEpoch
	isConsecutive := before.Epoch != None && next.Epoch == before.Epoch+1
	switch {
	case m.breaks(WellFormed, bump >= 0 && (next.Epoch > before.Epoch || next.Epoch == None)):
		return WellFormed
	case m.breaks(NewLeaderEpoch, bump > 0 || next.Leader == before.Leader && !isRemoval):
		return NewLeaderEpoch
	case !isConsecutive:
		return Legal // the records in between were not observed
	case m.breaks(NewLeaderEpoch, bump <= 1):
		return NewLeaderEpoch
	case m.restoresELR(*next):
		return Legal
	case m.breaks(ELRFromMembers, before.Members().Has(next.ELR)):
		return ELRFromMembers
	case m.breaks(KeepComplete, !isRemoval || next.ISR&^next.Unverified != 0):
		return KeepComplete
	}
	// The promoted replicas are those that the controller trusts more than before.
	promoted := next.ISR&^before.ISR | before.Unverified&next.Complete()
	switch {
	case promoted == 0:
		return Legal
	case bump > 0 && next.Leader != 0:
		return m.checkElection(before, next, promoted, compared)
	}
	return m.checkProposed(before, next, promoted)
}

// restoresELR reports whether the next version undoes the current one, while there is no leader and
// no broker has registered. A change of min.insync.replicas clears all ELRs with one record, and
// then restores those of the leaderless partitions.
func (m *Model) restoresELR(next Metadata) bool {
	current := m.Current()
	undone := m.Version(current.Epoch - 1)
	if undone == nil || undone.Leader != 0 ||
		slices.ContainsFunc(m.Brokers, func(b Broker) bool { return b.RegisteredIn == current.Epoch }) {
		return false
	}
	next.Epoch, next.MinISR = undone.Epoch, undone.MinISR
	return next == *undone
}

// checkElection checks that a proposal, or one of the three elections that change the ISR, explains
// the promoted replicas.
func (m *Model) checkElection(before, next *Metadata, promoted, compared Set) Rule {
	isAlone := next.ISR == next.Leader && promoted == next.Leader
	isUnclean := isAlone && next.Recovering && next.ELR == 0 && (before.Leader == 0 || before.Members() == before.Leader)
	isComparison := before.Leader == 0 && before.Unverified != 0 && next.ISR.Has(promoted)
	switch {
	case isAlone && before.Complete().Has(next.Leader): // from the ELR
	case isUnclean && compared == 0:
	case !isUnclean && !isComparison:
		return m.checkProposed(before, next, promoted)
	case m.breaks(ElectComplete, m.keepsCommitted(before, promoted, compared)):
		return ElectComplete
	}
	return Legal
}

// checkProposed checks that the leader has asked for the next ISR. A reassignment that completes in
// the same record removes replicas from it.
func (m *Model) checkProposed(before, next *Metadata, promoted Set) Rule {
	switch {
	case m.Without == JoinByProposal:
		return Legal
	case before.Leader == 0 || !(before.Replicas & next.ISR).Has(promoted):
		return JoinByProposal
	case !m.Observed.Has(before.Leader) && next.ISR.Has(before.Leader&next.Replicas):
		return Legal // the proposal was not observed, but it must include its leader
	}
	broken := JoinByProposal
	for _, p := range m.Proposals {
		switch {
		case p.ISR&next.Replicas != next.ISR:
		case m.breaks(CompareAndSet, p.Epoch == before.Epoch):
			broken = CompareAndSet
		case m.breaks(CurrentProcesses, !p.Stale):
			broken = CurrentProcesses
		default:
			return Legal
		}
	}
	return broken
}
