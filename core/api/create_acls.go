package api

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// asksOfACLs is asks where ACLs count. Elsewhere nobody can have any.
func (h *Handlers) asksOfACLs(t *task.Task, r *wire.Request) {
	if !h.options.HasACLs {
		h.refuse(r, errNoACLs)
		return
	}
	h.asks(t, r)
}

// decideCreateACLs makes rules, and answers when all brokers in service go by them.
//
// Key 30, versions 1–3 (flexible from 2).
//
//   - A rule that is there already is no error, and its answer waits as well: who asks again may not have got the first one.
func decideCreateACLs(s Seat, m *protocol.CreateAclsRequest, done func(*protocol.CreateAclsResponse)) {
	records, answer := s.Controller().CreateACLs(m)
	s.CommitInPieces(records, func(err error) {
		if err != nil {
			done(refuseCreateACLs(m, CodeOfCommit(err)))
			return
		}
		s.Tell(ruleLines("ACL added: ", records))
		s.AllKnow(committed(m, answer, refuseCreateACLs, done))
	})
}

func refuseCreateACLs(m *protocol.CreateAclsRequest, err error) *protocol.CreateAclsResponse {
	answer := protocol.NewCreateAclsResponse()
	for range m.Creations {
		row := protocol.NewAclCreationResult()
		row.ErrorCode, row.ErrorMessage = codeOf(err)
		answer.Results = append(answer.Results, row)
	}
	return answer
}

// rulesToldMax is how many rules of one request the operator is told each by itself.
const rulesToldMax = 20

// ruleLines tell the operator of rules that came.
func ruleLines(begin string, records []protocol.Record) (lines []string) {
	for _, r := range records {
		if m, ok := r.Message.(*protocol.AccessControlEntryRecord); ok {
			lines = append(lines, begin+security.ACLOf(m).String())
		}
	}
	return shortened(lines)
}

// shortened tells of the rest in one line.
func shortened(lines []string) []string {
	if len(lines) <= rulesToldMax {
		return lines
	}
	return append(lines[:rulesToldMax:rulesToldMax], fmt.Sprintf("… and %d more of the same request", len(lines)-rulesToldMax))
}
