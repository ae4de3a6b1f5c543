package wire_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/sim/simdisk"
)

// relayTest is a server, and two peers of one node. The first is behind a proxy. The second reaches the
// server through a relay, whose own connections are behind another proxy.
type relayTest struct {
	*fenceTest
	relayProxy   *proxy
	releaseRelay func()
}

func newRelayTest(t *testing.T, isAuthorized bool) *relayTest {
	const relayAddress = "n2:9092"
	w := newFenceTest(t)
	node := w.Add(simdisk.Plain(simdisk.Ordered)).Node
	node.Start()
	e := w.env(node)
	p := &proxy{Network: e.Network, loop: e.Loop}
	e.Network = p
	e = wire.WithFencing(e, "relay", func() int64 { return 99 })
	s := wire.NewServer(e, wire.Limits{IdleMax: -1}, nil, func(r *wire.Request) {
		if !r.Relay(e, func(id int32) (string, bool) { return address, id == 1 }) {
			t.Error("the relay has got a request for itself")
		}
	})
	s.SetReplicaCheck(func(*wire.Request) bool { return isAuthorized })
	w.on(node, func() {
		e.Network.Listen(relayAddress, connOptions(), s.Accept(0))
		s.Serve()
	})
	w.respondsImmediately = false
	w.second.ExpectNode(1)
	w.second.RelayThrough(relayAddress)
	return &relayTest{w, p, func() { w.on(node, p.release) }}
}

func (w *relayTest) sendMarker(p *wire.Peer, producer int64) {
	m := &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{ProducerId: producer}}}
	w.on(w.clientNode, func() { p.Send(m, 1, time.Second) })
}

func TestAbandonedRequestIsFencedAcrossRoutes(t *testing.T) {
	for _, isRelayLate := range []bool{false, true} {
		w := newRelayTest(t, true)
		late, retry, holder := w.first, w.second, w.proxy
		if isRelayLate {
			late, retry, holder = w.second, w.first, w.relayProxy
		}
		holder.isSlow = true
		w.sendMarker(late, 1)
		holder.isSlow = false
		w.advance(2 * time.Second)
		w.sendMarker(retry, 2)
		if len(holder.delayed) == 0 {
			t.Fatal("no request is held")
		}
		w.on(w.clientNode, w.proxy.release)
		w.releaseRelay()
		if len(w.started) != 1 || w.started[0].Message.(*protocol.WriteTxnMarkersRequest).Markers[0].ProducerId != 2 {
			t.Fatalf("late relay: %t: got %d requests, want only the retry", isRelayLate, len(w.started))
		}
		if !w.started[0].Predates(8) {
			t.Error("the request has lost its sender's view of the leadership")
		}
	}
}

func TestRelayAcceptsOnlyRequestsBetweenBrokers(t *testing.T) {
	for name, test := range map[string]struct {
		isAuthorized bool
		send         func(*relayTest)
	}{
		"client":    {false, func(w *relayTest) { w.sendMarker(w.second, 1) }},
		"other API": {true, func(w *relayTest) { w.send(w.second, 'M') }},
		"unknown broker": {true, func(w *relayTest) {
			w.second.ExpectNode(5)
			w.sendMarker(w.second, 1)
		}},
	} {
		w := newRelayTest(t, test.isAuthorized)
		test.send(w)
		if len(w.started) > 0 || len(w.logs) != 1 {
			t.Errorf("%s: got %d relayed requests and the log %q, want a rejection", name, len(w.started), w.logs)
		}
	}
}
