package wire_test

import (
	"encoding/binary"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

// framed prepends the length prefix to a frame.
func framed(p ...byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(p))), p...)
}

// A malformed request closes its own connection and does not affect other connections or the
// server.
func TestAMalformedRequestClosesItsConnectionAndNothingElse(t *testing.T) {
	fetch := request(messages()['F'], 1)
	tooOld := requestAt(protocol.NewProduceRequest(), 3, 1)
	binary.BigEndian.PutUint16(tooOld[6:], 2)
	tooNew := requestAt(protocol.NewMetadataRequest(), 13, 1)
	binary.BigEndian.PutUint16(tooNew[6:], 14)
	f := func(name string, frame []byte) {
		t.Helper()
		w := newHarness(t)
		s := w.serve(-1, true)
		good, bad := w.dial(), w.dial()
		good.sendRequests("F")
		bad.send(frame)
		w.advance(5 * time.Second)
		if !bad.closed || len(bad.frames) != 0 {
			t.Fatalf("%s: closed: %t, responses: %d", name, bad.closed, len(bad.frames))
		}
		w.on(w.serverNode, func() { w.respond(w.started[0]) })
		if good.closed || len(good.got) != 1 || s.Connections() != 1 {
			t.Fatalf("%s: the other connection: closed %t, responses %v; %d open", name, good.closed, good.got, s.Connections())
		}
	}
	f("an empty frame", framed())
	f("one byte", framed(0))
	f("half a header", framed(0, 1, 0, 17, 0, 0, 0, 1))
	f("an unknown API", framed(0x7f, 0xff, 0, 0, 0, 0, 0, 1, 0, 0))
	f("an API that is not served", framed(0, 11, 0, 0, 0, 0, 0, 1, 0, 0))
	f("a version below the least", tooOld)
	f("a version above the greatest", tooNew)
	f("a negative version", framed(0, 3, 0xff, 0xff, 0, 0, 0, 1, 0, 0))
	f("a body cut off", framed(fetch[4:len(fetch)-3]...))
	f("a negative frame length", []byte{0xff, 0xff, 0xff, 0xff, 0, 0})
	f("a frame too long", []byte{0x7f, 0, 0, 0, 0, 0})
	f("an HTTP request", []byte("GET / HTTP/1.1\r\n\r\n"))
}

func TestResponsesBeforeAMalformedRequestAreSent(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	c := w.dial()
	c.sendRequests("F")
	bad := framed(0x7f, 0xff, 0, 0, 0, 0, 0, 2, 0, 0)
	c.send(bad)
	if c.closed {
		t.Fatal("closed before the earlier request got its response")
	}
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	w.advance(5 * time.Second)
	if len(c.got) != 1 || !c.closed {
		t.Fatalf("responses %v, closed %t", c.got, c.closed)
	}
}

func TestAResponseToAClientThatIsGoneIsDropped(t *testing.T) {
	w := newHarness(t)
	s := w.serve(-1, true)
	c := w.dial()
	c.sendRequests("PPM")
	w.on(w.clientNode, c.conn.Close)
	w.advance(time.Second)
	if s.Connections() != 0 || !w.started[0].Closed() {
		t.Fatalf("%d connections, the request's is closed: %t", s.Connections(), w.started[0].Closed())
	}
	w.on(w.serverNode, func() {
		w.respond(w.started[1])
		w.started[0].SkipResponse()
	})
	if len(w.started) != 2 {
		t.Fatal("a request started for a disconnected client")
	}
}

func TestAnIdleConnectionIsClosed(t *testing.T) {
	w := newHarness(t)
	s := w.serve(time.Second, true)
	c := w.dial()
	w.advance(900 * time.Millisecond)
	c.sendRequests("V")
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	w.advance(900 * time.Millisecond)
	if c.closed {
		t.Fatal("closed despite a recent request")
	}
	w.advance(2 * time.Second)
	if !c.closed || s.Connections() != 0 {
		t.Fatalf("closed: %t; %d open", c.closed, s.Connections())
	}
}

// The first idle check finds a request that is 900 ms old, and must not postpone the timeout.
func TestIdleTimeoutIsExact(t *testing.T) {
	w := newHarness(t)
	w.serve(time.Second, true)
	c := w.dial()
	w.advance(100 * time.Millisecond)
	c.sendRequests("V")
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	w.advance(1100 * time.Millisecond)
	if !c.closed {
		t.Fatal("still open 1.1 s after a response, with an idle timeout of 1 s")
	}
}

func TestAConnectionThatWaitsForAResponseIsNotIdle(t *testing.T) {
	w := newHarness(t)
	w.serve(time.Second, true)
	c := w.dial()
	c.sendRequests("F")
	w.advance(10 * time.Second)
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	if c.closed || len(c.got) != 1 {
		t.Fatalf("closed: %t, responses %v", c.closed, c.got)
	}
	w.advance(5 * time.Second)
	if !c.closed {
		t.Fatal("not closed after it became idle")
	}
}

// respondLate responds after 1.4 s on a connection with an idle timeout of 1 s, and then lets 900
// ms pass.
func respondLate(t *testing.T) (*harness, *conn) {
	w := newHarness(t)
	w.serve(time.Second, true)
	c := w.dial()
	c.sendRequests("F")
	w.advance(1400 * time.Millisecond)
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	w.advance(900 * time.Millisecond)
	return w, c
}

// The idle timeout restarts when a response is sent.
func TestAConnectionIsIdleSinceItsLastResponse(t *testing.T) {
	w, c := respondLate(t)
	if c.closed {
		t.Fatal("closed 900 ms after a response, with an idle timeout of 1 s")
	}
	w.advance(2 * time.Second)
	if !c.closed {
		t.Fatal("not closed after it became idle")
	}
}

func TestAConnectionIsNeverIdleWithoutABound(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	c := w.dial()
	w.advance(time.Hour)
	if c.closed {
		t.Fatal("closed")
	}
}

// A connection may open and close before Serve is called, for example during recovery.
func TestAConnectionFromBeforeServeMayEndBeforeIt(t *testing.T) {
	w := newHarness(t)
	s := w.serve(time.Second, false)
	c := w.dial()
	c.sendRequests("VV")
	w.on(w.clientNode, c.conn.Close)
	w.advance(time.Second)
	w.on(w.serverNode, s.Serve)
	if len(w.started) != 0 || s.Connections() != 0 {
		t.Fatalf("%d started, %d open", len(w.started), s.Connections())
	}
}

// A long poll stops waiting when its client disconnects.
func TestWaitingHandlerIsNotifiedOfADisconnect(t *testing.T) {
	w := newHarness(t)
	s := w.serve(-1, true)
	c := w.dial()
	c.sendRequests("F")
	reported := false
	w.on(w.serverNode, func() {
		w.started[0].OnPressure(func() {
			reported = true
			w.respond(w.started[0])
		})
	})
	w.on(w.clientNode, c.conn.Close)
	w.advance(time.Second)
	if !reported || s.Abandoned() != 0 {
		t.Errorf("notified: %t; %d requests still in progress", reported, s.Abandoned())
	}
}

// The first of several rejected requests closes the connection, and the memory of all of them is
// released.
func TestRefusedRequestsHoldNothingWhenTheirConnectionHasEnded(t *testing.T) {
	w := newHarness(t)
	s := w.serve(-1, true)
	w.dial()
	held := 3
	w.on(w.serverNode, func() {
		for i := range held {
			f := &env.Frame{Bytes: request(messages()['P'], int32(i))[4:], Free: func(*env.Frame) { held-- }}
			f.Facts = connOptions().Inspect(f.Bytes, nil)
			w.lastAccepted.OnFrame(f)
		}
	})
	w.on(w.serverNode, func() {
		for _, r := range w.started {
			r.CloseConnection(protocol.ErrUnknownTopicOrPartition)
		}
	})
	if len(w.started) != 3 || held != 0 || s.Abandoned() != 0 {
		t.Errorf("of %d rejected requests, %d hold memory, and %d are in progress", len(w.started), held, s.Abandoned())
	}
}

func TestDisconnectIsReportedToARequestThatOutlivesItsConnection(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	c := w.dial()
	c.sendRequests("F")
	w.on(w.clientNode, c.conn.Close)
	w.advance(time.Second)
	if !w.started[0].Closed() {
		t.Fatal("the connection is still open")
	}
	calls := 0
	w.on(w.serverNode, func() { w.started[0].Connection().OnDisconnect(func() { calls++ }) })
	if calls != 1 {
		t.Errorf("calls: got %d, want 1", calls)
	}
}
