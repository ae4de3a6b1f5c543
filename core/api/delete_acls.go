package api

import (
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// decideDeleteACLs removes rules, and answers when no broker in service goes by them any more.
//
// Key 31, versions 1–3 (flexible from 2).
func decideDeleteACLs(s Seat, m *protocol.DeleteAclsRequest, done func(*protocol.DeleteAclsResponse)) {
	records, answer := s.Controller().DeleteACLs(m)
	s.CommitInPieces(records, func(err error) {
		if err != nil {
			done(rejectDeleteACLs(m, CodeOfCommit(err)))
			return
		}
		s.Tell(deletedACLLogLines(answer))
		s.AllKnow(func(err error) {
			if err != nil { // they are gone; another controller would find none, and the client would not learn which there were
				answer = rejectDeleteACLs(m, protocol.ErrRequestTimedOut)
			}
			done(answer)
		})
	})
}

func rejectDeleteACLs(m *protocol.DeleteAclsRequest, err error) *protocol.DeleteAclsResponse {
	answer := protocol.NewDeleteAclsResponse()
	for range m.Filters {
		row := protocol.NewDeleteAclsFilterResult()
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		answer.FilterResults = append(answer.FilterResults, row)
	}
	return answer
}

// deletedACLLogLines tell the operator of rules that went.
func deletedACLLogLines(answer *protocol.DeleteAclsResponse) (lines []string) {
	for _, found := range answer.FilterResults {
		for i := range found.MatchingAcls {
			a := &found.MatchingAcls[i]
			lines = append(lines, "ACL removed: "+security.ACL{
				Resource: security.Resource(a.ResourceType), Pattern: security.Pattern(a.PatternType), Name: a.ResourceName,
				Principal: security.PrincipalOf(a.Principal), Host: a.Host, Operation: security.Operation(a.Operation),
				Permission: security.Permission(a.PermissionType),
			}.String())
		}
	}
	return truncateLogLines(lines)
}
