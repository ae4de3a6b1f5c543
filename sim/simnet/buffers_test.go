package simnet_test

import (
	"bytes"
	"runtime"
	"testing"
	"time"
	"weak"

	"barnabas/sim/kernel"
	"barnabas/sim/simnet"
)

func TestReleasedFramesArePoisoned(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, client := w.connectPair(t)
	server.hold = true
	w.do(1, func() { client.conn.Send([][]byte{frame(payload(1, 5000))}, nil) })
	w.runUntil(hour, func() bool { return len(server.held) == 1 })
	kept := server.held[0].Bytes
	w.do(0, server.held[0].Release)
	if !bytes.Equal(kept, bytes.Repeat([]byte{simnet.Poison}, 5000)) {
		t.Error("a released frame is not poisoned")
	}
}

func TestBytesAreTakenWhenTheyLeave(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, client := w.connectPair(t)
	w.do(1, func() {
		part := frame([]byte("before"))
		client.conn.Send([][]byte{part}, nil)
		copy(part[4:], "after!")
	})
	w.runUntil(hour, func() bool { return len(server.got) == 1 })
	if string(server.got[0]) != "after!" {
		t.Errorf("a change to the buffer before the sent callback was not transmitted: %q", server.got[0])
	}
}

func TestSendBufferFillsWhenThePeerDoesNotRead(t *testing.T) {
	w := newTestNetwork(1, 2)
	server, client := w.connectPair(t)
	server.hold = true
	const sends = 100 // 10 KB each, which exceeds the flow control window
	sent := 0
	w.do(1, func() {
		for i := range sends {
			client.conn.Send([][]byte{frame(payload(i, 10_000))}, func() { sent++ })
		}
	})
	if w.runUntil(10*time.Second, func() bool { return sent == sends }) {
		t.Fatal("all sends completed although the peer does not read")
	}
	if sent < 20 || len(server.got) != connOptions.FramesHeldMax {
		t.Errorf("%d sends done, %d frames delivered", sent, len(server.got))
	}
	for range sends {
		w.runUntil(time.Second, func() bool { return len(server.held) > 0 })
		w.do(0, func() {
			server.held[0].Release()
			server.held = server.held[1:]
		})
	}
	if !w.runUntil(time.Second, func() bool { return sent == sends && len(server.got) == sends }) {
		t.Errorf("%d sends done, %d frames delivered after all were released", sent, len(server.got))
	}
}

// A chunk that arrives after a frame is released but before reading resumes must queue behind the
// backlog.
func TestBacklogKeepsItsOrder(t *testing.T) {
	for seed := range uint64(20) {
		w := newTestNetwork(seed, 2)
		server, client := w.connectPair(t)
		server.hold = true
		const frames = 30
		send := func(i int) {
			w.do(1, func() { client.conn.Send([][]byte{frame(payload(i, 10))}, nil) })
		}
		for i := range frames - 1 {
			send(i)
		}
		w.runUntil(time.Second, func() bool { return false })
		w.nodes[0].Pause()
		w.nodes[0].Deliver(w.kernel.Now(), kernel.KindControl, false, 0, kernel.Call(func() {
			server.hold = false
			for _, f := range server.held {
				f.Release()
			}
		}))
		send(frames - 1)
		w.runUntil(time.Second, func() bool { return false })
		w.nodes[0].Resume()
		if !w.runUntil(time.Second, func() bool { return len(server.got) == frames }) {
			t.Errorf("seed %d: only %d frames arrived", seed, len(server.got))
		}
		checkPrefix(t, server.got, 10)
	}
}

func TestPeerDoesNotRetainADeadProcess(t *testing.T) {
	for _, closesFirst := range []bool{false, true} {
		w := newTestNetwork(1, 2)
		server, client := w.connectPair(t)
		if closesFirst {
			w.do(1, client.conn.Close)
			w.runUntil(hour, func() bool { return client.closed > 0 })
		}
		handler, node := weak.Make(client), w.nodes[1]
		w.net.ProcessDied(node)
		node.Kill()
		node.Start()
		w.endpoints[1] = w.net.Endpoint(node)
		if runtime.GC(); handler.Value() != nil {
			t.Errorf("closed first: %t: the dead process's handler is still reachable", closesFirst)
		}
		runtime.KeepAlive(server)
		runtime.KeepAlive(w)
	}
}
