package raft

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// startPreVote asks the other voters whether they would vote for this one. A voter that was cut off learns in this way that the others
// have a leader, and disturbs nobody (KIP-996).
func (n *Node) startPreVote() {
	n.transitionTo(Prospective)
	if n.IsVoter() {
		n.votes = []voteResult{{n.options.ID, true}}
	}
	n.requestVotes(true)
	n.tallyVotes()
}

// startElection begins an epoch and asks for votes in it.
func (n *Node) startElection() {
	n.state.Epoch++
	n.state.LeaderID, n.state.VotedID, n.state.VotedDirectory = NoVoter, n.options.ID, n.options.Directory
	n.transitionTo(Candidate)
	n.requestVotes(false)
}

func (n *Node) requestVotes(pre bool) {
	for _, v := range n.voters {
		if v.ID != n.options.ID {
			n.outbox = append(n.outbox, Request{To: v.ID, Vote: &Vote{
				Epoch: n.state.Epoch, Candidate: n.options.ID, Directory: n.options.Directory, VoterDirectory: v.Directory,
				LastEpoch: n.log.LastEpoch(), End: n.log.End(), PreVote: pre,
			}})
		}
	}
}

// OnPersisted says that this state is durable. A candidate's own vote counts from then on.
func (n *Node) OnPersisted(s State) {
	if n.role == Candidate && s == n.state && n.IsVoter() {
		n.recordVote(n.options.ID, true)
	}
}

// HandleVoteResponse takes over what a voter answered to a Vote.
func (n *Node) HandleVoteResponse(request *Vote, from int32, a Response) {
	n.observeEpoch(a.Epoch, a.Leader)
	role := Candidate
	if request.PreVote {
		role = Prospective
	}
	if n.role == role && request.Epoch == n.state.Epoch {
		n.recordVote(from, a.Granted)
	}
}

// recordVote notes a vote, once.
func (n *Node) recordVote(from int32, granted bool) {
	if !slices.ContainsFunc(n.votes, func(v voteResult) bool { return v.voter == from }) {
		n.votes = append(n.votes, voteResult{from, granted})
		n.tallyVotes()
	}
}

// tallyVotes looks whether the votes decide.
func (n *Node) tallyVotes() {
	granted, needed := 0, n.majority()
	for _, v := range n.votes {
		if v.granted {
			granted++
		}
	}
	if n.state.IsNewVoter || n.log.End() == 0 {
		// Only if all voters have nothing is there nothing to lose: then they found a cluster. This voter may have voted before, and the
		// others may have committed records since. One of them that has lost its disk would vote for it now.
		needed = len(n.voters)
	}
	switch rejected := len(n.votes) - granted; {
	case granted >= needed && n.role == Prospective:
		n.startElection()
	case granted >= needed:
		n.becomeLeader()
	case rejected > len(n.voters)-needed && n.role == Prospective:
		n.abandonPreVote()
	}
}

// abandonPreVote ends a pre-vote that was lost. If there was a leader, the voter tries to fetch from it again.
func (n *Node) abandonPreVote() {
	if n.state.LeaderID != NoVoter {
		n.transitionTo(Follower)
	} else {
		n.transitionTo(Unattached)
	}
}

// HandleVote answers a candidate.
func (n *Node) HandleVote(v Vote) Response {
	if !n.isEligibleVoter(v) {
		return n.response(false)
	}
	n.observeEpoch(v.Epoch, NoVoter)
	if v.Epoch < n.state.Epoch || !n.isCandidateUpToDate(v) {
		return n.response(false)
	}
	if v.PreVote {
		// A follower that has fetched from its leader knows that there is no need for another one.
		return n.response(n.role != Leader && !(n.role == Follower && n.hasFetchedFromLeader))
	}
	hasVoted := n.state.VotedID != NoVoter
	if mutant.On(mutant.VotedTwice) {
		hasVoted = false
	}
	if hasVoted {
		return n.response(n.state.VotedID == v.Candidate && n.state.VotedDirectory == v.Directory)
	}
	if n.state.LeaderID != NoVoter {
		return n.response(false)
	}
	n.state.VotedID, n.state.VotedDirectory = v.Candidate, v.Directory
	n.transitionTo(Unattached)
	return n.response(true)
}

// isEligibleVoter says whether this node may give the vote. A candidate that names its folder has a log that names the voters with theirs. That log
// counts, since it may be newer than this node's. Else both must be voters by what this node knows.
func (n *Node) isEligibleVoter(v Vote) bool {
	if v.VoterDirectory != (protocol.UUID{}) {
		return Voter{n.options.ID, v.VoterDirectory}.Is(n.options.ID, n.options.Directory)
	}
	return n.IsVoter() && slices.ContainsFunc(n.voters, func(voter Voter) bool { return voter.Is(v.Candidate, v.Directory) })
}

// isCandidateUpToDate says whether the candidate's log has everything that this voter's has. For a new voter that says nothing if the
// candidate has a log: the new voter may have had more before it lost its disk. It has not if the candidate led in the epoch in
// which this voter gave it its vote, and has crashed since.
func (n *Node) isCandidateUpToDate(v Vote) bool {
	if n.state.IsNewVoter && v.Epoch == n.state.Epoch && v.Candidate == n.state.VotedID && int32(v.LastEpoch) == v.Epoch {
		n.state.IsNewVoter = false
	}
	if n.state.IsNewVoter {
		return v.End == 0 && n.log.End() == 0
	}
	if mutant.On(mutant.ShorterLogElected) {
		return true
	}
	last := n.log.LastEpoch()
	return v.LastEpoch > last || v.LastEpoch == last && v.End >= n.log.End()
}

func (n *Node) response(granted bool) Response {
	return Response{Epoch: n.state.Epoch, Leader: n.state.LeaderID, Granted: granted}
}

// HandleBeginEpoch answers a voter that says that it leads.
// Errors: FENCED_LEADER_EPOCH.
func (n *Node) HandleBeginEpoch(b BeginEpoch) (Response, error) {
	if b.Epoch < n.state.Epoch {
		return n.response(false), protocol.ErrFencedLeaderEpoch
	}
	n.observeEpoch(b.Epoch, b.Leader)
	return n.response(false), nil
}

// HandleEndEpoch answers a leader that leads no more. The successors stand one after the other.
// Errors: FENCED_LEADER_EPOCH.
func (n *Node) HandleEndEpoch(e EndEpoch) (Response, error) {
	if e.Epoch < n.state.Epoch {
		return n.response(false), protocol.ErrFencedLeaderEpoch
	}
	n.observeEpoch(e.Epoch, e.Leader)
	if n.role == Follower && n.state.LeaderID == e.Leader {
		rank := max(0, slices.Index(e.Successors, n.options.ID))
		n.state.LeaderID = NoVoter
		n.transitionTo(Unattached)
		n.timeoutTicks = 1 + rank*n.options.ElectionTicks
	}
	return n.response(false), nil
}

// HandleEpochResponse takes over what a voter answered to a BeginEpoch or an EndEpoch.
func (n *Node) HandleEpochResponse(a Response) { n.observeEpoch(a.Epoch, a.Leader) }
