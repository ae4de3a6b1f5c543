package raft

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Log is what a node asks about its log.
type Log interface {
	Start() record.Offset
	End() record.Offset        // of what was appended
	DurableEnd() record.Offset // of what survives a crash
	// LastEpoch returns the epoch of the last record, also where a snapshot has taken its place, or -1.
	LastEpoch() record.LeaderEpoch
	// EpochBeforeStart returns the epoch of the last record before the start, which a snapshot has; -1: there is none, or it is not known.
	EpochBeforeStart() record.LeaderEpoch
	// EpochEnd returns the largest epoch in the log that is not above this one, and the offset where it ends.
	EpochEnd(epoch record.LeaderEpoch) (record.LeaderEpoch, record.Offset)
}

// Options say who a node is, and how many ticks it is patient for.
type Options struct {
	ID        int32
	Directory protocol.UUID
	Voters    []Voter // as the log names them when the node starts; see SetVoters
	VotersEnd record.Offset
	WasVoter  bool // the record before named this node, too
	Random    env.Random
	// FetchTicks is how long a follower goes on without an answer of its leader before it asks for votes.
	// A leader that hears nothing of a majority for one and a half times as long resigns.
	FetchTicks int
	// ElectionTicks is how long an election may take. A voter waits that long, and up to as long again, before it stands.
	ElectionTicks int
	// Committed is the end of what is known to be committed when the node starts: there is a snapshot of it.
	Committed record.Offset
}

// Role is what a node is in its epoch.
type Role uint8

const (
	Unattached  Role = iota // knows no leader
	Follower                // fetches from the leader
	Prospective             // asks whether it would be elected; nothing has changed yet
	Candidate               // asks for votes, in an epoch of its own
	Leader
)

// String returns the role's name.
func (r Role) String() string {
	return [...]string{"unattached", "follower", "prospective", "candidate", "leader"}[r]
}

// Node is one voter, or an observer: that follows whoever leads, and neither votes nor stands.
type Node struct {
	options Options
	log     Log
	state   State
	role    Role

	voters         []Voter
	votersEnd      record.Offset // of the record that names them
	isBeingRemoved bool          // this node is none of them any more, and was until that record

	ticks                int // since the role began, or since the leader answered
	timeoutTicks         int // after so many ticks the node asks for votes, or gives up doing so
	timeoutCount         uint64
	hasFetchedFromLeader bool // from this leader, with success: then it is known to live
	votes                []voteResult

	grantingVoters []int32        // at a leader: the voters that elected it
	replicas       []replicaState // at a leader: the other voters
	lastDurableEnd record.Offset  // at a leader: its log's stable end as of the last tick
	stalledTicks   int            // ticks for which that has not moved, though there was more to make stable
	epochStart     record.Offset
	committed      record.Offset
	outbox         []Request
}

// voteResult is what a voter answered to the present question.
type voteResult struct {
	voter   int32
	granted bool
}

// replicaState is what a leader knows of another voter.
type replicaState struct {
	voter           Voter
	endOffset       record.Offset // it has everything below, durably; -1: it has not fetched in this epoch
	ticksSinceFetch int           // ticks since its last fetch
}

// New returns a node that starts with this state. A node that led in the state's epoch does not lead on: it may have lost
// records of that epoch that it gave offsets to (KAFKA-10527).
func New(o Options, state State, log Log) *Node {
	n := &Node{options: o, log: log, state: state, committed: o.Committed, voters: o.Voters, votersEnd: o.VotersEnd}
	n.isBeingRemoved = o.WasVoter && !n.IsVoter()
	if state == Initial() && log.End() == 0 && len(o.Voters) > 1 && slices.Contains(o.Voters, Voter{ID: o.ID}) {
		n.state.IsNewVoter = true
	}
	isAlone := len(o.Voters) == 1 && n.IsVoter()
	hadOtherLeader := n.state.LeaderID != NoVoter && n.state.LeaderID != o.ID
	follows := hadOtherLeader && !isAlone // a sole voter's last leader has removed itself from the voters
	if mutant.On(mutant.LastVoterFollows) {
		follows = hadOtherLeader
	}
	if follows {
		n.transitionTo(Follower)
		return n
	}
	if mutant.On(mutant.LeadsOnAfterRestart) && state.LeaderID == o.ID {
		n.becomeLeader()
		return n
	}
	n.state.LeaderID = NoVoter
	n.transitionTo(Unattached)
	n.timeoutTicks -= o.ElectionTicks // to ask early disturbs nobody, and a cluster that starts has no leader yet
	if isAlone {
		// Nobody else could have another log, and there is nobody to wait for.
		n.committed, n.timeoutTicks = log.DurableEnd(), 0
	}
	return n
}

// State returns what must be durable before anything leaves.
func (n *Node) State() State { return n.state }

// Role returns what the node is.
func (n *Node) Role() Role { return n.role }

// Epoch returns the present epoch, and its leader or NoVoter.
func (n *Node) Epoch() (epoch, leader int32) { return n.state.Epoch, n.state.LeaderID }

// Committed returns the end of what is committed as far as this node knows. It never falls.
func (n *Node) Committed() record.Offset { return n.committed }

// EpochStart returns where the log ended when this node was elected. Requires: it leads.
func (n *Node) EpochStart() record.Offset { return n.epochStart }

// IsEstablished says that this node leads, and that a record of its epoch is committed. Before that, the leader does not know
// which records of earlier epochs are committed.
func (n *Node) IsEstablished() bool { return n.role == Leader && n.committed > n.epochStart }

// GrantingVoters returns the voters that elected this node. Requires: it leads.
func (n *Node) GrantingVoters() []int32 { return n.grantingVoters }

// VoterEnd returns how far another voter has the log durably, or -1 where this node does not know or does not lead.
func (n *Node) VoterEnd(voter int32) record.Offset {
	for _, r := range n.replicas {
		if r.voter.ID == voter {
			return r.endOffset
		}
	}
	return -1
}

// TakeRequests returns what to send since the last call.
func (n *Node) TakeRequests() []Request {
	requests := n.outbox
	n.outbox = nil
	return requests
}

func (n *Node) majority() int { return len(n.voters)/2 + 1 }

func (n *Node) transitionTo(r Role) {
	n.role, n.ticks, n.votes, n.hasFetchedFromLeader = r, 0, nil, false
	switch r {
	case Unattached, Prospective, Candidate:
		n.timeoutTicks = n.randomElectionTimeout()
	case Follower:
		n.timeoutTicks = n.options.FetchTicks
	case Leader:
	}
}

// randomElectionTimeout returns a time that differs from voter to voter and from try to try, so that two voters do not go on standing
// against each other.
func (n *Node) randomElectionTimeout() int {
	n.timeoutCount++
	maxJitter := uint64(n.options.ElectionTicks)
	return n.options.ElectionTicks + int(n.options.Random.Below(maxJitter, env.StreamElection, uint64(n.options.ID), n.timeoutCount))
}

// observeEpoch takes over an epoch that somebody else knows, or the present one's leader. A leader of an older epoch resigns with it.
func (n *Node) observeEpoch(epoch, leader int32) {
	if leader == n.options.ID {
		leader = NoVoter
	}
	switch {
	case epoch > n.state.Epoch:
		n.state.VotedID, n.state.VotedDirectory = NoVoter, protocol.UUID{}
	case epoch < n.state.Epoch || leader == NoVoter || n.state.LeaderID != NoVoter:
		return
	}
	n.replicas = nil
	n.state.Epoch, n.state.LeaderID = epoch, leader
	if leader != NoVoter && leader == n.state.VotedID {
		n.state.IsNewVoter = false // a new voter votes for who has nothing, and that one was elected by all: nobody had more
	}
	if leader == NoVoter {
		n.transitionTo(Unattached)
	} else {
		n.transitionTo(Follower)
	}
}

// Tick says that time has passed.
func (n *Node) Tick() {
	n.ticks++
	if n.role == Leader {
		n.tickLeader()
		return
	}
	if n.ticks < n.timeoutTicks {
		return
	}
	if !n.canCampaign() {
		n.state.LeaderID = NoVoter // another node may know who leads now
		n.transitionTo(Unattached)
		return
	}
	switch n.role {
	case Unattached, Follower, Candidate:
		n.startPreVote()
	case Prospective:
		n.abandonPreVote()
	case Leader:
	}
}

// tickLeader reminds voters that are silent who leads, and resigns when a majority is. Otherwise a leader that is cut off would
// go on leading the brokers that still reach it (KAFKA-15489).
func (n *Node) tickLeader() {
	if n.resignIfRemoved() {
		return
	}
	heard := 0
	if n.IsVoter() {
		heard = 1
	}
	for i := range n.replicas {
		r := &n.replicas[i]
		r.ticksSinceFetch++
		if r.ticksSinceFetch < n.options.FetchTicks*3/2 {
			heard++
		}
		if r.ticksSinceFetch%max(1, n.options.FetchTicks/2) == 0 {
			n.sendBeginEpoch(r.voter)
		}
	}
	if heard < n.majority() || n.isDiskStalled() {
		n.stepDown()
	}
}

// isDiskStalled says whether this leader's disk hangs: it can't commit anything, and another voter may.
func (n *Node) isDiskStalled() bool {
	if stable := n.log.DurableEnd(); stable == n.log.End() || stable != n.lastDurableEnd {
		n.lastDurableEnd, n.stalledTicks = stable, 0
	} else {
		n.stalledTicks++
	}
	return n.stalledTicks > n.options.FetchTicks*3/2
}

// stepDown stops leading. The epoch has no other leader, and this node has voted in it for itself.
func (n *Node) stepDown() {
	n.state.LeaderID = NoVoter
	n.replicas = nil
	n.transitionTo(Unattached)
}

// Resign stops leading, if this node leads, because it is about to end. The voter that has most of the log is asked to stand first.
func (n *Node) Resign() {
	if n.role != Leader {
		return
	}
	others := slices.Clone(n.replicas)
	slices.SortStableFunc(others, func(a, b replicaState) int { return int(min(1, max(-1, b.endOffset-a.endOffset))) })
	end := EndEpoch{Epoch: n.state.Epoch, Leader: n.options.ID}
	for _, r := range others {
		end.Successors = append(end.Successors, r.voter.ID)
	}
	for _, r := range others {
		n.outbox = append(n.outbox, Request{To: r.voter.ID, End: &end})
	}
	n.stepDown()
	n.timeoutTicks += 2 * n.options.ElectionTicks
}

// becomeLeader begins to lead in the present epoch. The caller appends a record of the epoch at once: nothing before it counts as
// committed until that one does (KAFKA-12619).
func (n *Node) becomeLeader() {
	n.state.LeaderID, n.state.IsNewVoter = n.options.ID, false
	n.grantingVoters = nil
	for _, v := range n.votes {
		if v.granted {
			n.grantingVoters = append(n.grantingVoters, v.voter)
		}
	}
	n.transitionTo(Leader)
	n.epochStart, n.stalledTicks = n.log.End(), 0
	n.replicas = nil
	n.replicas = n.rebuildReplicaStates()
}

func (n *Node) sendBeginEpoch(v Voter) {
	n.outbox = append(n.outbox, Request{To: v.ID, Begin: &BeginEpoch{Epoch: n.state.Epoch, Leader: n.options.ID}})
}

// OnDurable says that the log's stable end has moved.
func (n *Node) OnDurable() {
	if n.role == Leader {
		n.advanceCommitted()
	}
}

// advanceCommitted commits what a majority has durably, once that reaches into this epoch.
func (n *Node) advanceCommitted() {
	var ends []record.Offset
	if n.IsVoter() {
		ends = append(ends, n.log.DurableEnd())
	}
	for _, r := range n.replicas {
		ends = append(ends, r.endOffset)
	}
	slices.Sort(ends)
	needed := n.majority()
	if mutant.On(mutant.MetadataCommittedAlone) {
		needed--
	}
	// No node shows what it might lose itself, also if a majority of the others has it.
	if end := min(n.log.DurableEnd(), ends[len(ends)-needed]); end > n.epochStart {
		n.committed = max(n.committed, end)
	}
}
