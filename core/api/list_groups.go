package api

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// listGroups tells which groups this broker coordinates.
//
// Key 16, versions 0–5 (flexible from 3).
func (h *Handlers) listGroups(r *wire.Request, m *protocol.ListGroupsRequest) {
	answer := protocol.NewListGroupsResponse()
	if h.groups.IsLoading() {
		answer.ErrorCode = protocol.ErrCoordinatorLoadInProgress
		r.Answer(answer, nil)
		return
	}
	for s := range h.groups.All {
		answer.Groups = s.Machine().List(m, answer.Groups)
	}
	if !h.isClusterAuthorized(r, OperationDescribe) {
		answer.Groups = slices.DeleteFunc(answer.Groups, func(row protocol.ListedGroup) bool {
			return !h.isAllowed(r, OperationDescribe, ResourceGroup, row.GroupId)
		})
	}
	r.Answer(answer, nil)
}
