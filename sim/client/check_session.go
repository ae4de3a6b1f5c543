package client

import (
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// A client that is told that its session is unknown begins another one. So a broker that forgets sessions would do all that is promised, and send
// everything twice.

// sessionOrigin is where a session was begun: it lasts as long as the broker's process, and some as long as the connection.
type sessionOrigin struct {
	process uint64
	dials   int
}

// dialCounter counts the connections that are made.
type dialCounter struct {
	env.Network
	count *int
}

func (d dialCounter) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	*d.count++
	return d.Network.Dial(address, options, handler)
}

// mayBeDelayed says whether what was sent before a session began may have come to the broker since, and begun another one.
func (l *Conn) mayBeDelayed(began task.Instant) bool {
	return l.client.Hooks().MayBeDelayed(l.address, l.client.Now().Sub(began)+RequestTimeout)
}

func (l *Conn) sessionOrigin() sessionOrigin {
	return sessionOrigin{l.client.Hooks().Incarnation(l.address), l.dials}
}

// checkSessionError judges that a session is unknown at the broker, or at another request than its client. What the client sent since it began has been
// answered.
func (l *Conn) checkSessionError(what string, code protocol.Error, began sessionOrigin, sentAt task.Instant) {
	switch code {
	case protocol.ErrFetchSessionIdNotFound, protocol.ErrInvalidFetchSessionEpoch, protocol.ErrShareSessionNotFound, protocol.ErrInvalidShareSessionEpoch:
	default:
		return
	}
	hooks := l.client.Hooks()
	if now := l.sessionOrigin(); now == began && !hooks.InjectsFaults && !hooks.Stopping(l.address, sentAt) && !hooks.FaultInjected(l.address, sentAt) {
		l.client.reportUnjustifiedError("%s at %s: %v, and neither the broker nor the connection is another one since the session began", what, l.address, code)
	}
}

// checkSessionError does so for a consumer, whose session may go on over another connection. A broker without room for sessions ends the oldest ones.
func (c *Consumer) checkSessionError(code protocol.Error, began sessionOrigin, sentAt task.Instant) {
	if c.client.Hooks().BrokerConfig("max.incremental.fetch.session.cache.slots") == "" {
		l := c.conn(c.address)
		began.dials = l.dials
		l.checkSessionError("fetch of "+c.plan.Partition.String(), code, began, sentAt)
	}
}
