package wire

import "barnabas/core/assert"

// Audit recounts the buffered requests and responses, and checks that nothing waits without a
// reason. It must be called between two steps.
func (s *Server) Audit(a *assert.Audit) {
	if !s.serving {
		return
	}
	if len(s.pending) > 0 {
		a.Failf("%d connections have responses that were not flushed at the end of the step", len(s.pending))
	}
	for _, id := range s.connectionIDs() {
		s.open[id].audit(a)
	}
	s.backlog.audit(a)
}

func (c *Connection) audit(a *assert.Audit) {
	if c.closed {
		return
	}
	ahead, holding := int64(0), 0
	for f := range c.waiting.All {
		ahead += int64(len(f.Bytes))
	}
	for r := range c.active.All {
		if r.pausesConnection {
			holding++
		}
	}
	address := c.RemoteAddress()
	awaitsBacklog := c.awaitsBacklog[prioritySmall] || c.awaitsBacklog[priorityBulk] && c.unsentBytes > 0
	switch {
	case c.admittedBytes > 0 && c.active.Len() == 0:
		a.Failf("room for %d bytes is kept for %s, which awaits no response", c.admittedBytes, address)
	case ahead != c.waitingBytes:
		a.Failf("%d request bytes from %s are queued, but the counter is %d", ahead, address, c.waitingBytes)
	case c.pauseCount < holding:
		a.Failf("%d requests from %s have paused the connection, but the counter is %d", holding, address, c.pauseCount)
	case c.waiting.Len() > 0 && c.active.Len() == 0 && c.pauseCount == 0 && !awaitsBacklog && c.unsentBytes < c.server.maxUnsentBytes:
		a.Failf("a request from %s is queued although nothing blocks it", address)
	case c.active.Len() > 0 && c.active.First().isReady():
		a.Failf("a response to %s is ready but was not sent", address)
	case c.server.maxIdle >= 0 && !c.idleTimer.IsSet():
		a.Failf("the connection from %s has no idle timer", address)
	}
	if l := c.sasl; l != nil {
		l.audit(a)
	}
}

// audit checks that an unauthenticated client has a timeout, and that re-authentication extended
// the session.
func (l *saslSession) audit(a *assert.Audit) {
	address := l.connection.RemoteAddress()
	switch {
	case l.identity == nil && !l.timer.IsSet():
		a.Failf("the unauthenticated connection from %s has no authentication timer", address)
	case l.identity != nil && l.exchange == nil && l.lifetime > 0 && l.expiresAt < l.handshakeAt.Add(l.lifetime):
		a.Failf("%s authenticated at %v for %v, but its session expires at %v", address, l.handshakeAt, l.lifetime, l.expiresAt)
	}
}

func (b *backlog) audit(a *assert.Audit) {
	bytes := int64(0)
	for i, c := range b.connections {
		if bytes += int64(c.unsentBytes); c.unsentBytes <= 0 || c.backlogIndex != i {
			a.Failf("backlog entry for %s has %d unsent bytes and is at index %d, but its stored index is %d", c.RemoteAddress(), c.unsentBytes, i, c.backlogIndex)
		}
	}
	switch {
	case bytes != b.bytes:
		a.Failf("connections have %d unsent response bytes, but the counter is %d", bytes, b.bytes)
	case b.isCrowded() && !b.timer.IsSet():
		a.Failf("the response backlog is crowded, but no timer checks for stalled clients")
	}
	if n := b.nonFetches.Len(); n > 0 && b.hasRoomForNonFetch() {
		a.Failf("%d requests other than fetches are waiting for the response backlog although it has room", n)
	}
	for p := range priorityCount {
		if n := b.waiting[p].Len(); n > 0 && b.hasRoom(p) {
			a.Failf("%d requests are waiting for the response backlog although it has room", n)
		}
	}
}
