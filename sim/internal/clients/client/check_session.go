package client

import (
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
)

// A client opens a new session when the broker reports its session as unknown. A broker that loses
// sessions would therefore only send redundant data and would violate no other invariant. The
// checks in this file require a cause for each lost session.

// sessionOrigin identifies the broker process and the connection on which a session was opened. A
// session ends with the process, and a share session also with the connection.
type sessionOrigin struct {
	process  uint64
	dials    int
	openedAt task.Instant
}

// dialCounter wraps a network and counts its dials.
type dialCounter struct {
	env.Network
	count *int
}

func (d dialCounter) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	*d.count++
	return d.Network.Dial(address, options, handler)
}

func (l *Conn) sessionOrigin() sessionOrigin {
	return sessionOrigin{l.client.Hooks().Incarnation(l.address), l.dials, l.client.Now()}
}

// checkSessionError checks that a session-not-found or invalid-epoch error has a valid cause. It
// requires that every earlier request of the session got a response.
func (l *Conn) checkSessionError(check excuse.Check, what string, code protocol.Error, began sessionOrigin) {
	hooks, since := l.client.Hooks(), began.openedAt.Add(-RequestTimeout)
	hooks.Examined(check, l.address, since)
	switch code {
	case protocol.ErrFetchSessionIdNotFound, protocol.ErrInvalidFetchSessionEpoch, protocol.ErrShareSessionNotFound, protocol.ErrInvalidShareSessionEpoch:
	default:
		return
	}
	if now := l.sessionOrigin(); now.process == began.process && now.dials == began.dials && !hooks.Excused(check, l.address, code, since) {
		l.client.reportUnjustifiedError("%s at %s: %v, although the broker and the connection are unchanged since the session began",
			what, l.address, code)
	}
}

// checkSessionError checks a fetch session error. A fetch session survives reconnects. The check is
// skipped if the session cache size is configured, because a full cache evicts sessions.
func (c *Consumer) checkSessionError(code protocol.Error, began sessionOrigin) {
	if c.client.Hooks().BrokerConfig("max.incremental.fetch.session.cache.slots") == "" {
		l := c.conn(c.address)
		began.dials = l.dials
		l.checkSessionError(excuse.FetchSessionLost, "fetch of "+c.plan.Partition.String(), code, began)
	}
}
