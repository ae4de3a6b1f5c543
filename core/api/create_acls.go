package api

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// serveACLChange forwards CreateAcls and DeleteAcls, or rejects them if no authorizer is
// configured.
func (h *Handlers) serveACLChange(t *task.Task, r *wire.Request) {
	if !h.options.HasACLs {
		h.reject(r, errNoACLs)
		return
	}
	h.serveForwarded(t, r)
}

// decideCreateACLs creates ACLs. It responds once all unfenced brokers have applied them.
//
// Key 30, versions 1–3 (flexible from 2).
//
//   - Creating an existing ACL is not an error. Its response waits too, because the request may be
//     a retry whose first response was lost.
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

// maxACLLogLines is how many ACLs of one request are logged individually.
const maxACLLogLines = 20

// aclLogLines returns a log line for each created ACL.
func aclLogLines(begin string, records []protocol.Record) (lines []string) {
	for _, r := range records {
		if m, ok := r.Message.(*protocol.AccessControlEntryRecord); ok {
			lines = append(lines, begin+security.ACLOf(m).String())
		}
	}
	return truncateLogLines(lines)
}

// truncateLogLines replaces the lines beyond maxACLLogLines with their count.
func truncateLogLines(lines []string) []string {
	if len(lines) <= maxACLLogLines {
		return lines
	}
	return append(lines[:maxACLLogLines:maxACLLogLines], fmt.Sprintf("… and %d more in the same request", len(lines)-maxACLLogLines))
}
