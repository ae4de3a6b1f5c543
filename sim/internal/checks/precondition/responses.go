package precondition

import (
	"hash/crc32"

	"barnabas/core/env"
	"barnabas/core/task"
)

// This file checks that the memory of a response does not change until it is sent (rule A3). The
// network copies most responses at once, so a client would rarely see such a change.

// WatchResponses returns the network on which the process must listen.
func (p *Process) WatchResponses(n env.Network) env.Network { return listeningNetwork{n, p} }

type listeningNetwork struct {
	env.Network
	process *Process
}

// Listen implements env.Network.
func (n listeningNetwork) Listen(
	address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) *task.Pending[env.Listener] {
	return n.Network.Listen(address, options, func(c env.Conn) env.ConnHandler { return accept(acceptedConn{c, n.process}) })
}

type acceptedConn struct {
	env.Conn
	process *Process
}

// Send implements env.Conn. A response with a single part refers to no memory but its own buffer.
func (c acceptedConn) Send(parts [][]byte, sent func()) {
	if len(parts) < 2 || sent == nil {
		c.Conn.Send(parts, sent)
		return
	}
	want := checksumOf(parts)
	c.Conn.Send(parts, func() {
		if !c.process.require(unjustifiedResponse, checksumOf(parts) == want) {
			c.process.reportf(unjustifiedResponse, "has changed the memory of a response to %s before it was sent (rule A3)",
				c.RemoteAddress())
		}
		sent()
	})
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksumOf(parts [][]byte) (sum uint32) {
	for _, part := range parts {
		sum = crc32.Update(sum, castagnoli, part)
	}
	return sum
}
