package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// joinGroup adds a member to the next generation of a classic group.
//
// Key 11, versions 2–9 (flexible from 6).
//
//   - The response is sent when the join phase completes. Later requests of the connection wait
//     until then, as in Kafka.
func (h *Handlers) joinGroup(r *wire.Request, m *protocol.JoinGroupRequest) {
	fail := func(err error) { h.reject(r, err) }

	if err := checkGroupID(m.GroupId); err != nil {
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
		g.JoinGroup(clientOf(r), r.Header.RequestApiVersion, m, func(response *protocol.JoinGroupResponse, err error) {
			if err != nil {
				fail(coordinatorError(err))
				return
			}
			if r.Header.RequestApiVersion < 7 && !response.ProtocolName.Valid {
				response.ProtocolName = protocol.String("") // not nullable before version 7
			}
			r.Respond(response, nil)
		})
	}, fail)
}

func rejectJoinGroup(m *protocol.JoinGroupRequest, err error) *protocol.JoinGroupResponse {
	response := protocol.NewJoinGroupResponse()
	response.ErrorCode, _ = errorCode(err)
	response.MemberId = m.MemberId
	return response
}
