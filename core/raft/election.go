package raft

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// startPreVote asks the other voters whether they would vote for this node. A voter that was
// partitioned learns that the others have a leader, without disrupting it (KIP-996).
func (n *Node) startPreVote() {
	n.transitionTo(Prospective)
	if n.IsVoter() {
		n.votes = []voteResult{{n.options.ID, true}}
	}
	n.requestVotes(true)
	n.tallyVotes()
}

// startElection starts a new epoch and requests votes in it.
func (n *Node) startElection() {
	assert.Equal(n.role, Prospective, "raft", "a new epoch must follow a pre-vote")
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

// OnPersisted tells the node that s is durable. A candidate's own vote counts only from then on.
func (n *Node) OnPersisted(s State) {
	if n.role == Candidate && s == n.state && n.IsVoter() {
		n.recordVote(n.options.ID, true)
	}
}

// HandleVoteResponse processes a voter's response to a Vote.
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

// recordVote records a vote and ignores duplicates.
func (n *Node) recordVote(from int32, granted bool) {
	if !slices.ContainsFunc(n.votes, func(v voteResult) bool { return v.voter == from }) {
		n.votes = append(n.votes, voteResult{from, granted})
		n.tallyVotes()
	}
}

// tallyVotes changes the role if the votes so far decide the election or pre-vote.
func (n *Node) tallyVotes() {
	granted, needed := 0, n.majority()
	for _, v := range n.votes {
		if v.granted {
			granted++
		}
	}
	if n.state.IsNewVoter || n.log.End() == 0 {
		// An empty log can win only unanimously, which bootstraps a cluster. This voter may have
		// voted before and lost its disk, and the others may have committed records since. A second
		// voter that has lost its disk would give it a majority.
		needed = len(n.voters)
	}
	switch rejected := len(n.votes) - granted; {
	case granted >= needed && n.role == Prospective:
		if n.mayStartElection() {
			n.startElection()
		}
	case granted >= needed:
		n.becomeLeader()
	case rejected > len(n.voters)-needed && n.role == Prospective:
		n.abandonPreVote()
	}
}

// abandonPreVote ends a lost pre-vote. If there was a leader, the node resumes fetching from it.
func (n *Node) abandonPreVote() {
	if n.state.LeaderID != NoVoter {
		n.transitionTo(Follower)
	} else {
		n.transitionTo(Unattached)
	}
}

// HandleVote responds to a candidate's Vote or pre-vote.
func (n *Node) HandleVote(v Vote) Response {
	if !n.isEligibleVoter(v) {
		return n.response(false)
	}
	n.observeEpoch(v.Epoch, NoVoter)
	n.noteCandidate(v)
	if v.Epoch < n.state.Epoch || !n.isCandidateUpToDate(v) || !n.maySupport(v) {
		return n.response(false)
	}
	if v.PreVote && n.role == Candidate && n.log.End() == 0 {
		// This node may still win the epoch and append to its log. If a rival then began the next
		// epoch, the new voters would forget their votes and reject the only nonempty log, whose
		// owner would reject the empty ones: the cluster would never bootstrap.
		return n.response(false)
	}
	if v.PreVote {
		// A follower that has fetched from its leader knows that no new leader is needed.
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
	assert.Equal(n.state.VotedID, NoVoter, "raft", "a voter has one vote in each epoch")
	if last := n.log.LastEpoch(); v.LastEpoch == last {
		assert.AtLeast(v.End, n.log.End(), "raft", "a vote needs an up-to-date log end offset")
	} else if !n.state.IsNewVoter {
		assert.AtLeast(v.LastEpoch, last, "raft", "a vote needs an up-to-date last epoch")
	}
	n.state.VotedID, n.state.VotedDirectory = v.Candidate, v.Directory
	n.transitionTo(Unattached)
	return n.response(true)
}

// isEligibleVoter reports whether this node may vote on the request. If the candidate names this
// node's directory ID, the candidate's voter set applies, because its log may be newer. Otherwise
// both nodes must be in this node's voter set.
func (n *Node) isEligibleVoter(v Vote) bool {
	if v.VoterDirectory != (protocol.UUID{}) {
		return Voter{n.options.ID, v.VoterDirectory}.Is(n.options.ID, n.options.Directory)
	}
	return n.IsVoter() && slices.ContainsFunc(n.voters, func(voter Voter) bool { return voter.Is(v.Candidate, v.Directory) })
}

// isCandidateUpToDate reports whether the candidate's log is at least as up to date as this
// voter's. A new voter cannot compare logs with a nonempty candidate, because it may have had more
// records before losing its disk. The exception is a candidate that won the epoch in which this
// voter voted for it and has since crashed: that proves that this voter had nothing to lose.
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

// HandleBeginEpoch processes a new leader's announcement. Errors: FENCED_LEADER_EPOCH.
func (n *Node) HandleBeginEpoch(b BeginEpoch) (Response, error) {
	if b.Epoch < n.state.Epoch {
		return n.response(false), protocol.ErrFencedLeaderEpoch
	}
	n.observeEpoch(b.Epoch, b.Leader)
	return n.response(false), nil
}

// HandleEndEpoch processes a leader's resignation. The successors campaign in the listed order, one
// election timeout apart. Errors: FENCED_LEADER_EPOCH.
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

// HandleEpochResponse processes the response to a BeginEpoch or an EndEpoch.
func (n *Node) HandleEpochResponse(a Response) { n.observeEpoch(a.Epoch, a.Leader) }
