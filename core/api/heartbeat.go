package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// heartbeat keeps the session of a classic group member alive.
//
// Key 12, versions 0–4 (flexible from 4).
//
//   - While the coordinator is loading, the response has no error, because the Java client does not
//     expect COORDINATOR_LOAD_IN_PROGRESS here.
func (h *Handlers) heartbeat(r *wire.Request, m *protocol.HeartbeatRequest) {
	fail := func(err error) {
		response := protocol.NewHeartbeatResponse()
		if response.ErrorCode, _ = errorCode(err); response.ErrorCode == protocol.ErrCoordinatorLoadInProgress {
			response.ErrorCode = protocol.ErrNone
		}
		r.Respond(response, nil)
	}
	if err := checkGroupID(m.GroupId); err != nil {
		fail(err)
		return
	}
	h.groups.read(r, OperationRead, m.GroupId, func(g *group.Groups) {
		g.Heartbeat(m, responder[protocol.HeartbeatResponse](r, fail))
	}, fail)
}
