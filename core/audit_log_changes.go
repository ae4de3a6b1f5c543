package core

import (
	"slices"
	"strings"

	"barnabas/core/event"
	"barnabas/core/internal/adminchange"
	"barnabas/core/protocol"
	"barnabas/core/task"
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
	var reset resetSource
	switch m := r.Message.(type) {
	case *protocol.WriteTxnMarkersRequest:
		if r.Header.ClientId.Value == wire.ClientTransactions && b.guard.MayReplicate(r) {
			return // a coordinator ends a transaction
		}
	case *protocol.OffsetCommitRequest:
		if !adminchange.IsOffsetReset(m) {
			return
		}
		reset = resetSource{r.RemoteAddress(), m.GroupId}
		if b.auditLog.resets.has(reset, b.env.Loop.Now()) {
			return
		}
	}
	changes := adminchange.AtBroker(r.Message, response, &b.image)
	b.auditLog.changed(r, r.Message, changes)
	succeeded := func(c adminchange.Change) bool { return c.Result == protocol.ErrNone }
	if reset != (resetSource{}) && slices.ContainsFunc(changes, succeeded) {
		b.auditLog.resets.add(reset)
	}
}

// changed logs the changes that the client of r has requested in m. Only failures are rate-limited.
func (a *auditLog) changed(r *wire.Request, m protocol.Message, changes []adminchange.Change) {
	for _, c := range changes {
		client := r.Client()
		write := func(log event.Sink) {
			request, _ := protocol.APIByKey(m.APIKey())
			event.SecurityAdminChange.Logf(log,
				"audit: change: principal=%.256q address=%.64q request=%q resource=%q name=%.256q change=%.4096q result=%q",
				client.Principal.String(), client.Host, request.Name, c.Resource, strings.Clone(c.Name), c.Detail, c.Result.Name())
		}
		switch c.Result {
		case protocol.ErrNone, protocol.ErrRequestTimedOut: // a change that has timed out may still take effect
			write(a.env.Talk)
		case protocol.ErrTopicAuthorizationFailed, protocol.ErrGroupAuthorizationFailed,
			protocol.ErrClusterAuthorizationFailed, protocol.ErrTransactionalIdAuthorizationFailed:
			// The denial has been logged.
		default:
			a.log(&a.failedChanges, client.Principal.Name, write)
		}
	}
}

// resetSource is a connection that commits offsets from outside a group.
type resetSource struct{ address, group string }

// recentResets holds the sources that were logged in the current auditInterval. A consumer that
// assigns its own partitions would otherwise fill the log with its commits.
type recentResets struct {
	until   task.Instant
	sources map[resetSource]bool
	bytes   int
}

// maxRecentResetBytes bounds the names in recentResets. Further sources are logged every time.
const maxRecentResetBytes = 1 << 20

func (s *recentResets) has(source resetSource, now task.Instant) bool {
	if s.sources == nil || now >= s.until {
		*s = recentResets{until: now.Add(auditInterval), sources: make(map[resetSource]bool)}
	}
	return s.sources[source]
}

func (s *recentResets) add(source resetSource) {
	if s.bytes < maxRecentResetBytes {
		s.bytes += len(source.address) + len(source.group)
		s.sources[resetSource{source.address, strings.Clone(source.group)}] = true
	}
}
