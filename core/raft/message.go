package raft

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Request is one request to another voter. One of the pointers is set.
type Request struct {
	To    int32
	Vote  *Vote
	Begin *BeginEpoch
	End   *EndEpoch
}

// Vote asks for a vote, or whether it would be given (PreVote).
type Vote struct {
	Epoch          int32 // of the candidate: its own for a vote, the present one for a pre-vote
	Candidate      int32
	Directory      protocol.UUID
	VoterDirectory protocol.UUID      // the folder that the voter who is asked votes with; zero: any
	LastEpoch      record.LeaderEpoch // of the candidate's last record
	End            record.Offset      // of the candidate's log
	PreVote        bool
}

// BeginEpoch tells a voter who leads.
type BeginEpoch struct {
	Epoch, Leader int32
}

// EndEpoch tells a voter that the leader of the epoch leads no more.
type EndEpoch struct {
	Epoch, Leader int32
	Successors    []int32 // the voter that has most of the log comes first
}

// Response is what a voter answers: its epoch, that epoch's leader or NoVoter, and to a Vote whether it is granted.
type Response struct {
	Epoch, Leader int32
	Granted       bool
}

// Fetch asks a leader for the log from an offset on. Everything below it is durable at the replica.
type Fetch struct {
	Epoch     int32
	Replica   int32
	Directory protocol.UUID // of the replica
	Offset    record.Offset
	LastEpoch record.LeaderEpoch // of the record before the offset; -1: there is none
}

// FetchResponse says what a leader has to say to a Fetch. Records are none of a node's business: if there is no error, no
// divergence and no snapshot to take, its caller adds those from the offset on.
type FetchResponse struct {
	Error         protocol.Error
	Epoch, Leader int32
	// HighWatermark is the end of what is committed; -1 where the leader does not know it yet.
	HighWatermark record.Offset
	// If Diverges is set, the replica's log has records that the leader's does not have. The leader's has no more of
	// DivergingEpoch than what is below DivergingEnd.
	Diverges       bool
	DivergingEpoch record.LeaderEpoch
	DivergingEnd   record.Offset
	// NeedsSnapshot says that the leader's log begins behind the offset.
	NeedsSnapshot bool
}
