package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// joinGroup has a client take part in a group's next generation.
//
// Key 11, versions 2–9 (flexible from 6).
//
//   - The answer comes when the generation begins. Until then the connection's later requests wait, as in Kafka.
func (h *Handlers) joinGroup(r *wire.Request, m *protocol.JoinGroupRequest) {
	fail := func(err error) { h.refuse(r, err) }

	if err := named(m.GroupId); err != nil {
		fail(err)
		return
	}
	bytes := 0
	for i := range m.Protocols {
		bytes = max(bytes, len(m.Protocols[i].Metadata))
	}
	if shard, err := h.groups.shardOf(r, OperationRead, m.GroupId); err == nil {
		bytes += shard.Machine().JoinBytes(m)
	}
	h.groups.decide(r, OperationRead, m.GroupId, bytes, func(g *group.Groups) {
		g.JoinGroup(clientOf(r), r.Header.RequestApiVersion, m, func(answer *protocol.JoinGroupResponse, err error) {
			if err != nil {
				fail(groupError(err))
				return
			}
			if r.Header.RequestApiVersion < 7 && !answer.ProtocolName.Valid {
				answer.ProtocolName = protocol.String("") // it may not be null yet
			}
			r.Answer(answer, nil)
		})
	}, fail)
}

// syncGroup gives a member its assignment, and takes everybody's from the leader.
//
// Key 14, versions 0–5 (flexible from 4).
func (h *Handlers) syncGroup(r *wire.Request, m *protocol.SyncGroupRequest) {
	fail := func(err error) { h.refuse(r, err) }

	bytes := 0
	for i := range m.Assignments {
		bytes += len(m.Assignments[i].Assignment)
	}
	h.groups.decide(r, OperationRead, m.GroupId, bytes, func(g *group.Groups) {
		g.SyncGroup(m, replied[protocol.SyncGroupResponse](r, fail))
	}, fail)
}

// heartbeat keeps a member's session alive.
//
// Key 12, versions 0–4 (flexible from 4).
//
//   - While the group is read from the log the answer is no error: Java's client knows none for that.
func (h *Handlers) heartbeat(r *wire.Request, m *protocol.HeartbeatRequest) {
	fail := func(err error) {
		answer := protocol.NewHeartbeatResponse()
		if answer.ErrorCode, _ = codeOf(err); answer.ErrorCode == protocol.ErrCoordinatorLoadInProgress {
			answer.ErrorCode = protocol.ErrNone
		}
		r.Answer(answer, nil)
	}
	if err := named(m.GroupId); err != nil {
		fail(err)
		return
	}
	h.groups.look(r, OperationRead, m.GroupId, func(g *group.Groups) {
		g.Heartbeat(m, replied[protocol.HeartbeatResponse](r, fail))
	}, fail)
}

// leaveGroup takes members out of a group at once.
//
// Key 13, versions 0–5 (flexible from 4). Before version 3 a client names itself alone.
func (h *Handlers) leaveGroup(r *wire.Request, m *protocol.LeaveGroupRequest) {
	fail := func(err error) { h.refuse(r, err) }

	alone := r.Header.RequestApiVersion < 3
	if alone {
		m.Members = []protocol.MemberIdentity{{MemberId: m.MemberId}}
	}
	h.groups.decide(r, OperationRead, m.GroupId, 0, func(g *group.Groups) {
		g.LeaveGroup(m, func(answer *protocol.LeaveGroupResponse, err error) {
			if err != nil {
				fail(groupError(err))
				return
			}
			if alone && len(answer.Members) > 0 {
				answer.ErrorCode, answer.Members = answer.Members[0].ErrorCode, nil
			}
			r.Answer(answer, nil)
		})
	}, fail)
}

func refuseJoinGroup(m *protocol.JoinGroupRequest, err error) *protocol.JoinGroupResponse {
	answer := protocol.NewJoinGroupResponse()
	answer.ErrorCode, _ = codeOf(err)
	answer.MemberId = m.MemberId
	return answer
}
