package net_test

import (
	stdnet "net"
	"testing"

	"barnabas/core/env"
	"barnabas/net"
)

// listenNamedEcho opens a named listener. Its connections count as authenticated once the returned
// function is called.
func (w *harness) listenNamedEcho(t *testing.T, name string) (address string, authenticate func()) {
	t.Helper()
	options := env.ConnOptions{FrameBytesMax: 1 << 10, FramesHeldMax: 4, Listener: name}
	var conns []env.Conn
	opened := make(chan env.Listener, 1)
	w.do(func() {
		w.network.Listen("127.0.0.1:0", options, func(c env.Conn) env.ConnHandler {
			conns = append(conns, c)
			return &handler{conn: c}
		}).Then(func(l env.Listener, _ error) { opened <- l })
	})
	return (<-opened).Address(), func() {
		w.do(func() {
			for _, c := range conns {
				c.Allow(options)
			}
		})
	}
}

func openConns(t *testing.T, address string, n int) (all []*stdnet.TCPConn) {
	t.Helper()
	for range n {
		all = append(all, connect(t, address))
		exchange(t, all[len(all)-1], []byte("x"))
	}
	return all
}

func TestClientsCannotLockOutNodes(t *testing.T) {
	for name, c := range map[string]struct {
		options net.Options
		clients int
	}{
		"max.connections":        {net.Options{Limits: net.Limits{ConnectionsMax: 3}}, 3},
		"max.connections.per.ip": {net.Options{Limits: net.Limits{ConnectionsPerIPMax: 3}}, 3},
		"listener limit":         {net.Options{Limits: net.Limits{PerListener: map[string]net.ListenerLimits{"OUT": {ConnectionsMax: 3}}}}, 3},
		"file descriptors":       {net.Options{MaxConnectionDescriptors: 16}, 12},
	} {
		t.Run(name, func(t *testing.T) {
			c.options.Listeners = map[string]net.ListenerOptions{"IN": {Pool: net.InterBrokerPool}, "C": {Pool: net.ControllerPool}}
			w := newHarness(t, c.options)
			clients, _ := w.listenNamedEcho(t, "OUT")
			openConns(t, clients, c.clients)
			if !isClosedSoon(connect(t, clients)) {
				t.Error("a client beyond the limit was accepted")
			}
			for _, listener := range []string{"IN", "C"} {
				address, _ := w.listenNamedEcho(t, listener)
				openConns(t, address, 2)
			}
		})
	}
}

func TestConnectionRateOfOneListener(t *testing.T) {
	w := newHarness(t, net.Options{
		Limits:    net.Limits{ConnectionsPerSecond: 1, PerListener: map[string]net.ListenerLimits{"LIMITED": {ConnectionsPerSecond: 1}}},
		Listeners: map[string]net.ListenerOptions{"IN": {Pool: net.InterBrokerPool}, "LIMITED": {Pool: net.InterBrokerPool}},
	})
	exempt, _ := w.listenNamedEcho(t, "IN")
	if openConns(t, exempt, 3); w.network.Counts().Delayed != 0 {
		t.Error("the inter-broker listener is subject to the broker's rate")
	}
	limited, _ := w.listenNamedEcho(t, "LIMITED")
	for range 10 {
		connect(t, limited)
	}
	w.until(t, "a delay", func() bool { return w.network.Counts().Delayed > 0 })
}

func TestUnauthenticatedConnectionsYieldToNewOnes(t *testing.T) {
	w := newHarness(t, net.Options{
		Limits: net.Limits{ConnectionsMax: 3}, Listeners: map[string]net.ListenerOptions{"IN": {ServesNodes: true, HasSASL: true}},
	})
	address, authenticate := w.listenNamedEcho(t, "IN")
	node := openConns(t, address, 1)[0]
	authenticate()
	idle := openConns(t, address, 3)
	if !isClosedSoon(idle[0]) {
		t.Error("the oldest unauthenticated connection stayed open")
	}
	authenticate()
	if !isClosedSoon(connect(t, address)) {
		t.Error("a connection beyond the limit was accepted")
	}
	for _, c := range []*stdnet.TCPConn{node, idle[1], idle[2]} {
		exchange(t, c, []byte("x"))
	}
}
