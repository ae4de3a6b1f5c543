package core

import (
	"slices"
	"strings"

	"barnabas/core/event"
	"barnabas/core/internal/adminchange"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// An administrative change is logged by the node that executes it. So a forwarded request is logged
// once, by the controller, even if the forwarding broker never gets the response.

// auditResponse logs the changes of a completed request, except those that the controller decides.
func (b *Broker) auditResponse(r *wire.Request) {
	response := r.InterceptedResponse()
	if response == nil || r.Facts == nil || r.Facts.Err != nil {
		return
	}
	switch m := r.Message.(type) {
	case *protocol.WriteTxnMarkersRequest:
		if r.Header.ClientId.Value == wire.ClientTransactions && b.guard.MayReplicate(r) {
			return // a coordinator ends a transaction
		}
	case *protocol.OffsetCommitRequest:
		if adminchange.IsOffsetReset(m) {
			b.auditReset(r, m, response)
		}
		return
	}
	b.auditLog.changed(r, r.Message, adminchange.AtBroker(r.Message, response, &b.image))
}

// auditReset logs a commit from outside a group, unless it is a consumer's routine progress.
func (b *Broker) auditReset(r *wire.Request, m *protocol.OffsetCommitRequest, response protocol.Message) {
	resets, source := &b.auditLog.resets, resetSource{r.RemoteAddress(), m.GroupId}
	if resets.isRoutine(source, m, b.env.Loop.Now()) {
		resets.add(source, m)
		return
	}
	changes := adminchange.AtBroker(m, response, &b.image)
	b.auditLog.changed(r, m, changes)
	// A failed reset is not recorded, so that its retry is logged too.
	if slices.ContainsFunc(changes, func(c adminchange.Change) bool { return c.Result == protocol.ErrNone }) {
		resets.add(source, m)
	}
}

// changed logs the changes that the client of r has requested in m. Only failures are rate-limited.
func (a *auditLog) changed(r *wire.Request, m protocol.Message, changes []adminchange.Change) {
	for _, c := range changes {
		client := r.Client()
		write := func(log event.Logger) {
			request, _ := protocol.APIByKey(m.APIKey())
			event.SecurityAdminChange.Logf(log,
				"audit: change: principal=%.256q address=%.64q request=%q resource=%q name=%.256q change=%.4096q result=%q",
				client.Principal.String(), client.Host, request.Name, c.Resource, strings.Clone(c.Name), c.Detail, c.Result.Name())
		}
		switch c.Result {
		case protocol.ErrNone, protocol.ErrRequestTimedOut: // a change that has timed out may still take effect
			write(a.env.Log)
		case protocol.ErrTopicAuthorizationFailed, protocol.ErrGroupAuthorizationFailed,
			protocol.ErrClusterAuthorizationFailed, protocol.ErrTransactionalIdAuthorizationFailed:
			// The denial has been logged.
		default:
			a.log(&a.failedChanges, client.Principal.Name, write)
		}
	}
}
