package raft

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Who votes stands in the log (KIP-853). The newest record that names the voters counts from the moment in which it is appended, committed
// or not: the leader that wrote it counts by it already. Two sets of voters that follow each other differ by one voter, so a majority of one
// always has somebody in common with a majority of the other.

// Voter is one of those who elect the leader, and decide what is committed.
type Voter struct {
	ID int32
	// Directory is the data folder that the voter votes with. One with a new disk has forgotten its votes and its log, and is somebody else.
	// Zero stands for any folder: before kraft.version 1 the log does not say it.
	Directory protocol.UUID
}

// Is says whether the node with this folder is the voter.
func (v Voter) Is(id int32, directory protocol.UUID) bool {
	if mutant.On(mutant.NewDiskVotes) {
		return v.ID == id
	}
	return v.ID == id && (v.Directory == directory || v.Directory == protocol.UUID{})
}

// SetVoters tells who votes by the newest record in the log that says so; end is where that record ends. The caller tells it after it has
// appended such a record, and after it has cut one off.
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

// rebuildReplicaStates returns what this leader knows of the other voters, and tells new ones that it leads.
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

// Voters returns who votes, as far as this node knows.
func (n *Node) Voters() []Voter { return n.voters }

// IsVoter says whether this node is a voter. One that is none follows whoever leads.
func (n *Node) IsVoter() bool {
	return slices.ContainsFunc(n.voters, func(v Voter) bool { return v.Is(n.options.ID, n.options.Directory) })
}

// canCampaign says whether this node may ask for votes. One that is being removed may, until that is committed, and does not count its own. It may
// be the only one that has the record which removes it, and then it would elect no voter whose log is shorter.
func (n *Node) canCampaign() bool {
	return n.IsVoter() || n.isBeingRemoved && n.committed < n.votersEnd
}

// MayChangeVoters says whether this node may append a record that adds or removes one voter. It leads, and has committed a record of its
// epoch, so no change of an earlier leader can turn up any more; and the last change is committed.
func (n *Node) MayChangeVoters() bool {
	if mutant.On(mutant.VotersChangedTwice) {
		return n.IsEstablished()
	}
	return n.IsEstablished() && n.votersEnd <= n.committed
}

// resignIfRemoved has a leader that is no voter any more resign, when that is committed. Until then it leads, and does not count itself.
func (n *Node) resignIfRemoved() bool {
	if n.IsVoter() || n.committed < n.votersEnd {
		return false
	}
	n.Resign()
	return true
}
