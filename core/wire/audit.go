package wire

import "barnabas/core/assert"

// Audit recounts the buffered requests and responses, and checks that nothing waits without a
// reason. It must be called between two steps.
func (s *Server) Audit(a *assert.Audit) {
	if !s.serving {
		return
	}
	if len(s.pending) > 0 {
		a.Failf("%d connections have answers that did not leave with their step", len(s.pending))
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
	switch {
	case ahead != c.waitingBytes:
		a.Failf("%d bytes of %s wait, and %d are counted", ahead, address, c.waitingBytes)
	case c.pauseCount < holding:
		a.Failf("%d requests of %s hold later ones back, and %d are counted", holding, address, c.pauseCount)
	case c.waiting.Len() > 0 && c.active.Len() == 0 && c.pauseCount == 0 && !c.awaitsBacklog && c.unsentBytes < c.server.maxUnsentBytes:
		a.Failf("a request of %s waits, and nothing holds it up", address)
	case c.active.Len() > 0 && c.active.First().isReady():
		a.Failf("an answer to %s is ready, and does not leave", address)
	case c.server.maxIdle >= 0 && !c.idleTimer.IsSet():
		a.Failf("nobody closes the connection of %s when it is idle", address)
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
		a.Failf("%s may take as long as it likes to say who it is", address)
	case l.identity != nil && l.exchange == nil && l.lifetime > 0 && l.expiresAt < l.handshakeAt.Add(l.lifetime):
		a.Failf("%s logged in at %v for %v, and its session ends at %v", address, l.handshakeAt, l.lifetime, l.expiresAt)
	}
}

func (b *backlog) audit(a *assert.Audit) {
	bytes := int64(0)
	for i, c := range b.connections {
		if bytes += int64(c.unsentBytes); c.unsentBytes <= 0 || c.backlogIndex != i {
			a.Failf("%s is listed as the client of %d bytes of answers, at place %d instead of %d", c.RemoteAddress(), c.unsentBytes, i, c.backlogIndex)
		}
	}
	switch {
	case bytes != b.bytes:
		a.Failf("clients have %d bytes of answers to read, and %d are counted", bytes, b.bytes)
	case b.waiting.Len() > 0 && !b.isFull():
		a.Failf("%d requests wait until answers have left, and there is room", b.waiting.Len())
	case b.isFull() && !b.timer.IsSet():
		a.Failf("answers take all the room there is, and nobody looks for clients that do not read")
	}
}
