package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// leaveGroup removes members from a classic group immediately.
//
// Key 13, versions 0–5 (flexible from 4). Before version 3 the request names a single member.
func (h *Handlers) leaveGroup(r *wire.Request, m *protocol.LeaveGroupRequest) {
	fail := func(err error) { h.reject(r, err) }

	alone := r.Header.RequestApiVersion < 3
	if alone {
		m.Members = []protocol.MemberIdentity{{MemberId: m.MemberId}}
	}
	h.groups.decide(r, OperationRead, m.GroupId, 0, func(g *group.Groups) {
		g.LeaveGroup(m, func(response *protocol.LeaveGroupResponse, err error) {
			if err != nil {
				fail(coordinatorError(err))
				return
			}
			if alone && len(response.Members) > 0 {
				response.ErrorCode, response.Members = response.Members[0].ErrorCode, nil
			}
			r.Respond(response, nil)
		})
	}, fail)
}
