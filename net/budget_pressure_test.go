package net_test

import (
	"io"
	stdnet "net"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/net"
)

// Frame sizes with a special meaning for listenRetaining.
const (
	retainedFrameBytes       = 2 << 20 // never released, so others wait for its memory
	unreadResponseFrameBytes = 7       // gets a response that the client does not read
)

// testStalledTimeout exceeds the scheduling delays of a busy machine, which would otherwise make a
// healthy peer look stalled.
const testStalledTimeout = 300 * time.Millisecond

// listenRetaining responds to each frame with one byte, except for the special sizes above.
func (w *harness) listenRetaining(t *testing.T, o env.ConnOptions) (address string) {
	return w.listenWith(t, o, "127.0.0.1:0", func(c env.Conn) env.ConnHandler {
		return holdingHandler{func(f *env.Frame) {
			size := len(f.Bytes)
			if size == retainedFrameBytes {
				return
			}
			f.Release()
			answer := make([]byte, 1)
			if size == unreadResponseFrameBytes {
				answer = make([]byte, 64<<20)
			}
			c.Send([][]byte{answer}, nil)
		}}
	}).Address()
}

// send writes a frame without its last bytes, as far as the peer accepts it.
func send(socket stdnet.Conn, size, without int) {
	p := frame(make([]byte, size))
	go func() { _, _ = socket.Write(p[:len(p)-without]) }()
}

func awaitResponse(socket stdnet.Conn) error {
	_, err := io.ReadFull(socket, make([]byte, 1))
	return err
}

// A slow peer that keeps completing frames is not stalled.
func TestSlowFramesAreNotStalled(t *testing.T) {
	w := newHarness(t, net.Options{FrameMemoryMax: 1 << 20, StalledTimeout: testStalledTimeout})
	address := w.listenRetaining(t, defaultOptions)
	send(connect(t, address), retainedFrameBytes, 0)
	send(connect(t, address), retainedFrameBytes, 0) // waits for the whole test
	slow, p := connect(t, address), frame(make([]byte, 1000))
	_, _ = slow.Write(p[:500])
	for range 3 * testStalledTimeout / (10 * time.Millisecond) {
		<-time.After(10 * time.Millisecond) // the peer is slow
		_, _ = slow.Write(append(p[500:len(p):len(p)], p[:500]...))
		if err := awaitResponse(slow); err != nil {
			t.Fatal(err)
		}
	}
}

// A complete frame is not stalled, however long Inspect takes.
func TestFrameUnderInspectionIsNotStalled(t *testing.T) {
	w := newHarness(t, net.Options{FrameMemoryMax: 1 << 20, StalledTimeout: testStalledTimeout})
	looks, ends := make(chan struct{}), make(chan struct{})
	o := defaultOptions
	o.Inspect = func(p []byte, _ env.Facts) env.Facts {
		if len(p) == 600<<10 {
			close(looks)
			<-ends
		}
		return nil
	}
	address := w.listenRetaining(t, o)
	socket := connect(t, address)
	send(socket, 600<<10, 0)
	<-looks
	send(connect(t, address), retainedFrameBytes, 0)
	send(connect(t, address), retainedFrameBytes, 0)
	<-time.After(3 * testStalledTimeout) // long enough to detect a stall
	close(ends)
	for range 2 {
		if err := awaitResponse(socket); err != nil {
			t.Error(err)
		}
		send(socket, 1, 0) // the connection is still usable
	}
}

// A dropped connection frees its memory at once, even though its socket lingers for unread data.
func TestDroppedConnectionFreesItsMemoryAtOnce(t *testing.T) {
	w := newHarness(t, net.Options{FrameMemoryMax: 7 << 19, StalledTimeout: testStalledTimeout})
	address := w.listenRetaining(t, defaultOptions)
	for range 2 {
		socket := connect(t, address)
		send(socket, unreadResponseFrameBytes, 0)
		if err := awaitResponse(socket); err != nil {
			t.Fatal(err)
		}
		send(socket, 600<<10, 1)
	}
	send(connect(t, address), retainedFrameBytes, 0)
	last, begun := connect(t, address), time.Now()
	send(last, 600<<10, 0) // needs the memory of both
	if err := awaitResponse(last); err != nil || time.Since(begun) > 2*time.Second {
		t.Errorf("response: got one after %v with error %v, want one within 2s without error", time.Since(begun), err)
	}
}

// Time spent waiting for memory does not count toward the peer's timeout.
func TestWaitingForMemoryIsNotThePeersTime(t *testing.T) {
	w := newHarness(t, net.Options{FrameMemoryMax: 1 << 19, PartialFrameTimeout: 50 * time.Millisecond})
	var held *env.Frame
	address := w.listen(t, "127.0.0.1:0", func(c env.Conn) env.ConnHandler {
		return holdingHandler{func(f *env.Frame) {
			if len(f.Bytes) == retainedFrameBytes {
				held = f
				return
			}
			f.Release()
			c.Send([][]byte{{1}}, nil)
		}}
	}).Address()
	send(connect(t, address), retainedFrameBytes, 0)
	w.until(t, "what takes all memory", func() bool { return held != nil })
	socket, p := connect(t, address), frame(make([]byte, 60_000))
	_, _ = socket.Write(p[:4+4096]) // the size of the initial buffer
	<-time.After(20 * time.Millisecond)
	_, _ = socket.Write(p[4+4096:])
	<-time.After(500 * time.Millisecond) // longer than the timeout for that many bytes
	w.do(func() { held.Release() })
	if err := awaitResponse(socket); err != nil {
		t.Error(err)
	}
}

// A complete frame is delivered even if the next one has to wait, since others may need its memory.
func TestAWholeFrameDoesNotWaitForTheNext(t *testing.T) {
	w := newHarness(t, net.Options{FrameMemoryMax: 4 << 10})
	address := w.listenRetaining(t, defaultOptions)
	send(connect(t, address), retainedFrameBytes, 0)
	socket := connect(t, address)
	_, _ = socket.Write(append(frame(make([]byte, 100)), frame(make([]byte, 5000))...))
	if err := awaitResponse(socket); err != nil {
		t.Error(err)
	}
}

// holdUntilPressure holds every frame until OnMemoryPressure is called.
type holdUntilPressure struct{ held []*env.Frame }

func (p *holdUntilPressure) OnFrame(f *env.Frame) { p.held = append(p.held, f) }
func (p *holdUntilPressure) OnClose(error)        { p.OnMemoryPressure() }
func (p *holdUntilPressure) OnMemoryPressure() {
	for _, f := range p.held {
		f.Release()
	}
	p.held = nil
}

// A handler that holds frames for a long poll is notified when other connections need the memory.
func TestHandlerThatHoldsFramesIsNotifiedOfPressure(t *testing.T) {
	w := newHarness(t, net.Options{FrameMemoryMax: 1 << 20, StalledTimeout: testStalledTimeout})
	patients := 0
	address := w.listen(t, "127.0.0.1:0", func(c env.Conn) env.ConnHandler {
		if patients++; patients > 5 {
			return &handler{conn: c}
		}
		return &holdUntilPressure{}
	}).Address()
	for range 5 {
		send(connect(t, address), 600<<10, 0)
	}
	exchange(t, connect(t, address), make([]byte, 600<<10))
}
