package wire

import "time"

// DisconnectAll closes all connections, after the responses that are ready. The server keeps accepting
// new ones.
func (s *Server) DisconnectAll() {
	for _, id := range s.connectionIDs() {
		if c := s.open[id]; c != nil {
			c.disconnect()
		}
	}
}

// DisconnectAfter closes the connection after the delay, if isNeeded still reports true. Further calls
// until then do nothing.
func (c *Connection) DisconnectAfter(delay time.Duration, isNeeded func() bool) {
	if c.isDisconnectDue {
		return
	}
	c.isDisconnectDue = true
	c.server.loop.At(c.server.loop.Now().Add(delay), func() {
		c.isDisconnectDue = false
		if isNeeded() {
			c.disconnect()
		}
	})
}

// disconnect sends the encoded responses and closes the connection.
func (c *Connection) disconnect() {
	if !c.closed {
		c.send()
		c.conn.Close()
		c.cleanUp()
	}
}
