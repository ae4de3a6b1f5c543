package net_test

import (
	"bytes"
	"io"
	stdnet "net"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/net"
)

// acceptOne accepts one connection from a plain socket, and returns its handler and that socket.
func (w *harness) acceptOne(t *testing.T) (server *handler, socket socket) {
	t.Helper()
	server = &handler{}
	listener := w.listen(t, "127.0.0.1:0", func(c env.Conn) env.ConnHandler {
		server.conn = c
		return server
	})
	plain := connect(t, listener.Address())
	w.until(t, "the connection", func() bool { return server.conn != nil })
	return server, plain
}

type socket interface {
	io.ReadWriteCloser
	CloseWrite() error
}

// Queued data arrives even if the peer has sent unread bytes. Closing the socket immediately would
// reset the connection.
func TestCloseWithUnreadBytesLosesNothing(t *testing.T) {
	w := newHarness(t, net.Options{})
	server, socket := w.acceptOne(t)
	answer := bytes.Repeat([]byte("answer"), 300_000)
	w.do(func() {
		server.onFrame = func(f *env.Frame) {
			f.Release()
			server.conn.Send([][]byte{answer}, nil)
			server.conn.Close()
		}
	})
	for range 100 {
		if _, err := socket.Write(frame(make([]byte, 50_000))); err != nil {
			t.Fatalf("writing the rest: %v", err)
		}
	}
	_ = socket.CloseWrite()
	got, err := io.ReadAll(socket)
	if err != nil || !bytes.Equal(got, answer) {
		t.Errorf("%d of %d bytes came, %v", len(got), len(answer), err)
	}
}

func TestHalfClosedPeerGetsLargeResponsesToo(t *testing.T) {
	w := newHarness(t, net.Options{})
	socket := connect(t, w.listenEcho(t, "127.0.0.1:0").Address())
	const frames, size = 20, 300_000
	go func() {
		for i := range frames {
			_, _ = socket.Write(frame(bytes.Repeat([]byte{byte(i)}, size)))
		}
		_ = socket.CloseWrite()
	}()
	got, err := io.ReadAll(socket)
	if err != nil || len(got) != frames*(4+size) {
		t.Errorf("%d of %d bytes came back, %v", len(got), frames*(4+size), err)
	}
}

// longPoll holds a request until it is asked to complete it.
type longPoll struct {
	conn    env.Conn
	request *env.Frame
}

func (p *longPoll) OnFrame(f *env.Frame) { p.request = f }
func (p *longPoll) OnClose(error)        {}

func (p *longPoll) OnMemoryPressure() {
	p.request.Release()
	p.conn.Send([][]byte{[]byte("response")}, nil)
}

func TestHalfClosedPeerGetsAPendingResponse(t *testing.T) {
	w := newHarness(t, net.Options{})
	listener := w.listen(t, "127.0.0.1:0", func(c env.Conn) env.ConnHandler { return &longPoll{conn: c} })
	socket := connect(t, listener.Address())
	_, _ = socket.Write(frame([]byte("request")))
	_ = socket.CloseWrite()
	if got, err := io.ReadAll(socket); err != nil || string(got) != "response" {
		t.Errorf("got %q and the error %v, want the response", got, err)
	}
}

// A local Close reports no error, whatever the peer does at the same time.
func TestClosingSideGetsNoError(t *testing.T) {
	w := newHarness(t, net.Options{})
	for range 50 {
		server, socket := w.acceptOne(t)
		w.do(func() {
			server.onFrame = func(f *env.Frame) {
				f.Release()
				server.conn.Close()
			}
		})
		_, _ = socket.Write(frame([]byte("bye")))
		_ = socket.Close()
		w.until(t, "the end", func() bool { return server.closed == 1 })
		w.do(func() {
			if server.err != nil {
				t.Errorf("the closing side got %v", server.err)
			}
		})
	}
}

// If the socket accepts only part of the loop's write, the writer goroutine sends the rest.
func TestPartialSendsContinue(t *testing.T) {
	w := newHarness(t, net.Options{})
	server, socket := w.acceptOne(t)
	const sends, size = 200, 60_001
	done := 0
	for i := range sends {
		w.do(func() {
			p := bytes.Repeat([]byte{byte(i)}, size)
			server.conn.Send([][]byte{p[:size/2], p[size/2:]}, func() { done++ })
		})
	}
	w.do(func() {
		if done == sends {
			t.Error("all sends completed immediately, so the test is vacuous")
		}
		server.conn.Close()
	})
	got, err := io.ReadAll(socket)
	if err != nil || len(got) != sends*size {
		t.Fatalf("%d of %d bytes came, %v", len(got), sends*size, err)
	}
	for i := range sends {
		if !bytes.Equal(got[i*size:(i+1)*size], bytes.Repeat([]byte{byte(i)}, size)) {
			t.Fatalf("send %d arrived out of place", i)
		}
	}
	w.until(t, "all sends being done", func() bool { return done == sends })
}

// A reset discards the data in the kernel's send buffer too, which a plain close would deliver.
func TestResetOnCloseDiscardsUnsentData(t *testing.T) {
	w := newHarness(t, net.Options{})
	listener, err := stdnet.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client := &handler{}
	w.do(func() {
		options := env.ConnOptions{FrameBytesMax: 1, FramesHeldMax: 1, ResetOnClose: true}
		w.network.Dial(listener.Addr().String(), options, client).Then(func(c env.Conn, _ error) { client.conn = c })
	})
	w.until(t, "the connection", func() bool { return client.conn != nil })
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	w.do(func() {
		client.conn.Send([][]byte{make([]byte, 32<<20)}, nil)
		client.conn.Close()
	})
	w.until(t, "the close", func() bool { return client.closed == 1 })
	if n, err := io.Copy(io.Discard, server); err == nil {
		t.Errorf("got %d bytes and the end of the stream, want a reset", n)
	}
}

// Bytes that followed a gap would become part of the frame that was cut short.
func TestNothingIsSentAfterAFailedWrite(t *testing.T) {
	w := newHarness(t, net.Options{UnreadTimeout: 50 * time.Millisecond})
	server, socket := w.acceptOne(t)
	first, isGivenUp := bytes.Repeat([]byte("a"), 64<<20), false
	w.do(func() {
		server.conn.Send([][]byte{first}, func() { isGivenUp = true })
		for range 8 {
			server.conn.Send([][]byte{bytes.Repeat([]byte("b"), 1<<20)}, nil)
		}
	})
	w.until(t, "the failed write", func() bool { return isGivenUp })
	got, _ := io.ReadAll(socket)
	if len(got) == 0 || !bytes.HasPrefix(first, got) {
		t.Errorf("got %d bytes, with the first of a later send at %d; want a part of the first send",
			len(got), bytes.IndexByte(got, 'b'))
	}
}
