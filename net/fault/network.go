package fault

import (
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// network is a network that a broker may be cut off from. Meanwhile nothing arrives and nothing leaves, and nobody is told. Then everything comes
// in its order, as when the system had sent it again and again.
type network struct {
	env.Network
	loop      *task.Loop
	isolation *BrokerFault // nil: it is connected
	deferred  []func()     // what has happened since, at either side
}

// Network returns the network as the broker is to see it.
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

// runOrDefer does something now, or when the broker is connected again.
func (n *network) runOrDefer(f func()) {
	if n.isolation != nil {
		n.isolation.Took()
		n.deferred = append(n.deferred, f)
		return
	}
	f()
}

// Listen takes connections.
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

// isolatedDialTimeout is how long somebody who is cut off waits for an answer to Dial.
const isolatedDialTimeout = 10 * time.Second

// Dial connects.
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

// conn is a connection over such a network, and what its peer's frames come to.
type conn struct {
	env.Conn
	network *network
	handler env.ConnHandler
	closed  bool // from our side
}

// Send queues bytes.
func (c *conn) Send(parts [][]byte, sent func()) {
	c.network.runOrDefer(func() { c.Conn.Send(parts, sent) })
}

// Close ends the connection after what was queued before.
func (c *conn) Close() {
	c.closed = true
	c.network.runOrDefer(c.Conn.Close)
}

// OnFrame receives a frame.
func (c *conn) OnFrame(f *env.Frame) {
	c.network.runOrDefer(func() {
		if c.closed {
			f.Release()
			return
		}
		c.handler.OnFrame(f)
	})
}

// OnClose is told of the end.
func (c *conn) OnClose(err error) {
	c.network.runOrDefer(func() { c.handler.OnClose(err) })
}

// OnMemoryPressure is told that others wait for memory.
func (c *conn) OnMemoryPressure() {
	if h, ok := c.handler.(env.PressureHandler); ok {
		h.OnMemoryPressure()
	}
}

// discardHandler handles a connection that was not wanted.
type discardHandler struct{}

func (discardHandler) OnFrame(f *env.Frame) { f.Release() }
func (discardHandler) OnClose(error)        {}
