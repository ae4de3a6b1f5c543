package raft

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Log is a node's read-only view of its log.
type Log interface {
	Start() record.Offset
	End() record.Offset        // log end offset
	DurableEnd() record.Offset // records below it survive a crash
	// LastEpoch returns the epoch of the last record, even if a snapshot has replaced it, or -1.
	LastEpoch() record.LeaderEpoch
	// EpochBeforeStart returns the epoch of the last record in the snapshot that precedes the log,
	// or -1 if there is none or it is unknown.
	EpochBeforeStart() record.LeaderEpoch
	// EpochEnd returns the largest epoch in the log that is at most the given one, and its end
	// offset.
	EpochEnd(epoch record.LeaderEpoch) (record.LeaderEpoch, record.Offset)
}

// Options hold a node's identity, its initial voter set and its timeouts in ticks.
type Options struct {
	ID        int32
	Directory protocol.UUID
	Voters    []Voter // from the log at startup; see SetVoters
	VotersEnd record.Offset
	WasVoter  bool // the previous voter set included this node
	Random    env.Random
	// FetchTicks is how long a follower waits for a fetch response before it starts a pre-vote. A
	// leader resigns if no majority has fetched for 1.5 times as long.
	FetchTicks int
	// ElectionTicks is the election timeout. A voter waits between one and two times as long before
	// it campaigns.
	ElectionTicks int
	// Committed is the offset known to be committed at startup because a snapshot covers it.
	Committed record.Offset
	// IsCopy, if not nil, reports whether the node's directory is a copy that no leader has admitted.
	IsCopy func() bool
}

// Role is a node's role in its epoch.
type Role uint8

const (
	Unattached  Role = iota // knows no leader
	Follower                // fetches from the leader
	Prospective             // runs a pre-vote; the epoch has not changed yet
	Candidate               // requests votes in a new epoch
	Leader
)

// String returns the role's name.
func (r Role) String() string {
	return [...]string{"unattached", "follower", "prospective", "candidate", "leader"}[r]
}

// Node is a voter or an observer. An observer follows the leader but neither votes nor campaigns.
type Node struct {
	options Options
	log     Log
	state   State
	role    Role

	voters         []Voter
	votersEnd      record.Offset // end offset of the record that defines voters
	isBeingRemoved bool          // the latest voters record removed this node

	ticks                int // since the last role change or response from the leader
	timeoutTicks         int // the node starts or abandons an election when ticks reaches this
	timeoutCount         uint64
	hasFetchedFromLeader bool // a fetch from the current leader succeeded, so it is known to be alive
	votes                []voteResult
	foreignEpoch         int32 // see ForeignEpoch
	copy                 copyState

	grantingVoters []int32        // leader only: the voters that elected it
	replicas       []replicaState // leader only: the other voters
	lastDurableEnd record.Offset  // leader only: the durable end offset at the last tick
	stalledTicks   int            // ticks without progress while records awaited a sync
	epochStart     record.Offset
	committed      record.Offset
	outbox         []Request
}

// voteResult is one voter's response in the current election or pre-vote.
type voteResult struct {
	voter   int32
	granted bool
}

// replicaState is the leader's view of another voter.
type replicaState struct {
	voter           Voter
	endOffset       record.Offset // durable end offset, or -1 before its first fetch in this epoch
	ticksSinceFetch int
}

// New returns a node with the given persisted state. A node that was the leader of that epoch does
// not resume leadership: it may have lost records to which it had assigned offsets (KAFKA-10527).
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
	n.timeoutTicks -= o.ElectionTicks // an early pre-vote is harmless, and a starting cluster has no leader yet
	if state.LeaderID == o.ID {
		// The followers' turns come first. A leader that keeps crashing could otherwise win each election,
		// and no controller would last long enough to fence a broker.
		n.timeoutTicks = max(n.timeoutTicks, n.ticksUntilTurn(len(o.Voters)))
	}
	if isAlone {
		// A sole voter's durable log is committed, and it can elect itself immediately.
		n.committed, n.timeoutTicks = log.DurableEnd(), 0
	}
	return n
}

// State returns the state that must be durable before a vote or a request is sent.
func (n *Node) State() State { return n.state }

// Role returns the node's current role.
func (n *Node) Role() Role { return n.role }

// Epoch returns the current epoch, and its leader or NoVoter.
func (n *Node) Epoch() (epoch, leader int32) { return n.state.Epoch, n.state.LeaderID }

// Committed returns the high watermark as known to this node. It never decreases.
func (n *Node) Committed() record.Offset { return n.committed }

// EpochStart returns the log end offset at the time of the election. Requires: this node is the
// leader.
func (n *Node) EpochStart() record.Offset { return n.epochStart }

// IsEstablished reports whether this node is the leader and has committed a record of its epoch.
// Until then it does not know which records of earlier epochs are committed.
func (n *Node) IsEstablished() bool { return n.role == Leader && n.committed > n.epochStart }

// GrantingVoters returns the voters that elected this node. Requires: it is the leader.
func (n *Node) GrantingVoters() []int32 { return n.grantingVoters }

// VoterEnd returns another voter's durable end offset, or -1 if it is unknown or this node is not
// the leader.
func (n *Node) VoterEnd(voter int32) record.Offset {
	for _, r := range n.replicas {
		if r.voter.ID == voter {
			return r.endOffset
		}
	}
	return -1
}

// TakeRequests returns and clears the queued requests.
func (n *Node) TakeRequests() []Request {
	requests := n.outbox
	n.outbox = nil
	return requests
}

func (n *Node) majority() int { return len(n.voters)/2 + 1 }

func (n *Node) transitionTo(r Role) {
	if leader := n.state.LeaderID; r == Follower && (leader == NoVoter || leader == n.options.ID) {
		assert.Failf("raft: node %d must follow another node in epoch %d, but its leader is %d",
			n.options.ID, n.state.Epoch, leader)
	}
	n.role, n.ticks, n.votes, n.hasFetchedFromLeader = r, 0, nil, false
	switch r {
	case Unattached, Prospective, Candidate:
		n.timeoutTicks = n.randomElectionTimeout()
	case Follower:
		n.timeoutTicks = n.options.FetchTicks
	case Leader:
	}
}

// randomElectionTimeout returns a timeout that differs by voter and attempt, to break split votes.
func (n *Node) randomElectionTimeout() int {
	n.timeoutCount++
	maxJitter := uint64(n.options.ElectionTicks)
	return n.options.ElectionTicks + int(n.options.Random.Below(maxJitter, env.StreamElection, uint64(n.options.ID), n.timeoutCount))
}

// ForeignEpoch returns the latest epoch whose leader has this node's ID, although this node was no
// candidate in it, or 0. That leader is a predecessor with another disk, or a replacement.
func (n *Node) ForeignEpoch() int32 { return n.foreignEpoch }

// observeEpoch adopts a newer epoch, or learns the leader of the current one. A leader of an older
// epoch steps down.
func (n *Node) observeEpoch(epoch, leader int32) {
	if leader == n.options.ID {
		if epoch > n.state.Epoch || epoch == n.state.Epoch && n.state.VotedID != leader {
			n.foreignEpoch = epoch
		}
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
		// new voters elect only empty logs, and those win only unanimously, so no record was lost
		n.state.IsNewVoter = false
	}
	if leader == NoVoter {
		n.transitionTo(Unattached)
	} else {
		n.transitionTo(Follower)
	}
}

// Tick advances the node's logical clock.
func (n *Node) Tick() {
	n.ticks++
	n.tickCopy()
	if n.role == Leader {
		n.tickLeader()
		return
	}
	if n.ticks < n.timeoutTicks {
		return
	}
	if !n.canCampaign() {
		n.forgetLeader()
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

// tickLeader resends BeginEpoch to voters that do not fetch, and steps down unless a majority
// fetches (check quorum). Otherwise a partitioned leader would keep serving the brokers that still
// reach it (KAFKA-15489).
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
	if mutant.On(mutant.NoCheckQuorum) {
		heard = n.majority()
	}
	if heard < n.majority() || n.isDiskStalled() {
		n.stepDown()
	}
}

// isDiskStalled reports whether the leader's disk has stalled. Such a leader cannot commit, but
// another voter could.
func (n *Node) isDiskStalled() bool {
	if stable := n.log.DurableEnd(); stable == n.log.End() || stable != n.lastDurableEnd {
		n.lastDurableEnd, n.stalledTicks = stable, 0
	} else {
		n.stalledTicks++
	}
	return n.stalledTicks > n.options.FetchTicks*3/2
}

// stepDown gives up leadership. No other node can lead this epoch, and this node keeps its vote for
// itself.
func (n *Node) stepDown() {
	assert.Equal(n.role, Leader, "raft", "only the leader steps down")
	n.state.LeaderID = NoVoter
	n.replicas = nil
	n.transitionTo(Unattached)
}

// Resign hands over leadership before a shutdown, if this node is the leader. The voter with the
// longest log is asked to campaign first.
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

// becomeLeader starts leading the current epoch. The caller must append a record of the epoch
// immediately: earlier records are committed only together with it (KAFKA-12619).
func (n *Node) becomeLeader() {
	assert.Equal(n.role, Candidate, "raft", "only a candidate becomes the leader")
	assert.Equal(n.state.VotedID, n.options.ID, "raft", "a leader must have voted for itself")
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

// Announce resends BeginEpoch to a voter, if this node is the leader. The response reveals a newer
// epoch.
func (n *Node) Announce(voter int32) {
	for _, r := range n.replicas {
		if r.voter.ID == voter {
			n.sendBeginEpoch(r.voter)
		}
	}
}

// OnDurable tells the node that the log's durable end offset has advanced.
func (n *Node) OnDurable() {
	if n.role == Leader {
		n.advanceCommitted()
	}
}

// advanceCommitted commits the records that are durable on a majority, once they include one of
// this epoch.
func (n *Node) advanceCommitted() {
	assert.Equal(n.role, Leader, "raft", "only the leader counts replicas to commit")
	before := n.committed
	var ends []record.Offset
	if n.IsVoter() {
		ends = append(ends, n.log.DurableEnd())
	}
	if mutant.On(mutant.RemovedLeaderCounted) && !n.IsVoter() {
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
	// The leader never exposes records that are not durable locally, even if a majority of the
	// others has them.
	end := min(n.log.DurableEnd(), ends[len(ends)-needed])
	if end > n.epochStart {
		n.committed = max(n.committed, end)
	}
	if mutant.On(mutant.OldEpochCommitted) && end == n.epochStart {
		n.committed = max(n.committed, end)
	}
	if n.committed > before {
		n.assertCommitted()
	}
}

// assertCommitted checks a leader's new high watermark against what the voters have reported.
func (n *Node) assertCommitted() {
	copies := 0
	if n.IsVoter() {
		copies++
	}
	for _, r := range n.replicas {
		if r.endOffset >= n.committed {
			copies++
		}
	}
	assert.AtMost(n.committed, n.log.DurableEnd(), "raft", "a leader commits only its durable records")
	assert.AtLeast(copies, n.majority(), "raft", "a majority of the voters must have the records that commit")
	assert.AtLeast(n.committed, n.epochStart+1, "raft", "a commit must include a record of the leader's epoch")
}
