// Package precondition checks each irreversible step of a node at the moment when the node takes it:
// a response, a vote, a commit, a metadata change, a coordinator's record, a marker or a removal. A
// step that is taken too early usually does harm only after further faults, which few runs have.
//
// The checks follow three general rules:
//
//   - What a node tells another is true of its durable state (quorum*.go, follower*.go, reports.go,
//     backup.go).
//   - What a leader or the controller decides follows from the messages that it has received
//     (leader.go, retention.go, metadata*.go, removal.go, fence.go). So does the removal of a group's
//     member (members.go).
//   - Each record of a coordinator is a legal transition from the records before it in that log, and
//     each response agrees with a committed state that was current during its request
//     (coordinator_log.go and the files of the three coordinators).
//
// The other files check the steps of corrupt replicas, the batches and the memory of responses, a
// leader's producers, the progress that a log journals, and the recipients of requests.
//
// The checks take no excuses. Where a fault has destroyed what a check would compare with, such as
// the records of a coordinator, that check ends for the affected log.
package precondition

import (
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// The invariants of this package.
const (
	unjustifiedResponse        = "UnjustifiedResponse"
	unjustifiedQuorumStep      = "UnjustifiedQuorumStep"
	unjustifiedReplicaStep     = "UnjustifiedReplicaStep"
	unjustifiedMetadataChange  = "UnjustifiedMetadataChange"
	unjustifiedTransactionStep = "UnjustifiedTransactionStep"
	unjustifiedGroupChange     = "UnjustifiedGroupChange"
	unjustifiedRequestStart    = "UnjustifiedRequestStart"
)

// Checker holds what the checks of one run know about all of its processes.
type Checker struct {
	env      *check.Env
	sequence uint64 // orders the observed events

	registrations   map[registrationKey]*Process
	coordinatorLogs map[view.LogKey]*coordinatorLog
	boundaries      map[producerLog][]boundary
	foreignMarkers  map[int64]bool // the producers for which a client has sent markers
	acceptedLosses  map[view.LogKey][]corruptRange
	placements      map[batchIdentity]placement
	batchTimes      map[view.LogKey][]batchTime
	memberTimeouts  map[memberKey]timeouts // the shortest that each member has had on any broker

	hasForeignShareLeader bool // a scenario reads or writes share state in place of a partition leader
}

// New returns the checker of a run.
func New(e *check.Env) *Checker {
	return &Checker{
		env: e, registrations: map[registrationKey]*Process{}, coordinatorLogs: map[view.LogKey]*coordinatorLog{},
		boundaries: map[producerLog][]boundary{}, foreignMarkers: map[int64]bool{},
		acceptedLosses: map[view.LogKey][]corruptRange{}, placements: map[batchIdentity]placement{},
		batchTimes: map[view.LogKey][]batchTime{}, memberTimeouts: map[memberKey]timeouts{},
	}
}

// next returns a sequence number above those of all earlier events.
func (c *Checker) next() uint64 {
	c.sequence++
	return c.sequence
}

// Process checks one process of a broker. It implements core.ControllerObserver and wire.Observer.
type Process struct {
	run    *Checker
	broker *view.Broker
	now    func() task.Instant // its monotonic clock, which a fault may speed up
	host   Host

	isOpen          bool                       // its data directory has been opened
	isRegistered    bool                       // see trackRegistration
	isReplicated    bool                       // it has durability=replicated
	hasBegunToStop  bool                       // cleanly
	topicsEnd       int64                      // metadata.Image.TopicsEnd after the last step
	topicsChangedAt task.Instant               // when that last changed
	requests        map[*wire.Request]*request // in progress, of the APIs whose checks need their start
	replicas        map[*replica.Partition]*replicaState
	members         map[memberKey]*membership

	journal     journalState
	quorum      quorumState
	metadataLog metadataLogState
	backup      backupState
	fetches     map[fetchKey][]fetchedBy
	peers       map[*wire.Peer]*peerConnection
	removals    removals
	controller  controllerState
	fence       fenceState
	inProgress  map[*wire.Connection]inProgress
	txnUses     map[txnConnection]uint64 // when a request of the ID last completed on the connection
	corrupt     map[*storage.Log]*corruptLog
	producers   producerEntries
}

// request is what was true when a request started.
type request struct {
	since       uint64
	at          task.Instant
	metadataLog logPosition                  // for a Vote
	leaderships map[*replica.Partition]int32 // for DeleteRecords: the leader epoch of each partition
	predates    bool                         // for the controller: it was sent before the current quorum epoch was known
	predated    []view.LogKey                // for markers: the partitions whose leadership began after it was sent
}

// Host is what the machine of a process knows about it.
type Host struct {
	Wall   func() env.Timestamp
	Config func() *config.Settings // with the dynamic configs that the process has applied
}

// Watch returns the checker of a process that is about to start.
func (c *Checker) Watch(b *view.Broker, now func() task.Instant, host Host) *Process {
	return &Process{
		run: c, broker: b, now: now, host: host,
		corrupt:   map[*storage.Log]*corruptLog{},
		producers: producerEntries{leaders: map[*replica.Partition]*leaderProducers{}},
		quorum:    quorumState{candidates: map[int32]candidate{}},
		requests:  map[*wire.Request]*request{}, replicas: map[*replica.Partition]*replicaState{},
		fetches: map[fetchKey][]fetchedBy{}, peers: map[*wire.Peer]*peerConnection{}, txnUses: map[txnConnection]uint64{},
		inProgress: map[*wire.Connection]inProgress{}, members: map[memberKey]*membership{},
	}
}

// require counts an evaluation of the invariant, and reports whether its condition holds.
func (p *Process) require(invariant string, holds bool) bool {
	p.run.env.Causes.Count(invariant, true)
	return holds
}

// reportf reports a violation by this process. The format continues "broker N ".
func (p *Process) reportf(invariant, format string, arguments ...any) {
	arguments = append([]any{violation.Node(p.broker.ID)}, arguments...)
	p.run.env.Report(invariant, p.run.env.Subjects.Sprintf("broker %d "+format, arguments...))
}

func (p *Process) image() *metadata.Image { return p.broker.Process.Image() }

// replicaOf returns the local replica of a topic that is given by its ID or else by its name, or nil.
func (p *Process) replicaOf(name string, id protocol.UUID, index int32) *replica.Partition {
	if t := p.image().Topics.At(name); id.IsZero() && t != nil {
		id = t.ID
	}
	return p.broker.Replica(view.LogKey{Topic: id, Partition: index})
}

// anyRequest reports whether a request of type M that is in progress matches.
func anyRequest[M protocol.Message](p *Process, matches func(*wire.Request, M) bool) bool {
	for r := range p.requests {
		if m, ok := r.Message.(M); ok && matches(r, m) {
			return true
		}
	}
	return false
}

// AfterStep must be called after each step of a process that has opened its data directory.
func (p *Process) AfterStep() {
	if !p.isOpen {
		p.isOpen = true
		p.journal.vote = parseVote(p.broker.Process.Directory().QuorumState())
		p.journal.writtenVote = p.journal.vote
		p.trackRecoveredLogs()
		p.trackRecoveredCorruption()
	}
	if end := int64(p.image().TopicsEnd); end != p.topicsEnd {
		p.topicsEnd, p.topicsChangedAt = end, p.now()
	}
	p.hasBegunToStop = p.hasBegunToStop || p.broker.Stopping
	p.checkQuorumLeader()
	p.checkMetadataStart()
	p.trackRegistration()
	p.trackFencedRemovals()
	p.trackCorruption()
	p.checkEvictions()
}

// OnRequestStarted implements the observer of package wire.
func (p *Process) OnRequestStarted(r *wire.Request) {
	if !p.isOpen {
		return
	}
	delete(p.broker.RejectedByFault, r) // a dropped request never completes, and its memory is reused
	p.checkOrder(r)
	p.checkConnectionReport(r)
	started := request{since: p.run.next(), at: p.now()}
	switch m := r.Message.(type) {
	case *protocol.FetchRequest:
		p.recordFetch(m)
		return
	case *protocol.VoteRequest:
		started.metadataLog = p.metadataPosition()
		p.recordCandidate(m)
	case *protocol.DescribeClusterRequest:
		if m.Backup == nil {
			return
		}
	case *protocol.DeleteRecordsRequest:
		started.leaderships = p.leadershipsOf(m)
		p.recordAcceptedLosses(m)
	case *protocol.WriteTxnMarkersRequest:
		p.recordMarkerSender(r, m)
		started.predated = p.predatedPartitions(r, m)
	case *protocol.ReadShareGroupStateRequest, *protocol.WriteShareGroupStateRequest:
		p.run.hasForeignShareLeader = p.run.hasForeignShareLeader || r.Header.ClientId.Value != wire.ClientShareGroups
		return
	case *protocol.EnvelopeRequest, *protocol.AlterPartitionRequest, *protocol.BrokerHeartbeatRequest,
		*protocol.BrokerRegistrationRequest, *protocol.AllocateProducerIdsRequest:
		started.predates = p.predatesQuorumEpoch(r)
	case *protocol.InitProducerIdRequest, *protocol.AddPartitionsToTxnRequest, *protocol.AddOffsetsToTxnRequest,
		*protocol.EndTxnRequest, *protocol.OffsetCommitRequest, *protocol.TxnOffsetCommitRequest,
		*protocol.OffsetFetchRequest, *protocol.OffsetDeleteRequest, *protocol.DeleteGroupsRequest,
		*protocol.SyncGroupRequest, *protocol.HeartbeatRequest, *protocol.LeaveGroupRequest:
	case *protocol.JoinGroupRequest:
		p.recordJoin(m, m.MemberId, &started)
	case *protocol.ConsumerGroupHeartbeatRequest, *protocol.StreamsGroupHeartbeatRequest, *protocol.ShareGroupHeartbeatRequest:
		h, _ := heartbeatOf(m)
		p.recordTimeouts(h, false)
	default:
		return
	}
	kept := started // only the tracked requests allocate
	p.requests[r] = &kept
}

// OnRequestCompleted implements the observer of package wire.
func (p *Process) OnRequestCompleted(r *wire.Request) {
	if !p.isOpen {
		return
	}
	p.recordCompletion(r)
	p.checkRecipient(r)
	started := p.requests[r]
	isRejectedByFault := p.broker.RejectedByFault[r]
	delete(p.requests, r)
	delete(p.broker.RejectedByFault, r)
	switch response := r.InterceptedResponse().(type) {
	case *protocol.ProduceResponse:
		p.checkProduce(r, response)
		p.checkLimitRejections(r, response)
	case *protocol.FetchResponse:
		p.checkConfirmation(r.Message.(*protocol.FetchRequest), response)
		p.checkMetadataFetch(r.Message.(*protocol.FetchRequest), response)
		p.checkPlacements(response)
	case *protocol.ShareFetchResponse:
		p.checkShareFetch(r.Message.(*protocol.ShareFetchRequest), response)
	case *protocol.ShareAcknowledgeResponse:
		p.checkShareAcknowledge(r.Message.(*protocol.ShareAcknowledgeRequest), response)
	default:
		if started != nil {
			p.checkCoordinatorHistory(r)
			p.checkTrackedResponse(r, started)
		}
		if started != nil && !isRejectedByFault { // an injected REBALANCE_IN_PROGRESS renews no session
			p.recordMemberResponse(r, started)
		}
	}
}

// checkTrackedResponse checks a response whose check needs the start of its request.
func (p *Process) checkTrackedResponse(r *wire.Request, started *request) {
	switch response := r.InterceptedResponse().(type) {
	case *protocol.VoteResponse:
		p.checkVote(r.Message.(*protocol.VoteRequest), response, started.metadataLog)
	case *protocol.DescribeClusterResponse:
		p.checkBackupState(r.Message.(*protocol.DescribeClusterRequest).Backup, response.Backup, started.since)
	case *protocol.DeleteRecordsResponse:
		p.checkDeleteRecords(response, started.leaderships)
	case *protocol.WriteTxnMarkersResponse:
		p.checkPredatedMarkers(response, started.predated)
	case *protocol.InitProducerIdResponse:
		p.checkInitProducerID(r.Message.(*protocol.InitProducerIdRequest), response, started.since)
	case *protocol.AddPartitionsToTxnResponse:
		p.checkAddPartitions(r, response, started.since)
	case *protocol.AddOffsetsToTxnResponse:
		p.checkAddOffsets(r, response, started.since)
	case *protocol.EndTxnResponse:
		p.checkEndTxn(r, response, started.since)
	case *protocol.OffsetCommitResponse:
		p.checkOffsetCommit(r.Message.(*protocol.OffsetCommitRequest), response, started.since)
	case *protocol.TxnOffsetCommitResponse:
		p.checkTxnOffsetCommit(r.Message.(*protocol.TxnOffsetCommitRequest), response, started.since)
	case *protocol.OffsetFetchResponse:
		p.checkOffsetFetch(r.Message.(*protocol.OffsetFetchRequest), response, started.since)
	case *protocol.OffsetDeleteResponse:
		p.checkOffsetDelete(r.Message.(*protocol.OffsetDeleteRequest), response, started.since)
	case *protocol.DeleteGroupsResponse:
		p.checkDeleteGroups(response, started.since)
	case *protocol.SyncGroupResponse:
		p.checkSyncGroup(r.Message.(*protocol.SyncGroupRequest), response, started.since)
	case *protocol.ConsumerGroupHeartbeatResponse:
		p.checkConsumerHeartbeat(r.Message.(*protocol.ConsumerGroupHeartbeatRequest), response, started.since)
	case *protocol.StreamsGroupHeartbeatResponse:
		p.checkStreamsHeartbeat(r.Message.(*protocol.StreamsGroupHeartbeatRequest), response, started.since)
	}
}

// peerConnection is the current connection of a wire.Peer.
type peerConnection struct {
	spanRequests []view.LogKey // for each fetch in flight, the log whose spans it asks for, or the zero key
}

func (p *Process) connectionOf(peer *wire.Peer) *peerConnection {
	if p.peers[peer] == nil {
		p.peers[peer] = &peerConnection{}
	}
	return p.peers[peer]
}

// OnRequestSent implements the observer of package wire.
func (p *Process) OnRequestSent(peer *wire.Peer, m protocol.Message) {
	if !p.isOpen {
		return
	}
	switch m := m.(type) {
	case *protocol.VoteRequest:
		p.checkCandidacy(m)
	case *protocol.FetchRequest:
		connection := p.connectionOf(peer)
		key, _ := parseSpanRequest(m.Repair)
		connection.spanRequests = append(connection.spanRequests, key)
		p.checkFetch(connection, m)
	}
}

// OnResponseReceived implements the observer of package wire.
func (p *Process) OnResponseReceived(peer *wire.Peer, m protocol.Message) {
	switch m := m.(type) {
	case *protocol.VoteResponse:
		p.recordGrant(peer, m)
	case *protocol.FetchResponse:
		connection := p.connectionOf(peer)
		if len(connection.spanRequests) > 0 {
			p.recordConfirmation(connection.spanRequests[0], m.Repair)
			connection.spanRequests = append(connection.spanRequests[:0], connection.spanRequests[1:]...)
		}
		p.recordMatches(connection, m)
		p.recordLeaderStarts(m)
	}
}

// OnDisconnected implements the observer of package wire.
func (p *Process) OnDisconnected(peer *wire.Peer) { delete(p.peers, peer) }
