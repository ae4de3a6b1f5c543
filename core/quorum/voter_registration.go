package quorum

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A node that is meant to vote sees to its own place among the voters, when the log names them with their folders. It says where it is if that
// has changed. If it has a new disk, it takes the place of the voter that it was: that one is removed, and this one is added when it has the
// log. Both are changes of the voters, so a majority of them decides, and none of them is the disk that is lost.

const (
	placePatience = 5 * time.Second // how long a voter has to be silent before another folder takes its place
	placePause    = time.Second
)

// place is how far a node is with that.
type place struct {
	asking  bool
	next    task.Instant
	returns bool // it was removed with its former folder, and is to be added with this one
	voted   bool // this process was one of the voters that the log names
}

// seeToPlace asks the leader for what is due. It does not wait for the answer: the leader may need this node's fetches for it.
func (q *Quorum) seeToPlace(leader int32) {
	e, now := q.constitution.now(), q.env.Loop.Now()
	if e.record == nil || !q.caughtUp || q.options.Observes || q.place.asking || now < q.place.next || q.peerOf(leader) == nil {
		return
	}
	q.place.next = now.Add(placePause)
	i := slices.IndexFunc(e.record.Voters, func(v protocol.VotersRecordVoter) bool { return v.VoterId == q.options.Self })
	endpoints := q.endpoints(q.options.Address)
	switch {
	case i < 0 && !q.place.returns && !q.options.Joins, len(endpoints) == 0:
	case i < 0:
		m := protocol.NewAddRaftVoterRequest()
		m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String(q.directory.Identity.ClusterID), q.options.Self, q.directory.Identity.Directory
		m.TimeoutMs, m.AckWhenCommitted = int32(placePatience.Milliseconds()), false
		m.Listeners = []protocol.AddRaftVoterListener{protocol.AddRaftVoterListener(endpoints[0])}
		q.askPlace(leader, m, addVoterVersion, nil)
	case e.record.Voters[i].VoterDirectoryId != q.directory.Identity.Directory && q.place.voted:
		// This process stood still, and was given up. If it took the place back, two nodes would take it from each other.
		err := fmt.Errorf("another node with node.id=%d has taken the place of this one among the voters", q.options.Self)
		q.Fail(err)
		q.env.Talk.Fail(err)
	case e.record.Voters[i].VoterDirectoryId != q.directory.Identity.Directory:
		former := e.record.Voters[i].VoterDirectoryId
		q.askPlace(leader, aboutQuorum(), describeVersion, func(answer protocol.Message) {
			if isSilent(answer.(*protocol.DescribeQuorumResponse), q.options.Self, former) {
				q.place.returns = true
				m := protocol.NewRemoveRaftVoterRequest()
				m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String(q.directory.Identity.ClusterID), q.options.Self, former
				q.askPlace(leader, m, removeVoterVersion, nil)
			}
		})
	case !slices.Equal(e.record.Voters[i].Endpoints, endpoints):
		m := protocol.NewUpdateRaftVoterRequest()
		m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String(q.directory.Identity.ClusterID), q.options.Self, q.directory.Identity.Directory
		m.CurrentLeaderEpoch, m.KRaftVersionFeature.MaxSupportedVersion = q.Epoch(), versionMax
		m.Listeners = []protocol.UpdateRaftVoterListener{protocol.UpdateRaftVoterListener(endpoints[0])}
		q.askPlace(leader, m, updateVoterVersion, nil)
	}
}

// askPlace asks the leader, and gives its answer to then.
func (q *Quorum) askPlace(leader int32, m protocol.Message, version int16, then func(protocol.Message)) {
	q.place.asking = true
	q.peerOf(leader).asks.Ask(m, version, changePatience+placePatience).Then(func(reply *wire.Reply, err error) {
		q.place.asking = false
		if err != nil {
			return
		}
		if then != nil && !q.isOver() && q.peerOf(leader) != nil {
			then(reply.Message)
		}
		reply.Release()
	})
}

// isSilent says whether a voter has not been heard of for long.
func isSilent(m *protocol.DescribeQuorumResponse, id int32, directory protocol.UUID) bool {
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
		return v.ReplicaId == id && v.ReplicaDirectoryId == directory && now-v.LastFetchTimestamp > placePatience.Milliseconds()
	})
}

// UpdateVoter notes where a voter is now.
//
// Key 82, version 0 (flexible).
func (q *Quorum) UpdateVoter(m *protocol.UpdateRaftVoterRequest) *protocol.UpdateRaftVoterResponse {
	answer := protocol.NewUpdateRaftVoterResponse()
	answer.CurrentLeader.LeaderEpoch, answer.CurrentLeader.LeaderId = q.node.Epoch()
	if m.ClusterId.Valid && m.ClusterId.Value != q.directory.Identity.ClusterID {
		answer.ErrorCode = protocol.ErrInconsistentClusterId
		return answer
	}
	if _, why := q.mayChange(); why != nil {
		answer.ErrorCode = why.code
		return answer
	}
	f := m.KRaftVersionFeature
	if len(m.Listeners) == 0 || f.MinSupportedVersion > q.KRaftVersion() || f.MaxSupportedVersion < q.KRaftVersion() {
		answer.ErrorCode = protocol.ErrInvalidRequest
		return answer
	}
	voters := slices.Clone(q.constitution.now().record.Voters)
	i := slices.IndexFunc(voters, func(v protocol.VotersRecordVoter) bool {
		return v.VoterId == m.VoterId && v.VoterDirectoryId == m.VoterDirectoryId
	})
	if i < 0 {
		answer.ErrorCode = protocol.ErrVoterNotFound
		return answer
	}
	voters[i].Endpoints, voters[i].KRaftVersionFeature = nil, protocol.KRaftVersionFeature(f)
	for _, l := range m.Listeners {
		voters[i].Endpoints = append(voters[i].Endpoints, protocol.VotersRecordEndpoint(l))
	}
	answer.ErrorCode = codeOf(q.appendControl(&protocol.VotersRecord{Voters: voters}))
	return answer
}
