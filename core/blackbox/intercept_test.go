package blackbox

import (
	"encoding/binary"
	"slices"

	"barnabas/core/env"
	"barnabas/core/task"
)

// interceptor delays what a node's outgoing connections do.
type interceptor struct {
	env.Network
	node       *node
	sent       map[int16]int // requests by API key
	hangsDials bool          // dials never complete
	hungDials  int
	holds      map[int16]bool            // the API keys whose responses wait for release
	holdsIf    func(request []byte) bool // selects further requests for that; may be nil
	held       []func()
}

// intercept applies to the node's next process.
func (n *node) intercept() *interceptor {
	i := &interceptor{node: n, sent: map[int16]int{}, holds: map[int16]bool{}}
	n.network = func(network env.Network) env.Network {
		i.Network = network
		return i
	}
	return i
}

func (i *interceptor) release() {
	clear(i.holds)
	i.holdsIf = nil
	for _, deliver := range i.held {
		i.node.machine.Do(deliver)
	}
	i.held = nil
}

func (i *interceptor) Dial(address string, o env.ConnOptions, h env.ConnHandler) *task.Pending[env.Conn] {
	dialed := task.NewPending[env.Conn](i.node.loop)
	if i.hangsDials {
		i.hungDials++
		return dialed
	}
	c := &interceptedConn{ConnHandler: h, by: i}
	i.Network.Dial(address, o, c).Then(func(conn env.Conn, err error) {
		c.Conn = conn
		dialed.Complete(c, err)
	})
	return dialed
}

type interceptedConn struct {
	env.Conn
	env.ConnHandler
	by         *interceptor
	lastKey    int16
	isSelected bool // by holdsIf
}

func (c *interceptedConn) Send(parts [][]byte, sent func()) {
	c.lastKey = int16(binary.BigEndian.Uint16(parts[0][4:]))
	c.by.sent[c.lastKey]++
	c.isSelected = c.by.holdsIf != nil && c.by.holdsIf(slices.Concat(parts...)[4:])
	c.Conn.Send(parts, sent)
}

func (c *interceptedConn) OnFrame(f *env.Frame) {
	if c.by.holds[c.lastKey] || c.isSelected && c.by.holdsIf != nil {
		c.by.held = append(c.by.held, func() { c.ConnHandler.OnFrame(f) })
		return
	}
	c.ConnHandler.OnFrame(f)
}
