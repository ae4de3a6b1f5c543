package api

import (
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// decideDeleteACLs deletes ACLs. It responds once all unfenced brokers have applied the deletion.
//
// Key 31, versions 1–3 (flexible from 2).
func decideDeleteACLs(s ActiveController, m *protocol.DeleteAclsRequest, done func(*protocol.DeleteAclsResponse)) {
	records, response := s.Controller().DeleteACLs(m)
	s.CommitInBatches(records, func(err error) {
		if err != nil {
			done(rejectDeleteACLs(m, CommitErrorCode(err)))
			return
		}
		logDeletedACLs(s.Env().Log, response)
		s.AwaitBrokers(func(err error) {
			if err != nil { // not NOT_CONTROLLER: a retry would match nothing, hiding which ACLs were deleted
				response = rejectDeleteACLs(m, protocol.ErrRequestTimedOut)
			}
			done(response)
		})
	})
}

func rejectDeleteACLs(m *protocol.DeleteAclsRequest, err error) *protocol.DeleteAclsResponse {
	response := protocol.NewDeleteAclsResponse()
	for range m.Filters {
		row := protocol.NewDeleteAclsFilterResult()
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		response.FilterResults = append(response.FilterResults, row)
	}
	return response
}

// logDeletedACLs logs each deleted ACL.
func logDeletedACLs(to event.Logger, response *protocol.DeleteAclsResponse) {
	log := event.NewBatch(to)
	for _, found := range response.FilterResults {
		for i := range found.MatchingAcls {
			a := &found.MatchingAcls[i]
			event.ControllerACLRemoved.Logf(log, "ACL removed: %s", security.ACL{
				Resource: security.Resource(a.ResourceType), Pattern: security.Pattern(a.PatternType), Name: a.ResourceName,
				Principal: security.PrincipalOf(a.Principal), Host: a.Host, Operation: security.Operation(a.Operation),
				Permission: security.Permission(a.PermissionType),
			}.String())
		}
	}
	log.End()
}
