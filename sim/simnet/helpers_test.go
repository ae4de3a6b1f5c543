package simnet_test

import (
	"encoding/binary"
	"testing"

	"barnabas/core/env"
)

// recordingConn records the events on one end of a connection.
type recordingConn struct {
	conn env.Conn
	got  [][]byte
	held []*env.Frame
	hold bool
	echo bool
	// onFrame, if set, is called with each frame.
	onFrame func()
	closed  int
	err     error
}

func (p *recordingConn) OnFrame(f *env.Frame) {
	p.got = append(p.got, append([]byte(nil), f.Bytes...))
	if p.echo {
		p.conn.Send([][]byte{frame(f.Bytes)}, nil)
	}
	if p.onFrame != nil {
		p.onFrame()
	}
	if p.hold {
		p.held = append(p.held, f)
		return
	}
	f.Release()
}

func (p *recordingConn) OnClose(err error) { p.closed, p.err = p.closed+1, err }

func (*recordingConn) OnMemoryPressure() {}

func frame(payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(payload))), payload...)
}

func payload(number, size int) []byte {
	p := make([]byte, size)
	for i := range p {
		p[i] = byte(number*31 + i*7 + i>>8)
	}
	return p
}

var connOptions = env.ConnOptions{FrameBytesMax: 8 << 20, FramesHeldMax: 16}

// connectPair connects node 1 to node 0.
func (w *testNetwork) connectPair(t testing.TB) (server, client *recordingConn) {
	t.Helper()
	server, client = &recordingConn{}, &recordingConn{}
	address := w.listen(t, 0, func(c env.Conn) env.ConnHandler {
		server.conn = c
		return server
	})
	if err := w.dial(t, 1, address, client); err != nil {
		t.Fatal(err)
	}
	return server, client
}

func (w *testNetwork) listen(t testing.TB, node int, accept func(env.Conn) env.ConnHandler) (address string) {
	t.Helper()
	return w.listenWith(t, node, connOptions, accept)
}

func (w *testNetwork) listenWith(
	t testing.TB, node int, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) (address string) {
	t.Helper()
	var failed error
	w.do(node, func() {
		w.endpoints[node].Listen("any:0", options, accept).Then(func(l env.Listener, err error) {
			if failed = err; err == nil {
				address = l.Address()
			}
		})
	})
	if !w.runUntil(hour, func() bool { return address != "" || failed != nil }) || failed != nil {
		t.Fatalf("listen: %v", failed)
	}
	return address
}

func (w *testNetwork) dial(t testing.TB, node int, address string, p *recordingConn) (failed error) {
	t.Helper()
	done := false
	w.do(node, func() {
		w.endpoints[node].Dial(address, connOptions, p).Then(func(c env.Conn, err error) { p.conn, failed, done = c, err, true })
	})
	if !w.runUntil(hour, func() bool { return done }) {
		t.Fatal("the dial did not complete")
	}
	return failed
}
