package wire_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// fakeServer is a minimal server for a Peer's connections.
type fakeServer struct {
	w     *harness
	conns []*fakeServerConn
}

type fakeServerConn struct {
	o        *fakeServer
	conn     env.Conn
	received []int32 // correlation IDs
	closed   bool
}

func (c *fakeServerConn) OnFrame(f *env.Frame) {
	c.received = append(c.received, int32(binary.BigEndian.Uint32(f.Bytes[4:])))
	f.Release()
}

func (c *fakeServerConn) OnClose(error) { c.closed = true }

func (*fakeServerConn) OnMemoryPressure() {}

// respond sends a version 0 Metadata response with the given correlation ID.
func (c *fakeServerConn) respond(correlation int32) {
	c.o.w.t.Helper()
	c.o.w.on(c.o.w.serverNode, func() {
		w := protocol.NewWriter(nil)
		m := protocol.NewMetadataResponse()
		m.Brokers = []protocol.MetadataResponseBroker{{NodeId: correlation, Host: "h", Port: 1}}
		if err := protocol.EncodeResponse(w, 0, correlation, m); err != nil {
			panic(err)
		}
		c.conn.Send(w.Pieces(nil), nil)
	})
}

func (w *harness) listen() *fakeServer {
	o := &fakeServer{w: w}
	w.on(w.serverNode, func() {
		w.env(w.serverNode).Network.Listen(address, env.ConnOptions{FrameBytesMax: 1 << 20, FramesHeldMax: 64},
			func(c env.Conn) env.ConnHandler {
				x := &fakeServerConn{o: o, conn: c}
				o.conns = append(o.conns, x)
				return x
			})
	})
	return o
}

// outcomes holds the result of each request: the node ID in its response, or the kind of failure.
type outcomes []string

func (w *harness) sendFromPeer(p *wire.Peer, all *outcomes, count int, timeout time.Duration) {
	w.t.Helper()
	w.on(w.clientNode, func() {
		for range count {
			at := len(*all)
			*all = append(*all, "")
			m := protocol.NewMetadataRequest() // all topics, in version 0
			p.Send(m, 0, timeout).Then(func(r *wire.Reply, err error) {
				switch {
				case errors.Is(err, wire.ErrPeerTimeout):
					(*all)[at] = "timeout"
				case err != nil:
					(*all)[at] = "failed"
				default:
					(*all)[at] = fmt.Sprint(r.Message.(*protocol.MetadataResponse).Brokers[0].NodeId)
					r.Release()
				}
			})
		}
	})
}

func (w *harness) peer() *wire.Peer {
	return wire.NewPeer(w.env(w.clientNode), address, "peer", 1<<20, nil)
}

func (w *harness) want(got outcomes, want ...string) {
	w.t.Helper()
	if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
		w.t.Fatalf("outcomes %q, want %q", got, want)
	}
}

func TestAPeerSendsRequestsWithoutWaitingForResponses(t *testing.T) {
	w := newHarness(t)
	o := w.listen()
	var all outcomes
	p := w.peer()
	w.sendFromPeer(p, &all, 3, time.Minute) // while it is dialing
	w.sendFromPeer(p, &all, 2, time.Minute)
	if len(o.conns) != 1 || fmt.Sprint(o.conns[0].received) != "[1 2 3 4 5]" {
		t.Fatalf("%d connections, the first received %v", len(o.conns), o.conns[0].received)
	}
	w.want(all, "", "", "", "", "")
	for id := range int32(5) {
		o.conns[0].respond(id + 1)
	}
	w.want(all, "1", "2", "3", "4", "5")
}

func TestUnresponsivePeerFailsAllRequestsAndIsRedialed(t *testing.T) {
	w := newHarness(t)
	o := w.listen()
	var all outcomes
	p := w.peer()
	w.sendFromPeer(p, &all, 1, time.Second)
	w.sendFromPeer(p, &all, 1, time.Minute)
	w.advance(900 * time.Millisecond)
	w.want(all, "", "")
	w.advance(100 * time.Millisecond)
	w.want(all, "timeout", "timeout")
	w.sendFromPeer(p, &all, 1, time.Second)
	if len(o.conns) != 2 || !o.conns[0].closed {
		t.Fatalf("%d connections, the first is closed: %t", len(o.conns), o.conns[0].closed)
	}
	o.conns[1].respond(3)
	w.want(all, "timeout", "timeout", "3")
	w.advance(time.Minute) // the timers of completed requests must be stopped
	w.sendFromPeer(p, &all, 1, time.Second)
	o.conns[1].respond(4)
	w.want(all, "timeout", "timeout", "3", "4")
}

// An old connection's close may be reported late, after the next connection is established.
func TestTheEndOfAnOldConnectionDoesNotTouchTheNextOne(t *testing.T) {
	w := newHarness(t)
	o := w.listen()
	p := w.peer()
	outcome := ""
	m := protocol.NewMetadataRequest()
	w.on(w.clientNode, func() {
		p.Send(m, 0, time.Second).Then(func(*wire.Reply, error) {
			p.Send(m, 0, time.Minute).Then(func(_ *wire.Reply, err error) { outcome = fmt.Sprint(err) })
		})
	})
	w.advance(10 * time.Second)
	if outcome != "" || len(o.conns) != 2 || !o.conns[0].closed {
		t.Fatalf("the next request ended with %q, %d connections", outcome, len(o.conns))
	}
	o.conns[1].respond(2)
	if outcome != "<nil>" {
		t.Fatalf("the next request ended with %q", outcome)
	}
}

func TestAResponseToAnotherRequestEndsTheConnection(t *testing.T) {
	w := newHarness(t)
	o := w.listen()
	var all outcomes
	p := w.peer()
	w.sendFromPeer(p, &all, 2, time.Minute)
	o.conns[0].respond(2)
	w.want(all, "failed", "failed")
	w.advance(5 * time.Second)
	if !o.conns[0].closed {
		t.Fatal("the connection stayed open")
	}
	w.sendFromPeer(p, &all, 1, time.Minute)
	o.conns[1].respond(3)
	w.want(all, "failed", "failed", "3")
}

func TestDisconnectedPeerFailsItsRequestsAndRedials(t *testing.T) {
	w := newHarness(t)
	o := w.listen()
	var all outcomes
	p := w.peer()
	w.sendFromPeer(p, &all, 2, time.Minute)
	o.conns[0].respond(1)
	w.on(w.serverNode, o.conns[0].conn.Close)
	w.want(all, "1", "failed")
	w.sendFromPeer(p, &all, 1, time.Minute)
	o.conns[1].respond(3)
	w.want(all, "1", "failed", "3")
	w.Network.Reset(w.clientNode, w.serverNode)
	w.advance(time.Second)
	w.sendFromPeer(p, &all, 1, time.Minute)
	o.conns[2].respond(4)
	w.want(all, "1", "failed", "3", "4")
}

func TestAPeerThatIsNotThereFailsAtOnceAndMayComeLater(t *testing.T) {
	w := newHarness(t)
	var all outcomes
	p := w.peer()
	w.sendFromPeer(p, &all, 2, time.Minute)
	w.want(all, "failed", "failed")
	o := w.listen()
	w.sendFromPeer(p, &all, 1, time.Minute)
	o.conns[0].respond(3)
	w.want(all, "failed", "failed", "3")
}

func TestLateResponseDoesNotMatchALaterRequest(t *testing.T) {
	w := newHarness(t)
	o := w.listen()
	var all outcomes
	p := w.peer()
	w.sendFromPeer(p, &all, 1, time.Second)
	w.Network.Block(w.serverNode, w.clientNode)
	w.Network.Block(w.clientNode, w.serverNode)
	o.conns[0].respond(1) // still in flight at the timeout
	w.advance(2 * time.Second)
	w.want(all, "timeout")
	w.Network.Unblock(w.serverNode, w.clientNode)
	w.Network.Unblock(w.clientNode, w.serverNode)
	w.sendFromPeer(p, &all, 1, time.Minute)
	w.advance(10 * time.Second)
	w.want(all, "timeout", "")
	o.conns[1].respond(2)
	w.want(all, "timeout", "2")
}

func TestAPeerThatTimesOutWhileItDialsDoesNotKeepTheConnection(t *testing.T) {
	w := newHarness(t)
	o := w.listen()
	var all outcomes
	p := w.peer()
	w.Network.SetFaults(slowNetwork())
	w.sendFromPeer(p, &all, 1, 10*time.Millisecond)
	w.advance(10 * time.Second)
	w.want(all, "timeout")
	if len(o.conns) != 1 || !o.conns[0].closed || len(o.conns[0].received) != 0 {
		t.Fatalf("%d connections; closed: %t, received %v", len(o.conns), o.conns[0].closed, o.conns[0].received)
	}
}

func TestRequestAfterCloseDoesNotWaitForHangingDial(t *testing.T) {
	w := newHarness(t)
	o, p := w.listen(), w.peer()
	var all outcomes
	w.Network.Block(w.clientNode, w.serverNode)
	w.sendFromPeer(p, &all, 1, time.Minute)
	w.Network.Unblock(w.clientNode, w.serverNode)
	w.on(w.clientNode, p.Close)
	w.sendFromPeer(p, &all, 1, time.Minute)
	w.advance(2 * w.Network.DialTimeout)
	w.want(all, "failed", "")
	o.conns[0].respond(2)
	w.want(all, "failed", "2")
}

func TestAGarbledResponseFailsAndEndsTheConnection(t *testing.T) {
	w := newHarness(t)
	o := w.listen()
	var all outcomes
	p := w.peer()
	w.sendFromPeer(p, &all, 1, time.Minute)
	w.on(w.serverNode, func() { o.conns[0].conn.Send([][]byte{{0, 0, 0, 5, 0, 0, 0, 1, 7}}, nil) })
	w.want(all, "failed")
}
