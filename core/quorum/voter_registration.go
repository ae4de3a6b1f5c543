package quorum

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// With kraft.version=1, a node with the controller role maintains its own entry in the voter set.
// It updates its endpoint when that changes. After a disk replacement it removes its former entry,
// and adds itself once it has caught up. Both steps are ordinary voter changes, so they are
// committed by a majority that does not include the lost disk.

const (
	voterReplaceTimeout     = 5 * time.Second // how long a voter must be unresponsive before a new directory replaces it
	registrationInterval    = time.Second
	notVoterWarningInterval = time.Minute
)

// voterRegistration tracks this node's attempts to add or update its own entry in the voter set.
type voterRegistration struct {
	inFlight    bool
	nextAttempt task.Instant
	nextWarning task.Instant
	mustRejoin  bool // the former entry was removed, and this directory has to be added
	wasVoter    bool // this process has led, or has been in the voter set while caught up
	wasUnlisted bool // this process has been caught up while no voter had its node ID
	// predecessorEpoch is an epoch that another process with this node ID led before either was set.
	predecessorEpoch int32
}

// failIfReplacementLeads ends this process if a later process with its node ID has become the
// leader. No node fetches from its own ID, so it would never see the record that replaced it.
func (q *Quorum) failIfReplacementLeads() {
	r, foreign := &q.registration, q.node.ForeignEpoch()
	switch {
	case !r.wasVoter && !r.wasUnlisted:
		r.predecessorEpoch = foreign
	case foreign > r.predecessorEpoch && q.failed == nil:
		r.predecessorEpoch = foreign
		q.failAsReplaced()
	}
}

func (q *Quorum) failAsReplaced() {
	err := fmt.Errorf("another node with node.id=%d has replaced this one as a voter", q.options.Self)
	q.Fail(err)
	q.env.Fail(err)
}

// noteCommittedVoters records this node's place in a committed voter set.
func (q *Quorum) noteCommittedVoters() {
	r := &q.registration
	switch {
	case q.isInVoterSet():
		r.mustRejoin = false // a later removal is an operator's
		r.wasVoter = r.wasVoter || q.caughtUp
	case q.caughtUp && !r.mustRejoin:
		hasOwnID := func(v raft.Voter) bool { return v.ID == q.options.Self }
		r.wasUnlisted = r.wasUnlisted || !slices.ContainsFunc(q.node.Voters(), hasOwnID)
	}
}

// maintainRegistration sends the next request that this node's entry needs. It does not wait for
// the response, because the leader may need this node's fetches to commit the change.
func (q *Quorum) maintainRegistration(leader int32) {
	e, now := q.voterHistory.current(), q.env.Loop.Now()
	if e.record != nil && e.end <= q.node.Committed() {
		q.noteCommittedVoters()
	}
	if e.record == nil || !q.caughtUp || q.options.IsObserver || q.registration.inFlight || now < q.registration.nextAttempt || q.peerOf(leader) == nil {
		return
	}
	q.registration.nextAttempt = now.Add(registrationInterval)
	i := slices.IndexFunc(e.record.Voters, func(v protocol.VotersRecordVoter) bool { return v.VoterId == q.options.Self })
	endpoints := q.endpoints(q.options.Address)
	switch {
	case i < 0 && !q.registration.mustRejoin && !q.options.AutoJoin:
	case len(endpoints) == 0:
		if !q.isInVoterSet() {
			q.warnNotVoter("its controller listener has no host; add that listener to advertised.listeners")
		}
	case i < 0:
		m := protocol.NewAddRaftVoterRequest()
		m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String(q.directory.Identity.ClusterID), q.options.Self, q.directory.Identity.Directory
		m.TimeoutMs, m.AckWhenCommitted = int32(voterReplaceTimeout.Milliseconds()), false
		m.Listeners = []protocol.AddRaftVoterListener{protocol.AddRaftVoterListener(endpoints[0])}
		q.sendRegistrationRequest(leader, m, addVoterVersion, func(answer protocol.Message) {
			if a := answer.(*protocol.AddRaftVoterResponse); a.ErrorCode == protocol.ErrRequestTimedOut {
				q.warnNotVoter(a.ErrorMessage.Value)
			}
		})
	case e.record.Voters[i].VoterDirectoryId != q.directory.Identity.Directory && q.registration.wasVoter:
		// This process stalled and was replaced. If it reclaimed the entry, two nodes would keep
		// replacing each other.
		q.failAsReplaced()
	case e.record.Voters[i].VoterDirectoryId != q.directory.Identity.Directory:
		former := e.record.Voters[i].VoterDirectoryId
		q.sendRegistrationRequest(leader, DescribeRequest(), describeVersion, func(answer protocol.Message) {
			if isVoterUnresponsive(answer.(*protocol.DescribeQuorumResponse), q.options.Self, former) {
				q.registration.mustRejoin = true
				m := protocol.NewRemoveRaftVoterRequest()
				m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String(q.directory.Identity.ClusterID), q.options.Self, former
				q.sendRegistrationRequest(leader, m, removeVoterVersion, nil)
			}
		})
	case q.directory.IsCopy(): // the original may still run, and must keep its address (rule S65)
	case !slices.Equal(e.record.Voters[i].Endpoints, endpoints):
		m := protocol.NewUpdateRaftVoterRequest()
		m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String(q.directory.Identity.ClusterID), q.options.Self, q.directory.Identity.Directory
		m.CurrentLeaderEpoch, m.KRaftVersionFeature.MaxSupportedVersion = q.Epoch(), maxKRaftVersion
		m.Listeners = []protocol.UpdateRaftVoterListener{protocol.UpdateRaftVoterListener(endpoints[0])}
		q.sendRegistrationRequest(leader, m, updateVoterVersion, nil)
	}
}

// warnNotVoter logs why this node has not taken its place among the voters.
func (q *Quorum) warnNotVoter(reason string) {
	if now := q.env.Loop.Now(); now >= q.registration.nextWarning {
		q.registration.nextWarning = now.Add(notVoterWarningInterval)
		event.QuorumJoinDelayed.Logf(q.env.Log, "this node cannot become a voter yet: %s", reason)
	}
}

// isInVoterSet reports whether this node's directory is in the Raft node's voter set.
func (q *Quorum) isInVoterSet() bool {
	return slices.Contains(q.node.Voters(), raft.Voter{ID: q.options.Self, Directory: q.directory.Identity.Directory})
}

// sendRegistrationRequest sends a request to the leader and passes the response to then.
func (q *Quorum) sendRegistrationRequest(leader int32, m protocol.Message, version int16, then func(protocol.Message)) {
	q.registration.inFlight = true
	q.peerOf(leader).rpcClient.Send(m, version, voterChangeTimeout+voterReplaceTimeout).Then(func(reply *wire.Reply, err error) {
		q.registration.inFlight = false
		if err != nil {
			return
		}
		if then != nil && !q.isShutDown() && q.peerOf(leader) != nil {
			then(reply.Message)
		}
		reply.Release()
	})
}

// isVoterUnresponsive reports whether a voter has not fetched for voterReplaceTimeout.
func isVoterUnresponsive(m *protocol.DescribeQuorumResponse, id int32, directory protocol.UUID) bool {
	if m.ErrorCode != protocol.ErrNone || len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1 {
		return false
	}
	row := &m.Topics[0].Partitions[0]
	now := int64(-1)
	for _, v := range row.CurrentVoters {
		if v.ReplicaId == row.LeaderId {
			now = v.LastFetchTimestamp
		}
	}
	return now >= 0 && slices.ContainsFunc(row.CurrentVoters, func(v protocol.DescribeQuorumReplicaState) bool {
		return v.ReplicaId == id && v.ReplicaDirectoryId == directory && now-v.LastFetchTimestamp > voterReplaceTimeout.Milliseconds()
	})
}

// UpdateVoter updates a voter's endpoints.
//
// Key 82, version 0 (flexible).
func (q *Quorum) UpdateVoter(m *protocol.UpdateRaftVoterRequest) *protocol.UpdateRaftVoterResponse {
	response := protocol.NewUpdateRaftVoterResponse()
	response.CurrentLeader.LeaderEpoch, response.CurrentLeader.LeaderId = q.node.Epoch()
	if m.ClusterId.Valid && m.ClusterId.Value != q.directory.Identity.ClusterID {
		response.ErrorCode = protocol.ErrInconsistentClusterId
		return response
	}
	if _, why := q.checkCanChangeVoters(); why != nil {
		response.ErrorCode = why.code
		return response
	}
	f := m.KRaftVersionFeature
	if len(m.Listeners) == 0 || f.MinSupportedVersion > q.KRaftVersion() || f.MaxSupportedVersion < q.KRaftVersion() {
		response.ErrorCode = protocol.ErrInvalidRequest
		return response
	}
	voters := slices.Clone(q.voterHistory.current().record.Voters)
	i := slices.IndexFunc(voters, func(v protocol.VotersRecordVoter) bool {
		return v.VoterId == m.VoterId && v.VoterDirectoryId == m.VoterDirectoryId
	})
	if i < 0 {
		response.ErrorCode = protocol.ErrVoterNotFound
		return response
	}
	voters[i].Endpoints, voters[i].KRaftVersionFeature = nil, protocol.KRaftVersionFeature(f)
	for _, l := range m.Listeners {
		voters[i].Endpoints = append(voters[i].Endpoints, protocol.VotersRecordEndpoint(l))
	}
	response.ErrorCode = errorCode(q.appendControl(&protocol.VotersRecord{Voters: voters}))
	return response
}
