package client

import (
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// A client opens a new session when the broker reports its session as unknown. A broker that loses
// sessions would therefore only send redundant data and would violate no other invariant. The
// checks in this file require a cause for each lost session.

// sessionOrigin identifies the broker process and the connection on which a session was opened. A
// session ends with the process, and a share session also with the connection.
type sessionOrigin struct {
	process uint64
	dials   int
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

// mayBeDelayed reports whether a request sent before the session was opened may have reached the
// broker later and replaced the session.
func (l *Conn) mayBeDelayed(began task.Instant) bool {
	return l.client.Hooks().MayBeDelayed(l.address, l.client.Now().Sub(began)+RequestTimeout)
}

func (l *Conn) sessionOrigin() sessionOrigin {
	return sessionOrigin{l.client.Hooks().Incarnation(l.address), l.dials}
}

// checkSessionError checks that a session-not-found or invalid-epoch error has a valid cause. It
// requires that every earlier request of the session got a response.
func (l *Conn) checkSessionError(what string, code protocol.Error, began sessionOrigin, sentAt task.Instant) {
	switch code {
	case protocol.ErrFetchSessionIdNotFound, protocol.ErrInvalidFetchSessionEpoch, protocol.ErrShareSessionNotFound, protocol.ErrInvalidShareSessionEpoch:
	default:
		return
	}
	hooks := l.client.Hooks()
	if now := l.sessionOrigin(); now == began && !hooks.InjectsFaults && !hooks.Stopping(l.address, sentAt) && !hooks.FaultInjected(l.address, sentAt) {
		l.client.reportUnjustifiedError("%s at %s: %v, although the broker and the connection are unchanged since the session began",
			what, l.address, code)
	}
}

// checkSessionError checks a fetch session error. A fetch session survives reconnects. The check is
// skipped if the session cache size is configured, because a full cache evicts sessions.
func (c *Consumer) checkSessionError(code protocol.Error, began sessionOrigin, sentAt task.Instant) {
	if c.client.Hooks().BrokerConfig("max.incremental.fetch.session.cache.slots") == "" {
		l := c.conn(c.address)
		began.dials = l.dials
		l.checkSessionError("fetch of "+c.plan.Partition.String(), code, began, sentAt)
	}
}
