package api

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// listGroups lists the groups that this broker coordinates.
//
// Key 16, versions 0–5 (flexible from 3).
func (h *Handlers) listGroups(r *wire.Request, m *protocol.ListGroupsRequest) {
	response := protocol.NewListGroupsResponse()
	if h.groups.IsLoading() {
		response.ErrorCode = protocol.ErrCoordinatorLoadInProgress
		r.Respond(response, nil)
		return
	}
	for s := range h.groups.All {
		response.Groups = s.Machine().List(m, response.Groups)
	}
	if !h.isClusterAuthorized(r, OperationDescribe) {
		response.Groups = slices.DeleteFunc(response.Groups, func(row protocol.ListedGroup) bool {
			return !h.isAllowed(r, OperationDescribe, ResourceGroup, row.GroupId)
		})
	}
	r.Respond(response, nil)
}
