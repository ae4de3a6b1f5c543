package simnet_test

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/simnet"
)

// echoHandler echoes every frame from a buffer that it reuses.
type echoHandler struct {
	conn  env.Conn
	parts [][]byte
	left  *int
}

func (p *echoHandler) OnFrame(f *env.Frame) {
	f.Release()
	if *p.left--; *p.left > 0 {
		p.conn.Send(p.parts, nil)
	}
}

func (p *echoHandler) OnClose(error) {}

func (*echoHandler) OnMemoryPressure() {}

// BenchmarkChunk measures one chunk from Send to the frame handler, including the kernel's share.
func BenchmarkChunk(b *testing.B) {
	for _, c := range []struct {
		name   string
		size   int
		faults simnet.Faults
	}{{"100B", 100, simnet.Faults{}}, {"1KB", 1000, simnet.Faults{}}, {"100B/stormy", 100, heavyFaults}} {
		b.Run(c.name, func(b *testing.B) {
			w := newTestNetwork(1, 2)
			w.net.SetFaults(c.faults)
			left := b.N
			parts := [][]byte{frame(payload(0, c.size))}
			server := &echoHandler{parts: parts, left: &left}
			client := &echoHandler{parts: parts, left: &left}
			address := w.listen(b, 0, func(conn env.Conn) env.ConnHandler {
				server.conn = conn
				return server
			})
			w.kernel.AfterStep = nil
			w.do(1, func() {
				w.endpoints[1].Dial(address, connOptions, client).Then(func(conn env.Conn, _ error) { client.conn = conn })
			})
			w.kernel.Run(w.kernel.Now().Add(time.Second))
			b.ReportAllocs()
			b.ResetTimer()
			w.do(1, func() { client.conn.Send(parts, nil) })
			for left > 0 {
				w.kernel.Run(w.kernel.Now().Add(time.Second))
			}
		})
	}
}

// BenchmarkKernelOnly measures the kernel's share of BenchmarkChunk.
func BenchmarkKernelOnly(b *testing.B) {
	w := newTestNetwork(1, 2)
	w.kernel.AfterStep = nil
	left := b.N
	var ping [2]task.Input
	for i := range ping {
		ping[i] = kernel.Call(func() {
			if left--; left > 0 {
				w.nodes[1-i].Deliver(w.kernel.Now().Add(70*time.Microsecond), kernel.KindBytes, false, 1, ping[1-i])
			}
		})
	}
	b.ReportAllocs()
	b.ResetTimer()
	w.nodes[0].Deliver(0, kernel.KindBytes, false, 1, ping[0])
	for left > 0 {
		w.kernel.Run(w.kernel.Now().Add(time.Second))
	}
}

// BenchmarkSetUp measures the network's share of setting up a run: 5 brokers listen, and 8 clients
// dial one each.
func BenchmarkSetUp(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		w := newTestNetwork(1, 13)
		w.kernel.AfterStep = nil
		for i := range 5 {
			w.endpoints[i].Listen("any:9092", connOptions, func(env.Conn) env.ConnHandler { return &echoHandler{} })
		}
		w.kernel.Run(w.kernel.Now().Add(time.Millisecond))
		for i := 5; i < 13; i++ {
			w.endpoints[i].Dial(w.net.HostOf(w.nodes[i%5])+":9092", connOptions, &echoHandler{})
		}
		w.kernel.Run(w.kernel.Now().Add(time.Millisecond))
	}
}
