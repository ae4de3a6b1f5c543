package wire_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// ApiVersions needs no login, and without an authorizer every principal may act as a broker.
func TestUnauthenticatedProbeIsNotRelayed(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	const relayAddress = "n0:9093"
	e := g.env(g.serverNode)
	relay := wire.NewServer(e, wire.Limits{IdleMax: -1}, nil, func(r *wire.Request) {
		r.Relay(e, func(int32) (string, bool) { return address, true })
	})
	relay.SetSASL(0, g.config)
	relay.SetReplicaCheck(func(*wire.Request) bool { return true })
	g.on(g.serverNode, func() {
		e.Network.Listen(relayAddress, connOptions(), relay.Accept(0))
		relay.Serve()
	})
	g.on(g.clientNode, func() {
		peer := wire.NewPeer(g.env(g.clientNode), address, "client", 1<<20, nil)
		peer.ExpectNode(1)
		peer.RelayThrough(relayAddress)
		peer.Send(&protocol.ApiVersionsRequest{}, 3, time.Second)
	})
	g.advance(time.Second)
	if len(g.started) > 0 || len(g.logs) != 1 {
		t.Errorf("got %d relayed requests and the log %q, want a rejection", len(g.started), g.logs)
	}
}

func TestUnauthenticatedReportClosesNoConnection(t *testing.T) {
	g := newSASLHarness(t, 0, true)
	g.server.SetReplicaCheck(func(*wire.Request) bool { return true })
	report := func(c *conn, text string) {
		w := protocol.NewWriter(nil)
		header := protocol.RequestHeader{RequestApiVersion: 3, Connections: text}
		if err := protocol.EncodeRequest(w, header, &protocol.ApiVersionsRequest{}); err != nil {
			t.Fatal(err)
		}
		c.send(w.Bytes())
	}
	first, second := g.dial(), g.dial()
	first.logIn("node", "open")
	report(first, "sender 1 1 1")
	report(second, "sender 3 3 3")
	if first.closed {
		t.Fatal("a report before the login has closed a node's connection")
	}
	second.logIn("node", "open")
	report(second, "sender 3 3 3")
	if !first.closed {
		t.Error("the same report after the login has had no effect")
	}
}
