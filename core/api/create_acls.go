package api

import (
	"barnabas/core/event"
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
//   - SECURITY_DISABLED if any running broker has no authorizer. Kafka checks only the controller.
func decideCreateACLs(s ActiveController, m *protocol.CreateAclsRequest, done func(*protocol.CreateAclsResponse)) {
	if err := s.Controller().CheckAuthorizers(); err != nil {
		done(rejectCreateACLs(m, err))
		return
	}
	records, response := s.Controller().CreateACLs(m)
	s.CommitInBatches(records, func(err error) {
		if err != nil {
			done(rejectCreateACLs(m, CommitErrorCode(err)))
			return
		}
		logCreatedACLs(s.Env().Log, records)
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

// logCreatedACLs logs each created ACL.
func logCreatedACLs(to event.Logger, records []protocol.Record) {
	log := event.NewBatch(to)
	for _, r := range records {
		if m, ok := r.Message.(*protocol.AccessControlEntryRecord); ok {
			event.ControllerACLAdded.Logf(log, "ACL added: %s", security.ACLOf(m).String())
		}
	}
	log.End()
}
