package quorum

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Handle handles a quorum request, and reports whether r was one.
func (q *Quorum) Handle(r *wire.Request) bool {
	switch m := r.Message.(type) {
	case *protocol.VoteRequest:
		q.handleVote(r, m)
	case *protocol.BeginQuorumEpochRequest:
		q.handleBeginEpoch(r, m)
	case *protocol.EndQuorumEpochRequest:
		q.handleEndEpoch(r, m)
	case *protocol.FetchRequest:
		if !ServeRepair(q.env.Loop, q.directory, r) {
			q.handleFetch(r, m)
		}
	case *protocol.FetchSnapshotRequest:
		q.handleFetchSnapshot(r, m)
	case *protocol.DescribeQuorumRequest:
		q.handleDescribeQuorum(r, m)
	case *protocol.AddRaftVoterRequest:
		q.AddVoter(m, func(a *protocol.AddRaftVoterResponse) { r.Respond(a, nil) })
	case *protocol.RemoveRaftVoterRequest:
		q.RemoveVoter(m, func(a *protocol.RemoveRaftVoterResponse) { r.Respond(a, nil) })
	case *protocol.UpdateRaftVoterRequest:
		r.Respond(q.UpdateVoter(m), nil)
	default:
		return false
	}
	return true
}

// validateRequest checks that a request is addressed to this cluster and voter, and that the node
// is running.
func (q *Quorum) validateRequest(cluster protocol.NullString, voter int32) protocol.Error {
	switch {
	case q.isShutDown():
		return protocol.ErrNotController
	case cluster.Valid && cluster.Value != q.directory.Identity.ClusterID:
		return protocol.ErrInconsistentClusterId
	case voter >= 0 && voter != q.options.Self:
		return protocol.ErrInvalidVoterKey
	}
	return protocol.ErrNone
}

// respondWhenDurable sends the response once the election state is durable.
func (q *Quorum) respondWhenDurable(r *wire.Request, m protocol.Message) {
	q.processNodeOutput()
	q.whenDurable(func() { r.Respond(m, nil) })
}

// handleVote handles Vote.
//
// Key 52, versions 0–2 (flexible).
func (q *Quorum) handleVote(r *wire.Request, m *protocol.VoteRequest) {
	response := protocol.NewVoteResponse()
	response.ErrorCode = q.validateRequest(m.ClusterId, m.VoterId)
	if response.ErrorCode == protocol.ErrNone && (len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1) {
		response.ErrorCode = protocol.ErrInvalidRequest
	}
	if response.ErrorCode != protocol.ErrNone {
		r.Respond(response, nil)
		return
	}
	partition := &m.Topics[0].Partitions[0]
	q.noteSender(partition.ReplicaId)
	a := q.node.HandleVote(raft.Vote{
		Epoch: partition.ReplicaEpoch, Candidate: partition.ReplicaId, Directory: partition.ReplicaDirectoryId, VoterDirectory: partition.VoterDirectoryId,
		LastEpoch: record.LeaderEpoch(partition.LastOffsetEpoch), End: record.Offset(partition.LastOffset), PreVote: partition.PreVote,
	})
	row := protocol.VoteResponsePartitionData{LeaderId: a.Leader, LeaderEpoch: a.Epoch, VoteGranted: a.Granted}
	if partition.ReplicaEpoch < a.Epoch {
		row.ErrorCode = protocol.ErrFencedLeaderEpoch
	}
	response.Topics = []protocol.VoteResponseTopicData{{TopicName: topicName, Partitions: []protocol.VoteResponsePartitionData{row}}}
	q.respondWhenDurable(r, response)
}

// handleBeginEpoch handles BeginQuorumEpoch.
//
// Key 53, versions 0–1 (flexible from 1).
func (q *Quorum) handleBeginEpoch(r *wire.Request, m *protocol.BeginQuorumEpochRequest) {
	response := protocol.NewBeginQuorumEpochResponse()
	response.ErrorCode = q.validateRequest(m.ClusterId, m.VoterId)
	if response.ErrorCode == protocol.ErrNone && (len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1) {
		response.ErrorCode = protocol.ErrInvalidRequest
	}
	if response.ErrorCode != protocol.ErrNone {
		r.Respond(response, nil)
		return
	}
	partition := &m.Topics[0].Partitions[0]
	a, err := q.node.HandleBeginEpoch(raft.BeginEpoch{Epoch: partition.LeaderEpoch, Leader: partition.LeaderId})
	if err == nil && len(m.LeaderEndpoints) > 0 {
		q.offerAddress(partition.LeaderId, joinAddress(m.LeaderEndpoints[0].Host, m.LeaderEndpoints[0].Port))
	}
	row := protocol.BeginQuorumEpochResponsePartitionData{ErrorCode: errorCode(err), LeaderId: a.Leader, LeaderEpoch: a.Epoch}
	response.Topics = []protocol.BeginQuorumEpochResponseTopicData{
		{TopicName: topicName, Partitions: []protocol.BeginQuorumEpochResponsePartitionData{row}},
	}
	q.respondWhenDurable(r, response)
}

// handleEndEpoch handles EndQuorumEpoch.
//
// Key 54, versions 0–1 (flexible from 1).
func (q *Quorum) handleEndEpoch(r *wire.Request, m *protocol.EndQuorumEpochRequest) {
	response := protocol.NewEndQuorumEpochResponse()
	response.ErrorCode = q.validateRequest(m.ClusterId, -1)
	if response.ErrorCode == protocol.ErrNone && (len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1) {
		response.ErrorCode = protocol.ErrInvalidRequest
	}
	if response.ErrorCode != protocol.ErrNone {
		r.Respond(response, nil)
		return
	}
	partition := &m.Topics[0].Partitions[0]
	end := raft.EndEpoch{Epoch: partition.LeaderEpoch, Leader: partition.LeaderId, Successors: slices.Clone(partition.PreferredSuccessors)}
	for _, c := range partition.PreferredCandidates {
		end.Successors = append(end.Successors, c.CandidateId)
	}
	a, err := q.node.HandleEndEpoch(end)
	row := protocol.EndQuorumEpochResponsePartitionData{ErrorCode: errorCode(err), LeaderId: a.Leader, LeaderEpoch: a.Epoch}
	response.Topics = []protocol.EndQuorumEpochResponseTopicData{
		{TopicName: topicName, Partitions: []protocol.EndQuorumEpochResponsePartitionData{row}},
	}
	q.respondWhenDurable(r, response)
}

func errorCode(err error) protocol.Error {
	code := protocol.ErrNone
	if err != nil && !errors.As(err, &code) {
		return protocol.ErrUnknownServerError
	}
	return code
}

// delayedFetch is a replica's fetch that waits for new records or a new high watermark.
type delayedFetch struct {
	request   *wire.Request
	fetch     raft.Fetch
	committed record.Offset // the high watermark known to the replica
	deadline  task.Instant
	timer     task.Timer
	isLoading bool  // its records are being read from disk
	loadErr   error // why that failed
}

// handleFetch handles Fetch for the metadata log. It delays the response if there is nothing new.
//
// Key 1, versions 13–18 (flexible).
func (q *Quorum) handleFetch(r *wire.Request, m *protocol.FetchRequest) {
	code := q.validateRequest(m.ClusterId, -1)
	if code == protocol.ErrNone && (len(m.Topics) != 1 || m.Topics[0].TopicId != protocol.MetadataTopicID() || len(m.Topics[0].Partitions) != 1) {
		code = protocol.ErrUnknownTopicId
	}
	if code != protocol.ErrNone {
		response := protocol.NewFetchResponse()
		response.ErrorCode = code
		r.Respond(response, nil)
		return
	}
	partition := &m.Topics[0].Partitions[0]
	p := &delayedFetch{
		request: r, committed: record.Offset(partition.HighWatermark),
		fetch: raft.Fetch{
			Epoch: partition.CurrentLeaderEpoch, Replica: m.ReplicaState.ReplicaId, Directory: partition.ReplicaDirectoryId,
			Offset: record.Offset(partition.FetchOffset), LastEpoch: record.LeaderEpoch(partition.LastFetchedEpoch),
		},
		deadline: r.Arrived.Add(time.Duration(m.MaxWaitMs) * time.Millisecond),
	}
	q.noteSender(p.fetch.Replica)
	a := q.node.HandleFetch(p.fetch)
	if p.fetch.Replica == raft.NoVoter && p.fetch.Offset == snapshotFetchOffset {
		a.NeedsSnapshot = true // also beside an error, since a repair needs no leader
		q.requestSnapshot(q.applied)
	} else if a.Error == protocol.ErrNone {
		q.recordFetch(p.fetch, r.Connection())
		q.upgradeNewCluster()
	}
	q.processNodeOutput()
	if !q.tryCompleteFetch(p, a) {
		q.delayedFetches = append(q.delayedFetches, p)
		q.env.Loop.Arm(&p.timer, p.deadline, q.completeDelayedFetches)
	}
}

// scheduleFetchCheck schedules a check of the delayed fetches for after the current event.
func (q *Quorum) scheduleFetchCheck() {
	if len(q.delayedFetches) > 0 && !q.fetchCheckScheduled {
		q.fetchCheckScheduled = true
		q.env.Loop.Later(q.completeDelayedFetches)
	}
}

func (q *Quorum) completeDelayedFetches() {
	waiting := q.delayedFetches
	q.fetchCheckScheduled, q.delayedFetches = false, nil
	for _, p := range waiting { // a response may start its connection's next request
		if !q.tryCompleteFetch(p, q.node.PeekFetch(p.fetch)) {
			q.delayedFetches = append(q.delayedFetches, p)
		}
	}
}

// loadForFetch reads a fetch's records from disk, unless it is already doing so.
func (q *Quorum) loadForFetch(p *delayedFetch) {
	if p.isLoading {
		return
	}
	p.isLoading = true
	q.log.Load(p.fetch.Offset).Then(func(_ task.Done, err error) {
		p.isLoading, p.loadErr = false, err
		q.scheduleFetchCheck()
	})
}

// tryCompleteFetch responds to a fetch if there is something new or its deadline has passed, and
// reports whether it did.
func (q *Quorum) tryCompleteFetch(p *delayedFetch, a raft.FetchResponse) bool {
	if p.request.Closed() {
		p.timer.Stop()
		p.request.Respond(protocol.NewFetchResponse(), nil)
		return true
	}
	slice := &storage.Slice{}
	isNews := q.isShutDown() || a.Error != protocol.ErrNone || a.Diverges || a.NeedsSnapshot || a.HighWatermark > p.committed
	if !isNews && p.fetch.Offset >= q.log.End() && q.env.Loop.Now() < p.deadline {
		return false
	}
	if a.Error == protocol.ErrNone && !a.Diverges && !a.NeedsSnapshot && p.fetch.Offset < q.log.End() {
		err := q.log.Read(slice, p.fetch.Offset, q.log.End(), q.fetchBytes(), true)
		if errors.Is(err, storage.ErrNotInMemory) && p.loadErr == nil {
			q.loadForFetch(p)
			return false
		}
		if next := q.log.SkipCorruption(p.fetch.Offset); p.fetch.Offset < next && next <= q.newestSnapshotEnd() {
			a.NeedsSnapshot = true
		} else if err != nil {
			a.Error = protocol.ErrKafkaStorageError
		}
	}
	p.timer.Stop()
	response := fetchResponse(a, slice)
	if a.Error != protocol.ErrNone { // the replica may be looking for the leader
		response.NodeEndpoints = q.endpointOf(a.Leader)
	}
	if a.NeedsSnapshot {
		q.setSnapshotID(&response.Responses[0].Partitions[0])
	}
	p.request.Respond(response, slice.Release)
	return true
}

// endpointOf returns the leader's endpoint, if it is known.
func (q *Quorum) endpointOf(leader int32) []protocol.FetchNodeEndpoint {
	address, known := q.options.Address, q.options.Address != ""
	if leader != q.options.Self {
		address, known = q.AddressOf(leader)
	}
	if !known || leader < 0 {
		return nil
	}
	host, port := splitAddress(address)
	return []protocol.FetchNodeEndpoint{{NodeId: leader, Host: host, Port: port}}
}

// setSnapshotID names the snapshot to fetch. There may briefly be none if the last one was corrupt.
// The fetch then triggers the rewrite, since the next commit may depend on the fetching voter.
func (q *Quorum) setSnapshotID(row *protocol.FetchPartitionData) {
	if n := len(q.snapshots.retained); n > 0 {
		row.SnapshotId = protocol.FetchSnapshotId{EndOffset: int64(q.snapshots.retained[n-1].End), Epoch: int32(q.snapshots.retained[n-1].Epoch)}
	} else {
		row.ErrorCode = protocol.ErrKafkaStorageError
		q.snapshotIfDue()
	}
}

func fetchResponse(a raft.FetchResponse, slice *storage.Slice) *protocol.FetchResponse {
	var row protocol.FetchPartitionData
	row.Default()
	row.ErrorCode, row.HighWatermark = a.Error, int64(a.HighWatermark)
	row.CurrentLeader = protocol.FetchLeaderIdAndEpoch{LeaderId: a.Leader, LeaderEpoch: a.Epoch}
	if a.Diverges {
		row.DivergingEpoch = protocol.FetchEpochEndOffset{Epoch: int32(a.DivergingEpoch), EndOffset: int64(a.DivergingEnd)}
	}
	row.Records = protocol.Records{Bytes: []byte{}}
	if slice.Bytes > 0 {
		row.Records = protocol.Records{Parts: slice.Parts}
	}
	m := protocol.NewFetchResponse()
	m.Responses = []protocol.FetchableTopicResponse{
		{TopicId: protocol.MetadataTopicID(), Partitions: []protocol.FetchPartitionData{row}},
	}
	return m
}
