package raft

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// The log defines the voter set (KIP-853). The newest voters record applies as soon as it is
// appended, committed or not, even on the leader that wrote it. Consecutive voter sets differ by
// one voter, so their majorities always overlap.

// Voter identifies a member of the voter set.
type Voter struct {
	ID int32
	// Directory is the ID of the voter's data directory. A node with a new disk has lost its votes
	// and its log, and is a different voter. Zero matches any directory: before kraft.version=1 the
	// log does not record it.
	Directory protocol.UUID
}

// Is reports whether the node with this ID and directory is the voter.
func (v Voter) Is(id int32, directory protocol.UUID) bool {
	if mutant.On(mutant.NewDiskVotes) {
		return v.ID == id
	}
	return v.ID == id && (v.Directory == directory || v.Directory == protocol.UUID{})
}

// SetVoters sets the voters from the newest voters record, whose end offset is end. Call it after
// appending such a record and after truncating one.
func (n *Node) SetVoters(voters []Voter, end record.Offset) {
	voted := n.canCampaign()
	n.voters, n.votersEnd = voters, end
	n.isBeingRemoved = voted && !n.IsVoter()
	switch n.role {
	case Leader:
		n.replicas = n.rebuildReplicaStates()
		n.advanceCommitted()
	case Prospective, Candidate:
		if !n.canCampaign() {
			n.transitionTo(Unattached)
		}
	case Unattached, Follower:
	}
}

// rebuildReplicaStates returns the leader's state for each other voter, and sends BeginEpoch to new
// ones.
func (n *Node) rebuildReplicaStates() (all []replicaState) {
	for _, v := range n.voters {
		if v.Is(n.options.ID, n.options.Directory) {
			continue
		}
		if i := slices.IndexFunc(n.replicas, func(r replicaState) bool { return r.voter == v }); i >= 0 {
			all = append(all, n.replicas[i])
			continue
		}
		all = append(all, replicaState{voter: v, endOffset: -1})
		n.sendBeginEpoch(v)
	}
	return all
}

// Voters returns the voter set as known to this node.
func (n *Node) Voters() []Voter { return n.voters }

// IsVoter reports whether this node is a voter rather than an observer.
func (n *Node) IsVoter() bool {
	return slices.ContainsFunc(n.voters, func(v Voter) bool { return v.Is(n.options.ID, n.options.Directory) })
}

// canCampaign reports whether this node may request votes. A voter that is being removed may do so
// until the removal is committed, without counting its own vote. It may hold the only copy of the
// removal record, and would then reject every other candidate for having a shorter log.
//
// The first record with directory IDs does not remove a node that has a voter's ID and a new disk:
// that node only matched the earlier set, which lists no directories.
func (n *Node) canCampaign() bool {
	hasOwnID := func(v Voter) bool { return v.ID == n.options.ID }
	return n.IsVoter() || n.isBeingRemoved && n.committed < n.votersEnd && !slices.ContainsFunc(n.voters, hasOwnID)
}

// MayChangeVoters reports whether this node may append a record that adds or removes one voter. It
// must be the leader and have committed a record of its epoch, so that no change by an earlier
// leader can reappear, and the previous change must be committed.
func (n *Node) MayChangeVoters() bool {
	if mutant.On(mutant.VotersChangedTwice) {
		return n.IsEstablished()
	}
	return n.IsEstablished() && n.votersEnd <= n.committed
}

// resignIfRemoved resigns once the leader's own removal is committed. Until then it leads without
// counting itself toward a majority.
func (n *Node) resignIfRemoved() bool {
	if n.IsVoter() || n.committed < n.votersEnd {
		return false
	}
	n.Resign()
	return true
}
