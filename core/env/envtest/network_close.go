package envtest

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
)

func sentExactlyOnce(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	const sends = 50
	var order []int
	during := false
	sendOne := func(i, size int) {
		during = true
		client.conn.Send([][]byte{frame(pattern(i, size))}, func() {
			if during {
				t.Errorf("send %d completed within the step that started it", i)
			}
			order = append(order, i)
		})
	}
	w.Client.Loop.AtStepEnd(func() { during = false })
	for i := range sends {
		w.Client.Do(func() { sendOne(i, i*3000) })
	}
	w.Until(t, "all sends to complete", func() bool { return len(order) == sends })
	w.Until(t, "all frames", func() bool { return len(server.got) == sends })
	w.Client.Do(func() {
		client.conn.Close()
		sendOne(sends, 10)
	})
	w.Until(t, "the send after Close to complete", func() bool { return len(order) == sends+1 })
	w.Until(t, "both ends to close", func() bool { return server.closed == 1 && client.closed == 1 })
	w.Client.Do(func() { sendOne(sends+1, 10) })
	w.Until(t, "the send on the closed connection to complete", func() bool { return len(order) == sends+2 })
	w.inspect(func() {
		if !slices.IsSorted(order) || len(order) != sends+2 {
			t.Errorf("sends completed in the order %v", order)
		}
		if len(server.got) != sends {
			t.Errorf("the server got %d frames, want %d", len(server.got), sends)
		}
	})
}

func sendsOfOneStepKeepOrder(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	w.Server.Do(func() {
		server.onFrame = func(f *env.Frame) {
			server.send(slices.Concat(f.Bytes, []byte(" now")))
			late := slices.Concat(f.Bytes, []byte(" later"))
			w.Server.Loop.Later(func() { server.send(late) })
			if string(f.Bytes) == "b" { // a large response between small ones takes a different write path
				server.send(pattern(7, 1<<20))
			}
		}
	})
	w.Client.Do(func() {
		client.send([]byte("a"))
		client.send([]byte("b"))
		client.send([]byte("c"))
	})
	w.Until(t, "all responses", func() bool { return len(client.got) == 7 })
	w.inspect(func() {
		large := slices.IndexFunc(client.got, func(b []byte) bool { return len(b) == 1<<20 })
		var words []string
		for i, b := range client.got {
			if i != large {
				words = append(words, string(b))
			}
		}
		before := func(a, b string) bool { return slices.Index(words, a) < slices.Index(words, b) }
		for _, word := range []string{"a", "b", "c"} {
			if !before(word+" now", word+" later") {
				t.Errorf("responses arrived out of order: %q", words)
			}
		}
		if !before("a now", "b now") || !before("b now", "c now") || !before("b later", "c later") {
			t.Errorf("responses arrived out of order: %q", words)
		}
		if large < 0 || !bytes.Equal(client.got[large], pattern(7, 1<<20)) {
			t.Error("the large response differs")
		}
	})
}

func closeFlushesWhatIsQueued(t *testing.T, w *NetworkHarness) {
	for _, size := range []int{10, 3 << 20} {
		server, client, listener := w.connectPair(t, defaultOptions(), defaultOptions())
		sent := 0
		w.Client.Do(func() { client.send(pattern(9, 5000)) }) // the closing side has unread or just-read data
		w.Server.Do(func() {
			for i := range 3 {
				server.conn.Send([][]byte{frame(pattern(i, size))}, func() {
					if server.closed > 0 {
						t.Error("a send completed after OnClose")
					}
					sent++
				})
			}
			server.conn.Close()
		})
		w.Until(t, "both ends to close", func() bool { return server.closed > 0 && client.closed > 0 })
		w.inspect(func() {
			if len(client.got) != 3 || sent != 3 {
				t.Errorf("size %d: got %d frames and %d completed sends, want 3 each", size, len(client.got), sent)
			}
			for i, got := range client.got {
				if !bytes.Equal(got, pattern(i, size)) {
					t.Errorf("size %d: frame %d differs", size, i)
				}
			}
			listener.Close()
		})
	}
}

func onCloseIsCalledOnceAndLast(t *testing.T, w *NetworkHarness) {
	server, client, listener := w.connectPair(t, defaultOptions(), defaultOptions())
	w.Client.Do(func() {
		for i := range 20 {
			client.send(pattern(i, 1000))
		}
		client.conn.Close()
		client.conn.Close()
		if client.closed > 0 {
			t.Error("OnClose was called inside Close")
		}
	})
	w.Until(t, "both ends to close", func() bool { return server.closed > 0 && client.closed > 0 })
	w.Server.Do(func() {
		server.conn.Close()
		server.send([]byte("to nobody"))
	})
	other := w.listen(t, "0", defaultOptions(), func(c env.Conn) env.ConnHandler { return enableEcho(&peer{conn: c}) })
	w.runSideTraffic(t, other)
	w.inspect(func() {
		if server.closed != 1 || client.closed != 1 {
			t.Errorf("OnClose was called %d and %d times", server.closed, client.closed)
		}
		if client.err != nil {
			t.Errorf("the closing side got %v, want nil", client.err)
		}
		if !errors.Is(server.err, env.ErrClosed) {
			t.Errorf("the other side got %v, want %v", server.err, env.ErrClosed)
		}
		if server.framesAfterClose > 0 || len(server.got) != 20 {
			t.Errorf("got %d frames, %d of them after OnClose", len(server.got), server.framesAfterClose)
		}
		listener.Close()
	})
}

func noFrameAfterClose(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	w.Server.Do(func() {
		server.onFrame = func(*env.Frame) { server.conn.Close() }
	})
	w.Client.Do(func() {
		for i := range 10 {
			client.send(pattern(i, 10))
		}
	})
	w.Until(t, "both ends to close", func() bool { return server.closed > 0 && client.closed > 0 })
	w.inspect(func() {
		if len(server.got) != 1 {
			t.Errorf("got %d frames, want none after Close", len(server.got))
		}
	})
}

func manyConnectionsEndAtOnce(t *testing.T, w *NetworkHarness) {
	const count = 20
	var servers []*peer
	listener := w.listen(t, "0", defaultOptions(), func(c env.Conn) env.ConnHandler {
		p := enableEcho(&peer{conn: c})
		servers = append(servers, p)
		return p
	})
	clients := make([]*peer, count)
	for i := range clients {
		clients[i] = &peer{}
		w.dial(t, listener.Address(), defaultOptions(), clients[i])
	}
	w.Until(t, "all connections", func() bool { return len(servers) == count })
	w.Client.Do(func() {
		for i, c := range clients {
			c.send(pattern(i, 100*i))
			c.conn.Close()
		}
	})
	w.Server.Do(func() {
		for i, s := range servers {
			if i%2 == 0 {
				s.conn.Close()
			}
		}
	})
	all := slices.Concat(clients, servers)
	w.Until(t, "all ends to close", func() bool {
		return !slices.ContainsFunc(all, func(p *peer) bool { return p.closed == 0 })
	})
	w.inspect(func() {
		for _, p := range all {
			if p.closed != 1 {
				t.Errorf("OnClose was called %d times", p.closed)
			}
		}
	})
}

func partialFrameAtTheEndIsNoFrame(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	w.Client.Do(func() {
		client.send([]byte("whole"))
		client.conn.Send([][]byte{frame(pattern(0, 100))[:50]}, nil)
		client.conn.Close()
	})
	w.Until(t, "both ends to close", func() bool { return server.closed > 0 && client.closed > 0 })
	w.inspect(func() {
		if len(server.got) != 1 || !errors.Is(server.err, env.ErrClosed) {
			t.Errorf("%d frames and %v, want one and %v", len(server.got), server.err, env.ErrClosed)
		}
	})
}

// A peer that half-closes after sending still receives the handler's immediate responses.
func responsesToLastFramesAreSent(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	sent, steps := 0, 0
	w.Server.Loop.AtStepEnd(func() { steps++ })
	w.Server.Do(func() {
		server.onFrame = func(f *env.Frame) {
			step := steps
			server.conn.Send([][]byte{frame(f.Bytes[:0])}, func() {
				if step == steps {
					t.Error("a send completed within the step that started it")
				}
				if server.closed > 0 {
					t.Error("a send completed after OnClose")
				}
				sent++
			})
		}
	})
	w.Client.Do(func() {
		for i := range 30 {
			client.send(pattern(i, 10))
		}
		client.conn.Close()
	})
	w.Until(t, "both ends to close", func() bool { return server.closed > 0 && client.closed > 0 })
	w.inspect(func() {
		if len(server.got) != 30 || sent != 30 {
			t.Errorf("got %d frames and %d completed sends, want 30 each", len(server.got), sent)
		}
	})
}

func dialRefused(t *testing.T, w *NetworkHarness) {
	listener := w.listen(t, "0", defaultOptions(), func(env.Conn) env.ConnHandler { return &peer{} })
	address := listener.Address()
	w.Server.Do(listener.Close)
	p := &peer{}
	if err := w.tryDial(t, address, defaultOptions(), p); !errors.Is(err, env.ErrRefused) {
		t.Errorf("dialing a closed port: got %v, want %v", err, env.ErrRefused)
	}
	w.inspect(func() {
		if p.closed > 0 {
			t.Error("OnClose was called after a failed dial")
		}
	})
	again := w.listen(t, address[strings.LastIndex(address, ":")+1:], defaultOptions(), func(env.Conn) env.ConnHandler { return &peer{} })
	w.Server.Do(again.Close)
}

func addressInUse(t *testing.T, w *NetworkHarness) {
	listener := w.listen(t, "0", defaultOptions(), func(env.Conn) env.ConnHandler { return &peer{} })
	_, err := w.tryListen(t, listener.Address(), defaultOptions(), func(env.Conn) env.ConnHandler { return nil })
	if !errors.Is(err, env.ErrAddressInUse) {
		t.Fatalf("listening twice: got %v, want %v", err, env.ErrAddressInUse)
	}
	if !strings.Contains(err.Error(), listener.Address()) {
		t.Errorf("the error does not name the address: %v", err)
	}
}

func twoListeners(t *testing.T, w *NetworkHarness) {
	say := func(word string) func(c env.Conn) env.ConnHandler {
		return func(c env.Conn) env.ConnHandler {
			p := &peer{conn: c}
			p.send([]byte(word))
			return p
		}
	}
	one, two := w.listen(t, "0", defaultOptions(), say("one")), w.listen(t, "0", defaultOptions(), say("two"))
	if one.Address() == two.Address() {
		t.Fatalf("both listen at %s", one.Address())
	}
	first, second := &peer{}, &peer{}
	w.dial(t, one.Address(), defaultOptions(), first)
	w.dial(t, two.Address(), defaultOptions(), second)
	w.Until(t, "both greetings", func() bool { return len(first.got) == 1 && len(second.got) == 1 })
	w.inspect(func() {
		if string(first.got[0]) != "one" || string(second.got[0]) != "two" {
			t.Errorf("got %q and %q", first.got, second.got)
		}
	})
}

func listenerCloseLeavesConnections(t *testing.T, w *NetworkHarness) {
	server, client, listener := w.connectPair(t, defaultOptions(), defaultOptions())
	w.Server.Do(func() {
		enableEcho(server)
		listener.Close()
		listener.Close()
	})
	w.Client.Do(func() { client.send([]byte("still there")) })
	w.Until(t, "an echo after the listener closed", func() bool { return len(client.got) == 1 })
}

func rejectedByAccept(t *testing.T, w *NetworkHarness) {
	listener := w.listen(t, "0", defaultOptions(), func(env.Conn) env.ConnHandler { return nil })
	p := &peer{}
	w.dial(t, listener.Address(), defaultOptions(), p)
	w.Until(t, "the connection to close", func() bool { return p.closed == 1 })
	w.inspect(func() {
		if !errors.Is(p.err, env.ErrClosed) {
			t.Errorf("got %v, want %v", p.err, env.ErrClosed)
		}
	})
}

func addressesAndIDs(t *testing.T, w *NetworkHarness) {
	server, client, listener := w.connectPair(t, defaultOptions(), defaultOptions())
	second := &peer{}
	w.dial(t, listener.Address(), defaultOptions(), second)
	w.inspect(func() {
		if client.conn.ID() == second.conn.ID() {
			t.Error("two connections have the same ID")
		}
		if server.conn.RemoteAddress() != client.conn.LocalAddress() {
			t.Errorf("the server sees %s, the client is %s", server.conn.RemoteAddress(), client.conn.LocalAddress())
		}
		if server.conn.LocalAddress() != client.conn.RemoteAddress() {
			t.Errorf("the server is %s, the client sees %s", server.conn.LocalAddress(), client.conn.RemoteAddress())
		}
		port := listener.Address()[strings.LastIndex(listener.Address(), ":"):]
		if port == ":0" || !strings.HasSuffix(server.conn.LocalAddress(), port) {
			t.Errorf("listening on %s, but the connection's local address is %s", listener.Address(), server.conn.LocalAddress())
		}
	})
}
