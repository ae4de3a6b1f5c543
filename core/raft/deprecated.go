package raft

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// This file keeps former exported names compiling.

// Deprecated: Use FetchAction.
type Accepted = FetchAction

// Deprecated: Use Response.
type Answer = Response

// Deprecated: Use CommittedDiverged.
const Contradict = CommittedDiverged

// Deprecated: Use FetchResponse.
type FetchAnswer = FetchResponse

// Deprecated: Use HandleBeginEpoch.
func (n *Node) Begin(b BeginEpoch) (Response, error) { return n.HandleBeginEpoch(b) }

// Deprecated: Use UpdateCommitted.
func (n *Node) Caught(epoch int32, committed record.Offset) { n.UpdateCommitted(epoch, committed) }

// Deprecated: Use OnSnapshotChunk.
func (n *Node) Downloads(epoch int32) { n.OnSnapshotChunk(epoch) }

// Deprecated: Use GrantingVoters.
func (n *Node) Electors() []int32 { return n.GrantingVoters() }

// Deprecated: Use HandleEndEpoch.
func (n *Node) End(e EndEpoch) (Response, error) { return n.HandleEndEpoch(e) }

// Deprecated: Use VoterEnd.
func (n *Node) EndOf(voter int32) record.Offset { return n.VoterEnd(voter) }

// Deprecated: Use HandleFetch.
func (n *Node) Fetch(f Fetch) FetchResponse { return n.HandleFetch(f) }

// Deprecated: Use HandleFetchSnapshot.
func (n *Node) FetchSnapshot(epoch, replica int32, directory protocol.UUID) protocol.Error {
	return n.HandleFetchSnapshot(epoch, replica, directory)
}

// Deprecated: Use HandleFetchResponse.
func (n *Node) Fetched(request Fetch, a FetchResponse) (FetchAction, record.Offset) {
	return n.HandleFetchResponse(request, a)
}

// Deprecated: Use PeekFetch.
func (n *Node) Look(f Fetch) FetchResponse { return n.PeekFetch(f) }

// Deprecated: Use OnPersisted.
func (n *Node) Persisted(s State) { n.OnPersisted(s) }

// Deprecated: Use DiscoveryFetch.
func (n *Node) Probe() Fetch { return n.DiscoveryFetch() }

// Deprecated: Use OnSnapshotInstalled.
func (n *Node) Restored(end record.Offset) { n.OnSnapshotInstalled(end) }

// Deprecated: Use OnDurable.
func (n *Node) Stable() { n.OnDurable() }

// Deprecated: Use HandleEpochResponse.
func (n *Node) Told(a Response) { n.HandleEpochResponse(a) }

// Deprecated: Use HandleVote.
func (n *Node) Vote(v Vote) Response { return n.HandleVote(v) }

// Deprecated: Use HandleVoteResponse.
func (n *Node) Voted(request *Vote, from int32, a Response) { n.HandleVoteResponse(request, from, a) }

// Deprecated: Use IsVoter.
func (n *Node) Votes() bool { return n.IsVoter() }

// Deprecated: Use InstallSnapshot.
const TakeSnapshot = InstallSnapshot
