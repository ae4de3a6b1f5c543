package raft

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Request is a request to another voter. Exactly one of the pointers is set.
type Request struct {
	To    int32
	Vote  *Vote
	Begin *BeginEpoch
	End   *EndEpoch
}

// Vote requests a vote, or with PreVote asks whether one would be granted.
type Vote struct {
	Epoch          int32 // the candidate's new epoch, or the current one for a pre-vote
	Candidate      int32
	Directory      protocol.UUID
	VoterDirectory protocol.UUID      // the recipient's directory ID in the voter set; zero matches any
	LastEpoch      record.LeaderEpoch // leader epoch of the candidate's last record
	End            record.Offset      // end offset of the candidate's log
	PreVote        bool
}

// BeginEpoch announces a new leader to a voter.
type BeginEpoch struct {
	Epoch, Leader int32
}

// EndEpoch tells a voter that the epoch's leader has resigned.
type EndEpoch struct {
	Epoch, Leader int32
	Successors    []int32 // longest log first
}

// Response carries a voter's epoch, that epoch's leader or NoVoter, and whether a Vote was granted.
type Response struct {
	Epoch, Leader int32
	Granted       bool
}

// Fetch requests the leader's log from Offset on. All records below Offset are durable on the
// replica.
type Fetch struct {
	Epoch     int32
	Replica   int32
	Directory protocol.UUID // the replica's directory ID
	Offset    record.Offset
	LastEpoch record.LeaderEpoch // leader epoch of the record before Offset, or -1
}

// FetchResponse is the leader's response to a Fetch, without records. Unless it reports an error, a
// divergence or a snapshot, the caller adds the records from the fetch offset on.
type FetchResponse struct {
	Error         protocol.Error
	Epoch, Leader int32
	// HighWatermark is the end of the committed records, or -1 if the leader does not know it yet.
	HighWatermark record.Offset
	// Diverges means that the replica has records that the leader lacks. In the leader's log,
	// DivergingEpoch ends at DivergingEnd.
	Diverges       bool
	DivergingEpoch record.LeaderEpoch
	DivergingEnd   record.Offset
	// NeedsSnapshot means that the fetch offset is below the leader's log start offset.
	NeedsSnapshot bool
}
