package envtest

import (
	"bytes"
	"encoding/binary"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

// NetworkHarness is a server and a client on a real or simulated network.
type NetworkHarness struct {
	// Host is the host part of the server's address.
	Host           string
	Server, Client NetworkSide
	// Until runs the loops until cond holds, and fails the test if it never does. cond is evaluated
	// on the loops' thread after steps, and what describes it.
	Until func(t *testing.T, what string, cond func() bool)
}

// NetworkSide is one process: a loop and its network. The server and the client may share one.
type NetworkSide struct {
	Loop    *task.Loop
	Network env.Network
	// Do runs f on the loop and returns when the step has ended.
	Do func(f func())
}

// defaultOptions returns the suite's default connection options.
func defaultOptions() env.ConnOptions {
	return env.ConnOptions{FrameBytesMax: 8 << 20, FramesHeldMax: 64}
}

// peer is one end of a connection that records its events. Only the loops' thread may access it.
type peer struct {
	conn             env.Conn
	got              [][]byte // copies of the frames, in order
	facts            []env.Facts
	held             []*env.Frame
	hold             bool // keep frames instead of releasing them
	closed           int
	err              error
	framesAfterClose int // frames after OnClose
	// onFrame, if set, is called with each frame before it is released.
	onFrame func(f *env.Frame)
	// onClose, if set, is called at the end.
	onClose func()
}

func (p *peer) OnFrame(f *env.Frame) {
	if p.closed > 0 {
		p.framesAfterClose++
	}
	p.got = append(p.got, bytes.Clone(f.Bytes))
	p.facts = append(p.facts, f.Facts)
	if p.onFrame != nil {
		p.onFrame(f)
	}
	if p.hold {
		p.held = append(p.held, f)
		return
	}
	f.Release()
}

func (p *peer) OnClose(err error) {
	p.closed++
	p.err = err
	if p.onClose != nil {
		p.onClose()
	}
}

func (*peer) OnMemoryPressure() {}

// releaseOne releases the oldest held frame.
func (p *peer) releaseOne() {
	p.held[0].Release()
	p.held = p.held[1:]
}

// frame returns the payload with its length prefix.
func frame(payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(payload))), payload...)
}

// send sends one frame in two parts.
func (p *peer) send(payload []byte) {
	f := frame(payload)
	p.conn.Send([][]byte{f[:4], f[4:]}, nil)
}

// pattern returns size bytes that depend on number and position.
func pattern(number, size int) []byte {
	p := make([]byte, size)
	for i := range p {
		p[i] = byte(number*31 + i*7 + i>>8)
	}
	return p
}

// connectPair listens on a free port and dials it. It returns both ends and the listener.
func (w *NetworkHarness) connectPair(t *testing.T, serverOptions, clientOptions env.ConnOptions) (
	server, client *peer, listener env.Listener,
) {
	t.Helper()
	server, client = &peer{}, &peer{}
	listener = w.listen(t, "0", serverOptions, func(c env.Conn) env.ConnHandler {
		if server.conn != nil {
			return &peer{conn: c} // ignore later connections
		}
		server.conn = c
		return server
	})
	w.dial(t, listener.Address(), clientOptions, client)
	w.Until(t, "the server to accept the connection", func() bool { return server.conn != nil })
	return server, client, listener
}

func (w *NetworkHarness) listen(
	t *testing.T, port string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) env.Listener {
	t.Helper()
	listener, err := w.tryListen(t, w.Host+":"+port, options, accept)
	if err != nil {
		t.Fatalf("listen: %v", err)
	}
	return listener
}

func (w *NetworkHarness) tryListen(
	t *testing.T, address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) (listener env.Listener, err error) {
	t.Helper()
	var pending *task.Pending[env.Listener]
	w.Server.Do(func() {
		pending = w.Server.Network.Listen(address, options, accept)
		pending.Then(func(l env.Listener, e error) { listener, err = l, e })
	})
	w.Until(t, "Listen to complete", func() bool { return listener != nil || err != nil })
	return listener, err
}

func (w *NetworkHarness) dial(t *testing.T, address string, options env.ConnOptions, p *peer) {
	t.Helper()
	if err := w.tryDial(t, address, options, p); err != nil {
		t.Fatalf("dial %s: %v", address, err)
	}
}

func (w *NetworkHarness) tryDial(t *testing.T, address string, options env.ConnOptions, p *peer) (err error) {
	t.Helper()
	done := false
	w.Client.Do(func() {
		w.Client.Network.Dial(address, options, p).Then(func(c env.Conn, e error) {
			p.conn, err, done = c, e, true
		})
	})
	w.Until(t, "Dial to complete", func() bool { return done })
	return err
}

// runSideTraffic exchanges frames on a separate connection, to give pending events time to happen.
func (w *NetworkHarness) runSideTraffic(t *testing.T, listener env.Listener) {
	t.Helper()
	other := &peer{}
	w.dial(t, listener.Address(), defaultOptions(), other)
	for i := range 5 {
		w.Client.Do(func() { other.send([]byte{byte(i)}) })
		w.Until(t, "an echo on another connection", func() bool { return len(other.got) == i+1 })
	}
	w.Client.Do(func() { other.conn.Close() })
	w.Until(t, "the other connection to close", func() bool { return other.closed == 1 })
}

// inspect runs f on the server's loop. f may read the state of both sides, because nothing else
// runs meanwhile.
func (w *NetworkHarness) inspect(f func()) { w.Server.Do(f) }
