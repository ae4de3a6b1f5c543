package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// syncGroup stores the assignments that a classic group's leader sends, and returns each member its
// own.
//
// Key 14, versions 0–5 (flexible from 4).
func (h *Handlers) syncGroup(r *wire.Request, m *protocol.SyncGroupRequest) {
	fail := func(err error) { h.reject(r, err) }

	bytes := 0
	for i := range m.Assignments {
		bytes += len(m.Assignments[i].Assignment)
	}
	h.groups.decide(r, OperationRead, m.GroupId, bytes, func(g *group.Groups) {
		g.SyncGroup(m, responder[protocol.SyncGroupResponse](r, fail))
	}, fail)
}
