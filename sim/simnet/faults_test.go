package simnet_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/simnet"
)

const hour = time.Hour

func TestPeersOfADeadProcessAreNotified(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, client := w.connectPair(t)
	w.kill(0)
	if !w.runUntil(time.Second, func() bool { return client.closed == 1 }) || !errors.Is(client.err, env.ErrClosed) {
		t.Errorf("client: %d closes with error %v, want one with ErrClosed", client.closed, client.err)
	}
	if server.closed > 0 {
		t.Error("the dead process got a callback")
	}
	if err := w.dial(t, 1, "n0:32769", &recordingConn{}); !errors.Is(err, env.ErrRefused) {
		t.Errorf("dialing a dead process: got %v, want ErrRefused", err)
	}
}

// A send must detect a dead peer even if it is merged into a chunk that is already in flight.
func TestHalfOpenIsLearnedByAnySend(t *testing.T) {
	for seed := range uint64(20) {
		w := newTestNetwork(seed, 2)
		w.net.SetFaults(simnet.Faults{HalfOpenPercent: 100, ChunkPercent: 100, DelayMean: 30 * time.Millisecond})
		_, client := w.connectPair(t)
		send := func() { client.conn.Send([][]byte{frame([]byte("hello?"))}, nil) }
		w.do(1, send)
		w.kill(0)
		w.do(1, send)
		if !w.runUntil(900*time.Millisecond, func() bool { return client.closed > 0 }) {
			t.Errorf("seed %d: sending did not detect the dead peer", seed)
		}
	}
}

func TestCloseGivesUpOnAPeerThatDoesNotRead(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, client := w.connectPair(t)
	server.hold = true
	sent := 0
	w.do(1, func() {
		for i := range 100 {
			client.conn.Send([][]byte{frame(payload(i, 10_000))}, func() { sent++ })
		}
		client.conn.Close()
	})
	if w.runUntil(time.Second, func() bool { return client.closed > 0 }) {
		t.Error("closed before the queued data was transmitted")
	}
	if !w.runUntil(10*time.Second, func() bool { return client.closed > 0 }) {
		t.Fatal("never closed")
	}
	w.do(0, func() { // the data that the kernel has accepted still arrives
		server.hold = false
		for _, f := range server.held {
			f.Release()
		}
	})
	if !w.runUntil(time.Second, func() bool { return server.closed > 0 }) || len(server.got) <= len(server.held) {
		t.Fatalf("the reader got %d frames and %d closes", len(server.got), server.closed)
	}
	checkPrefix(t, server.got, 10_000)
	if sent != 100 || client.err != nil || !errors.Is(server.err, env.ErrClosed) {
		t.Errorf("%d sends completed; close causes %v and %v", sent, client.err, server.err)
	}
}

// Data sent in the step that delivers the close is still transmitted, and its callback runs in a
// later step.
func TestEndInTheStepThatSends(t *testing.T) {
	for seed := range uint64(20) {
		w := newTestNetwork(seed, 2)
		server, client := w.connectPair(t)
		steps, sent := 0, 0
		w.nodes[0].Loop().AtStepEnd(func() { steps++ })
		server.onFrame = func() {
			step := steps
			server.conn.Send([][]byte{frame(nil)}, func() {
				if sent++; step == steps {
					t.Error("a send completed in the step that issued it")
				}
			})
		}
		w.do(1, func() {
			client.conn.Send([][]byte{frame([]byte("one")), frame([]byte("two"))}, nil)
			client.conn.Close()
		})
		w.nodes[0].Pause()
		w.runUntil(time.Second, func() bool { return false })
		w.nodes[0].Resume()
		if !w.runUntil(time.Second, func() bool { return server.closed == 1 }) || sent != 2 {
			t.Errorf("seed %d: %d closes, %d sends completed", seed, server.closed, sent)
		}
	}
}

func TestHalfOpen(t *testing.T) {
	for _, c := range []struct {
		name    string
		act     func(w *testNetwork, client *recordingConn)
		atMost  time.Duration
		atLeast time.Duration
	}{
		{"Silent", func(*testNetwork, *recordingConn) {}, time.Minute, time.Second},
		{"Sending", func(w *testNetwork, client *recordingConn) {
			w.do(1, func() { client.conn.Send([][]byte{frame([]byte("hello?"))}, nil) })
		}, 50 * time.Millisecond, 0},
		{"FaultsEnd", func(w *testNetwork, _ *recordingConn) { w.net.SetFaults(simnet.Faults{}) }, 50 * time.Millisecond, 0},
		{"Closing", func(w *testNetwork, client *recordingConn) { w.do(1, client.conn.Close) }, 50 * time.Millisecond, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newTestNetwork(3, 2)
			w.net.SetFaults(simnet.Faults{HalfOpenPercent: 100})
			counted := 0
			w.net.OnFault = func(string) { counted++ }
			_, client := w.connectPair(t)
			w.kill(0)
			if w.runUntil(900*time.Millisecond, func() bool { return client.closed > 0 }) {
				t.Fatal("a half-open connection was noticed at once")
			}
			began := w.kernel.Now()
			c.act(w, client)
			if !w.runUntil(c.atMost, func() bool { return client.closed > 0 }) {
				t.Fatalf("not noticed after %v", c.atMost)
			}
			if took := w.kernel.Now().Sub(began) + 900*time.Millisecond; took < c.atLeast {
				t.Errorf("noticed after %v", took)
			}
			w.runUntil(2*time.Minute, func() bool { return false })
			if client.closed != 1 || counted != 1 {
				t.Errorf("%d closes and %d faults counted, want 1 and 1", client.closed, counted)
			}
		})
	}
}

// The last data of a dying process arrives fully, partly or not at all, and can be truncated at any
// byte.
func TestCrashTruncatesTheStream(t *testing.T) {
	var none, some, all, inside int
	for seed := range uint64(200) {
		w := newTestNetwork(seed, 2)
		w.net.SetFaults(simnet.Faults{ChunkPercent: seed % 2 * 50, DelayMean: 5 * time.Millisecond})
		server, client := w.connectPair(t)
		w.do(1, func() {
			for i := range 10 {
				client.conn.Send([][]byte{frame(payload(i, 1000))}, nil)
			}
		})
		w.runUntil(3*time.Millisecond, func() bool { return false })
		w.kill(1)
		if !w.runUntil(hour, func() bool { return server.closed == 1 }) {
			t.Fatal("the server never saw the close")
		}
		checkPrefix(t, server.got, 1000)
		switch len(server.got) {
		case 0:
			none++
		case 10:
			all++
		default:
			some++
		}
		if seed%2 == 0 && strings.Contains(server.err.Error(), "inside a frame") {
			inside++ // although it was sent as one chunk
		}
	}
	if none == 0 || some == 0 || all == 0 || inside == 0 {
		t.Errorf("none %d, some %d, all %d, truncated inside a frame %d: want each at least once",
			none, some, all, inside)
	}
}

func checkPrefix(t *testing.T, got [][]byte, size int) {
	t.Helper()
	for i, g := range got {
		if !bytes.Equal(g, payload(i, size)) {
			t.Fatalf("frame %d of %d is not the one that was sent", i, len(got))
		}
	}
}

// A process keeps sending until it learns of the reset, and more data may be lost. Nothing after
// the first gap may arrive.
func TestNothingArrivesAfterAGap(t *testing.T) {
	cut := 0
	for seed := range uint64(150) { // half of the first losses are retransmitted, and hold back the rest
		w := newTestNetwork(seed, 2)
		server, client := w.connectPair(t)
		w.net.SetFaults(simnet.Faults{LossIn: 3, DelayMean: 30 * time.Millisecond})
		for i := range 30 {
			w.do(1, func() { client.conn.Send([][]byte{frame(payload(i, 100))}, nil) })
			w.runUntil(time.Millisecond, func() bool { return false })
		}
		w.runUntil(10*time.Second, func() bool { return server.closed > 0 })
		checkPrefix(t, server.got, 100)
		if len(server.got) < 30 {
			cut++
		}
	}
	if cut < 50 {
		t.Errorf("only %d streams were truncated", cut)
	}
}

func TestLossStallsOrResets(t *testing.T) {
	var resets, stalls int
	for seed := range uint64(100) {
		w := newTestNetwork(seed, 2)
		w.net.SetFaults(simnet.Faults{LossIn: 20})
		w.net.OnFault = func(kind string) {
			if kind != "N2" {
				t.Errorf("fault: got %s, want N2", kind)
			}
		}
		server, client := w.connectPair(t)
		for i := range 10 {
			w.do(1, func() {
				if client.conn != nil {
					client.conn.Send([][]byte{frame(payload(i, 100))}, nil)
				}
			})
		}
		w.runUntil(5*time.Millisecond, func() bool { return len(server.got) == 10 })
		early := len(server.got)
		w.runUntil(time.Minute, func() bool { return len(server.got) == 10 || server.closed > 0 && client.closed > 0 })
		checkPrefix(t, server.got, 100)
		switch {
		case server.closed > 0:
			resets++
			if client.closed != 1 || !errors.Is(client.err, env.ErrClosed) || !errors.Is(server.err, env.ErrClosed) {
				t.Errorf("a reset closed the ends %d and %d times, with %v and %v",
					server.closed, client.closed, server.err, client.err)
			}
		case early < 10:
			stalls++
		}
		if server.closed == 0 && len(server.got) != 10 {
			t.Errorf("only %d frames arrived, but the connection is open", len(server.got))
		}
	}
	if resets < 10 || stalls < 10 {
		t.Errorf("%d resets and %d stalls in 100 runs", resets, stalls)
	}
}

func TestBlockStallsAndUnblockResumes(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, client := w.connectPair(t)
	server.echo = true
	w.net.Block(w.nodes[1], w.nodes[0])
	sent := 0
	w.do(1, func() {
		for i := range 5 {
			client.conn.Send([][]byte{frame(payload(i, 100))}, func() { sent++ })
		}
		client.conn.Close()
	})
	if w.runUntil(time.Minute, func() bool { return len(server.got) > 0 || server.closed > 0 }) {
		t.Fatal("data or a close crossed a blocked link")
	}
	if sent != 5 || client.closed != 1 {
		t.Errorf("closing side: %d sends completed and %d closes, want 5 and 1", sent, client.closed)
	}
	began := w.kernel.Now()
	if err := w.dial(t, 1, server.conn.LocalAddress(), &recordingConn{}); !errors.Is(err, env.ErrNoResponse) {
		t.Errorf("dial over a blocked link: got %v, want ErrNoResponse", err)
	}
	if took := w.kernel.Now().Sub(began); took < w.net.DialTimeout {
		t.Errorf("the dial gave up after %v", took)
	}
	w.net.Unblock(w.nodes[1], w.nodes[0])
	if !w.runUntil(w.kernel.Now().Sub(0), func() bool { return server.closed == 1 }) {
		t.Fatal("the close did not arrive after Unblock")
	}
	if len(server.got) != 5 {
		t.Errorf("frames: got %d, want 5", len(server.got))
	}
	checkPrefix(t, server.got, 100)
}

// Data held back by a Block must not affect the process that replaces the sender.
func TestBlockOutlivesTheSender(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, client := w.connectPair(t)
	w.net.Block(w.nodes[1], w.nodes[0])
	w.do(1, func() { client.conn.Send([][]byte{frame([]byte("late"))}, nil) })
	w.runUntil(time.Second, func() bool { return false })
	closed := client.closed
	for node := range 2 {
		w.kill(node)
		w.start(node)
	}
	w.net.Unblock(w.nodes[1], w.nodes[0])
	w.runUntil(time.Minute, func() bool { return false })
	if len(server.got) > 0 || client.closed != closed {
		t.Errorf("after the death: %d frames and %d closes were delivered, want none",
			len(server.got), client.closed-closed)
	}
}

func TestBlockOfOneWayLeavesTheOther(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, client := w.connectPair(t)
	w.net.Block(w.nodes[1], w.nodes[0])
	w.do(0, func() { server.conn.Send([][]byte{frame([]byte("down"))}, nil) })
	if !w.runUntil(time.Second, func() bool { return len(client.got) == 1 }) {
		t.Error("the reverse direction is blocked too")
	}
}

func TestTheDeadHaveNoEffect(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, _ := w.connectPair(t)
	shut, _ := w.connectPair(t)
	w.do(0, shut.conn.Close)
	old, conn := w.endpoints[0], server.conn
	address := conn.LocalAddress()
	w.kill(0)
	w.start(0)
	w.runUntil(time.Second, func() bool { return false })
	w.do(0, func() {
		conn.Send([][]byte{frame([]byte("from the grave"))}, func() { t.Error("a dead process's send completed") })
		conn.Close()
		shut.conn.Send(nil, func() { t.Error("a dead process's send on a closed connection completed") })
		old.Listen("any:7", connOptions, nil).Then(func(env.Listener, error) { t.Error("a dead process's Listen completed") })
		old.Dial(address, connOptions, &recordingConn{}).Then(func(env.Conn, error) { t.Error("a dead process's Dial completed") })
	})
	w.runUntil(time.Minute, func() bool { return false })
	if server.closed > 0 {
		t.Error("the dead process got a callback")
	}
	listening := false
	w.do(0, func() {
		w.endpoints[0].Listen(address, connOptions, nil).Then(func(_ env.Listener, err error) { listening = err == nil })
	})
	if !w.runUntil(time.Second, func() bool { return listening }) {
		t.Error("the new process cannot listen on the old one's port")
	}
}

func TestNamesAndUnknownHosts(t *testing.T) {
	w := newTestNetwork(1, 2)
	w.net.Name(w.nodes[0], "broker-0.example")
	server := &recordingConn{}
	address := w.listen(t, 0, func(c env.Conn) env.ConnHandler { server.conn = c; return server })
	client := &recordingConn{}
	if err := w.dial(t, 1, "broker-0.example"+address[2:], client); err != nil {
		t.Errorf("dialing by another name: %v", err)
	}
	for _, bad := range []string{"nobody:1", "n0", "n0:x", "n0:70000"} {
		if err := w.dial(t, 1, bad, &recordingConn{}); err == nil {
			t.Errorf("dialing %s succeeded", bad)
		}
	}
	if err := w.dial(t, 0, "localhost"+address[2:], &recordingConn{}); err != nil {
		t.Errorf("dialing localhost: %v", err)
	}
}
