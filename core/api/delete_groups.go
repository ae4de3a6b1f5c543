package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// deleteGroups deletes empty groups and their offsets.
//
// Key 42, versions 0–2 (flexible from 2).
func (h *Handlers) deleteGroups(r *wire.Request, m *protocol.DeleteGroupsRequest) {
	response := &protocol.DeleteGroupsResponse{Results: make([]protocol.DeletableGroupResult, len(m.GroupsNames))}
	fanOut(len(m.GroupsNames), func() { r.Respond(response, nil) }, func(i int, done func()) {
		id := m.GroupsNames[i]
		fail := func(err error) {
			response.Results[i].GroupId = id
			response.Results[i].ErrorCode, _ = errorCode(err)
			done()
		}
		shard, err := h.groups.shardOf(r, OperationDelete, id)
		if err != nil {
			fail(err)
			return
		}
		h.groups.decide(r, OperationDelete, id, shard.Machine().OffsetsBytes(id), func(g *group.Groups) {
			g.Delete(id, func(row *protocol.DeletableGroupResult, err error) {
				if err != nil {
					fail(coordinatorError(err))
					return
				}
				response.Results[i] = *row
				done()
			})
		}, fail)
	})
}

func rejectDeleteGroups(m *protocol.DeleteGroupsRequest, err error) *protocol.DeleteGroupsResponse {
	code, _ := errorCode(err)
	return &protocol.DeleteGroupsResponse{Results: mapSlice(m.GroupsNames, func(id *string) protocol.DeletableGroupResult {
		return protocol.DeletableGroupResult{GroupId: *id, ErrorCode: code}
	})}
}
