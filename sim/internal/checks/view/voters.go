package view

import (
	"slices"

	"barnabas/core/raft"
	"barnabas/sim/internal/checks/excuse"
)

// The voter set is stored in the metadata log and can change. A voter is identified by its node ID
// and directory ID. A voter with a new disk is only an observer until the quorum has removed the
// old directory ID and added the new one. Meanwhile the quorum tolerates fewer failures.

// Voters returns the brokers in the committed voter set, or the plan's voters before one is
// committed.
func (s *State) Voters() []*Broker {
	return slices.DeleteFunc(slices.Clone(s.Brokers), func(b *Broker) bool { return !s.IsVoter(b.ID) })
}

// IsRecentVoter is like IsVoter, but also holds for a node that has just left the voter set. Its
// faults may have delayed the metadata that commits together with its removal.
func (s *State) IsRecentVoter(id int32) bool {
	at, wasVoter := s.LastVoterAt[id]
	return s.IsVoter(id) || wasVoter && s.Now().Sub(at) <= excuse.FailureDetectionSlack
}

// IsCurrentVoter reports whether a voter can vote with its current disk.
func (s *State) IsCurrentVoter(b *Broker) bool {
	isListed := slices.Contains(s.VoterSet, raft.Voter{ID: b.ID, Directory: b.DirectoryID})
	return !b.HasNewDisk && (isListed || !s.VotersHaveDirectoryIDs())
}

// AllVotersCurrent reports whether every voter can vote with its current disk.
func (s *State) AllVotersCurrent() bool {
	return !s.AnyBroker(func(b *Broker) bool { return s.IsVoter(b.ID) && !s.IsCurrentVoter(b) })
}

// IsVoterChangePending reports whether the voter set may soon differ from the committed one.
func (s *State) IsVoterChangePending() bool {
	return s.Now() < s.VoterChangeDeadline || s.HasUncommittedVoterChange()
}

// HasUncommittedVoterChange reports whether a running node has a voter change beyond the committed
// log. A change applies as soon as it is appended, also after a restart.
func (s *State) HasUncommittedVoterChange() bool {
	return s.AnyBroker(func(b *Broker) bool {
		if b.Process == nil || b.Process.Quorum() == nil {
			return false
		}
		q := b.Process.Quorum()
		return q.End() > s.Image.End && q.VoterCount() != len(s.VoterSet)
	})
}
