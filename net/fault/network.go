package fault

import (
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// network wraps a network so that the broker can be isolated. During isolation nothing is sent or
// delivered, and neither side gets an error. Afterwards everything is delivered in order, as by TCP
// retransmission.
type network struct {
	env.Network
	loop      *task.Loop
	isolation *BrokerFault // nil while connected
	deferred  []func()     // events in both directions since the isolation started
}

// Network wraps the broker's network for fault injection.
func (p *Process) Network(whole env.Network, loop *task.Loop) env.Network {
	m := p.machine
	m.mu.Lock()
	defer m.mu.Unlock()
	p.network = &network{Network: whole, loop: loop, isolation: m.isolation}
	return p.network
}

// setIsolation is called on the broker's loop.
func (n *network) setIsolation(cut *BrokerFault) {
	n.isolation = cut
	for n.isolation == nil && len(n.deferred) > 0 {
		f := n.deferred[0]
		n.deferred = n.deferred[1:]
		f()
	}
}

// runOrDefer runs f now, or when the isolation ends.
func (n *network) runOrDefer(f func()) {
	if n.isolation != nil {
		n.isolation.MarkApplied()
		n.deferred = append(n.deferred, f)
		return
	}
	f()
}

// Listen implements env.Network.
func (n *network) Listen(address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler) *task.Pending[env.Listener] {
	return n.Network.Listen(address, options, func(inner env.Conn) env.ConnHandler {
		c := &conn{Conn: inner, network: n}
		if n.isolation == nil {
			c.handler = accept(c)
			if c.handler == nil {
				return nil
			}
			return c
		}
		n.runOrDefer(func() {
			if c.handler = accept(c); c.handler == nil {
				c.handler = discardHandler{}
				inner.Close()
			}
		})
		return c
	})
}

// isolatedDialTimeout is how long a Dial by an isolated broker takes to fail.
const isolatedDialTimeout = 10 * time.Second

// Dial implements env.Network.
func (n *network) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	dialled := task.NewPending[env.Conn](n.loop)
	c := &conn{network: n, handler: handler}
	var silence *task.Timer
	if n.isolation != nil {
		silence = n.loop.At(n.loop.Now().Add(isolatedDialTimeout), func() { dialled.Complete(nil, fmt.Errorf("%w: %s", env.ErrNoResponse, address)) })
	}
	n.runOrDefer(func() {
		if dialled.IsDone() {
			return
		}
		silence.Stop()
		n.Network.Dial(address, options, c).Then(func(inner env.Conn, err error) {
			if c.Conn = inner; err != nil {
				dialled.Complete(nil, err)
				return
			}
			n.runOrDefer(func() { dialled.Complete(c, nil) })
		})
	})
	return dialled
}

// conn wraps both a connection and its handler.
type conn struct {
	env.Conn
	network *network
	handler env.ConnHandler
	closed  bool // closed locally
}

// Send implements env.Conn.
func (c *conn) Send(parts [][]byte, sent func()) {
	c.network.runOrDefer(func() { c.Conn.Send(parts, sent) })
}

// Close implements env.Conn.
func (c *conn) Close() {
	c.closed = true
	c.network.runOrDefer(c.Conn.Close)
}

// OnFrame implements env.ConnHandler.
func (c *conn) OnFrame(f *env.Frame) {
	c.network.runOrDefer(func() {
		if c.closed {
			f.Release()
			return
		}
		c.handler.OnFrame(f)
	})
}

// OnClose implements env.ConnHandler.
func (c *conn) OnClose(err error) {
	c.network.runOrDefer(func() { c.handler.OnClose(err) })
}

// OnMemoryPressure implements env.ConnHandler.
func (c *conn) OnMemoryPressure() {
	c.handler.OnMemoryPressure()
}

// discardHandler handles a rejected connection.
type discardHandler struct{}

func (discardHandler) OnFrame(f *env.Frame) { f.Release() }
func (discardHandler) OnClose(error)        {}

func (discardHandler) OnMemoryPressure() {}
