package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// deleteGroups deletes empty groups and their offsets.
//
// Key 42, versions 0–3 (flexible from 2). Version 3 adds error messages.
func (h *Handlers) deleteGroups(r *wire.Request, m *protocol.DeleteGroupsRequest) {
	response := &protocol.DeleteGroupsResponse{Results: make([]protocol.DeletableGroupResult, len(m.GroupsNames))}
	fanOut(len(m.GroupsNames), func() { r.Respond(response, nil) }, func(i int, done func()) {
		id := m.GroupsNames[i]
		finish := func(err error) {
			response.Results[i].GroupId = id
			response.Results[i].ErrorCode, response.Results[i].ErrorMessage = errorCode(err)
			done()
		}
		shard, err := h.groups.shardOf(r, OperationDelete, id)
		if err != nil {
			finish(err)
			return
		}
		h.groups.decide(r, OperationDelete, id, shard.Machine().OffsetsBytes(id), func(g *group.Groups) {
			g.Delete(id, func(row *protocol.DeletableGroupResult, err error) {
				if err != nil {
					finish(coordinatorError(err))
					return
				}
				finish(row.ErrorCode.Err())
			})
		}, finish)
	})
}

func rejectDeleteGroups(m *protocol.DeleteGroupsRequest, err error) *protocol.DeleteGroupsResponse {
	code, message := errorCode(err)
	return &protocol.DeleteGroupsResponse{Results: mapSlice(m.GroupsNames, func(id *string) protocol.DeletableGroupResult {
		return protocol.DeletableGroupResult{GroupId: *id, ErrorCode: code, ErrorMessage: message}
	})}
}
