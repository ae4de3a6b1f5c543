package api

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// serveACLChange is asks where ACLs count. Elsewhere nobody can have any.
func (h *Handlers) serveACLChange(t *task.Task, r *wire.Request) {
	if !h.options.HasACLs {
		h.reject(r, errNoACLs)
		return
	}
	h.serveForwarded(t, r)
}

// decideCreateACLs makes rules, and answers when all brokers in service go by them.
//
// Key 30, versions 1–3 (flexible from 2).
//
//   - A rule that is there already is no error, and its answer waits as well: who asks again may not have got the first one.
func decideCreateACLs(s ActiveController, m *protocol.CreateAclsRequest, done func(*protocol.CreateAclsResponse)) {
	records, response := s.Controller().CreateACLs(m)
	s.CommitInBatches(records, func(err error) {
		if err != nil {
			done(rejectCreateACLs(m, CommitErrorCode(err)))
			return
		}
		s.LogChanges(aclLogLines("ACL added: ", records))
		s.AwaitBrokers(respondOnCommit(m, response, rejectCreateACLs, done))
	})
}

func rejectCreateACLs(m *protocol.CreateAclsRequest, err error) *protocol.CreateAclsResponse {
	response := protocol.NewCreateAclsResponse()
	for range m.Creations {
		row := protocol.NewAclCreationResult()
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		response.Results = append(response.Results, row)
	}
	return response
}

// maxACLLogLines is how many rules of one request the operator is told each by itself.
const maxACLLogLines = 20

// aclLogLines tell the operator of rules that came.
func aclLogLines(begin string, records []protocol.Record) (lines []string) {
	for _, r := range records {
		if m, ok := r.Message.(*protocol.AccessControlEntryRecord); ok {
			lines = append(lines, begin+security.ACLOf(m).String())
		}
	}
	return truncateLogLines(lines)
}

// truncateLogLines tells of the rest in one line.
func truncateLogLines(lines []string) []string {
	if len(lines) <= maxACLLogLines {
		return lines
	}
	return append(lines[:maxACLLogLines:maxACLLogLines], fmt.Sprintf("… and %d more of the same request", len(lines)-maxACLLogLines))
}
