package wire_test

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// proxy is a network that can hold back what its connections send, including their close.
type proxy struct {
	env.Network
	loop    *task.Loop
	isSlow  bool // a connection that sends now is held until release
	delayed []func()
}

type proxyConn struct {
	env.Conn
	proxy  *proxy
	isHeld bool
}

func (p *proxy) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	options.ResetOnClose = false
	dialed := task.NewPending[env.Conn](p.loop)
	p.Network.Dial(address, options, handler).Then(func(c env.Conn, err error) {
		dialed.Complete(&proxyConn{Conn: c, proxy: p}, err)
	})
	return dialed
}

func (c *proxyConn) forward(f func()) {
	if c.isHeld = c.isHeld || c.proxy.isSlow; c.isHeld {
		c.proxy.delayed = append(c.proxy.delayed, f)
	} else {
		f()
	}
}

func (c *proxyConn) Send(parts [][]byte, sent func()) { c.forward(func() { c.Conn.Send(parts, sent) }) }
func (c *proxyConn) Close()                           { c.forward(c.Conn.Close) }

func (p *proxy) release() {
	for _, f := range p.delayed {
		f()
	}
	p.delayed = nil
}

// fenceTest is a server, and two peers of one node behind a proxy.
type fenceTest struct {
	*harness
	proxy         *proxy
	first, second *wire.Peer
}

func newFenceTest(t *testing.T) *fenceTest {
	w := newHarness(t)
	w.respondsImmediately = true
	w.serve(-1, true)
	e := w.env(w.clientNode)
	p := &proxy{Network: e.Network, loop: e.Loop}
	e.Network = p
	e = wire.WithFencing(e, "node", func() int64 { return 7 })
	return &fenceTest{w, p, wire.NewPeer(e, address, "", 1<<20, nil), wire.NewPeer(e, address, "", 1<<20, nil)}
}

// send sends the request of a letter with a timeout of a second.
func (w *fenceTest) send(p *wire.Peer, letter rune) {
	m := messages()[letter]
	api, _ := protocol.APIByKey(m.APIKey())
	w.on(w.clientNode, func() {
		p.Send(m, api.Max, time.Second).Then(func(r *wire.Reply, err error) {
			if err == nil {
				r.Release()
			}
		})
	})
}

// hold sends a request that the proxy holds back.
func (w *fenceTest) hold(p *wire.Peer, letter rune) {
	w.proxy.isSlow = true
	w.send(p, letter)
	w.proxy.isSlow = false
}

func TestAbandonedRequestIsFenced(t *testing.T) {
	for name, test := range map[string]struct {
		run  func(w *fenceTest)
		want string
	}{
		"retry on a new connection": {func(w *fenceTest) {
			w.send(w.first, 'M')
			w.hold(w.first, 'I')
			w.on(w.clientNode, w.first.Close)
			w.send(w.first, 'F')
		}, "MF"},
		"retry on an older connection": {func(w *fenceTest) {
			w.send(w.second, 'M')
			w.send(w.first, 'M')
			w.hold(w.first, 'I')
			w.on(w.clientNode, w.first.Close)
			w.send(w.second, 'F')
		}, "MMF"},
		"the receiver has not seen the connection, and the retry's has closed": {func(w *fenceTest) {
			w.hold(w.first, 'I')
			w.advance(2 * time.Second)
			w.send(w.first, 'F')
			w.on(w.clientNode, w.first.Close)
		}, "F"},
		"timeout without a retry": {func(w *fenceTest) {
			w.send(w.first, 'M')
			w.advance(time.Hour)
			w.hold(w.first, 'I')
			w.advance(time.Second + 10*time.Millisecond)
		}, "M"},
		"a slow request that is not abandoned": {func(w *fenceTest) {
			w.send(w.first, 'M')
			w.advance(time.Hour)
			w.hold(w.first, 'I')
			w.hold(w.second, 'P')
			w.on(w.clientNode, w.second.Close)
			w.send(w.second, 'F')
			w.advance(950 * time.Millisecond)
		}, "MFI"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFenceTest(t)
			test.run(w)
			w.on(w.clientNode, w.proxy.release)
			if got := w.keys(); got != test.want {
				t.Errorf("started requests: got %s, want %s", got, test.want)
			}
		})
	}
}

// A handler that has waited learns from Closed that it must not continue, and the requests behind it
// never start.
func TestRetryClosesTheRequestInProgress(t *testing.T) {
	w := newFenceTest(t)
	w.respondsImmediately = false
	w.send(w.first, 'I')
	w.send(w.first, 'M')
	w.proxy.isSlow = true
	w.on(w.clientNode, w.first.Close)
	w.proxy.isSlow = false
	w.send(w.first, 'V')
	abandoned, retry := w.started[0], w.started[1]
	if !abandoned.Closed() || retry.Closed() {
		t.Errorf("closed: got %t for the abandoned request and %t for its retry", abandoned.Closed(), retry.Closed())
	}
	if retry.Predates(7) || !retry.Predates(8) {
		t.Error("a request must predate exactly the leaderships that began after its sender's position")
	}
	w.on(w.serverNode, func() { w.respond(abandoned) })
	if got := w.keys(); got != "IV" {
		t.Errorf("started requests: got %s, want IV", got)
	}
}
