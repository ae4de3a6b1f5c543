package net_test

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	stdnet "net"
	"net/http"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/net"
)

// isClosedSoon reports whether the peer closes the connection soon.
func isClosedSoon(socket stdnet.Conn) bool {
	_ = socket.SetReadDeadline(time.Now().Add(10 * time.Second))
	_, err := io.Copy(io.Discard, socket)
	return err == nil || !strings.Contains(err.Error(), "timeout")
}

func TestAHalfSentFrameIsNotWaitedForForEver(t *testing.T) {
	w := newHarness(t, net.Options{PartialFrameTimeout: 50 * time.Millisecond})
	address := w.listenEcho(t, "127.0.0.1:0").Address()
	for name, part := range map[string]int{"half a length": 2, "a length": 4, "some of it": 100} {
		socket := connect(t, address)
		exchange(t, socket, []byte("a whole one before"))
		_, _ = socket.Write(frame(make([]byte, 1000))[:part])
		if !isClosedSoon(socket) {
			t.Errorf("%s: the connection stayed open", name)
		}
	}
}

func TestAnIdleConnectionIsNotHalfSent(t *testing.T) {
	w := newHarness(t, net.Options{PartialFrameTimeout: 50 * time.Millisecond})
	socket := connect(t, w.listenEcho(t, "127.0.0.1:0").Address())
	exchange(t, socket, []byte("one"))
	p := frame(make([]byte, 2000))
	_, _ = socket.Write(p[:1000]) // starts the partial frame timeout
	_, _ = socket.Write(p[1000:])
	got := make([]byte, len(p))
	if _, err := io.ReadFull(socket, got); err != nil || !bytes.Equal(got, p) {
		t.Fatal(err)
	}
	<-time.After(150 * time.Millisecond) // longer than PartialFrameTimeout
	exchange(t, socket, []byte("two"))
}

func TestAPeerThatDoesNotReadIsGivenUp(t *testing.T) {
	w := newHarness(t, net.Options{UnreadTimeout: 50 * time.Millisecond})
	server := &handler{}
	listener := w.listen(t, "127.0.0.1:0", func(c env.Conn) env.ConnHandler { server.conn = c; return server })
	socket := connect(t, listener.Address())
	_ = socket.SetReadBuffer(4096)
	exchange(t, socket, []byte("first"))
	w.do(func() { server.conn.Send([][]byte{make([]byte, 64<<20)}, nil) })
	w.until(t, "the end", func() bool { return server.closed > 0 })
	w.do(func() {
		if server.err == nil || !strings.Contains(server.err.Error(), "is not reading") {
			t.Errorf("closed with %v", server.err)
		}
	})
}

func TestConnectionsOfOneAddressAreBounded(t *testing.T) {
	said := make(chan string, 10)
	w := newHarness(t, net.Options{
		Limits: net.Limits{ConnectionsPerIPMax: 2, OverridesPerIP: map[string]int{"127.0.0.2": 1}},
		Log:    event.Func(func(line string) { said <- line }),
	})
	address := w.listenEcho(t, "127.0.0.1:0").Address()
	one, two := connect(t, address), connect(t, address)
	exchange(t, one, []byte("one"))
	exchange(t, two, []byte("two"))
	if !isClosedSoon(connect(t, address)) {
		t.Error("a third connection stayed open")
	}
	if line := <-said; !strings.Contains(line, "max.connections.per.ip=2 reached for 127.0.0.1") {
		t.Errorf("logged %q", line)
	}
	_ = one.Close()
	// retry until the close has been noticed
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); {
		if socket, err := stdnet.Dial("tcp", address); err == nil {
			_ = socket.SetDeadline(time.Now().Add(time.Second))
			_, _ = socket.Write(frame([]byte("x")))
			n, err := io.ReadFull(socket, make([]byte, 5))
			_ = socket.Close()
			if n == 5 && err == nil {
				return
			}
		}
	}
	t.Error("no connection is accepted after one was closed")
}

// Connections never exceed the available file descriptors, whatever the limits allow.
func TestConnectionsAreNoMoreThanThereIsRoomFor(t *testing.T) {
	said := make(chan string, 10)
	w := newHarness(t, net.Options{Limits: net.Limits{ConnectionsMax: 5}, MaxConnectionDescriptors: 2, Log: event.Func(func(line string) { said <- line })})
	address := w.listenEcho(t, "127.0.0.1:0").Address()
	for range 2 {
		exchange(t, connect(t, address), []byte("x"))
	}
	if !isClosedSoon(connect(t, address)) {
		t.Error("a third connection stayed open")
	}
	if line := <-said; !strings.Contains(line, "2 are open") || !strings.Contains(line, "ulimit -n") {
		t.Errorf("logged %q", line)
	}
}

// Connections above the rate limit are delayed, not rejected.
func TestConnectionsOfASecondAreBounded(t *testing.T) {
	const perSecond, count = 40, 60
	said := make(chan string, 10)
	w := newHarness(t, net.Options{Limits: net.Limits{ConnectionsPerSecond: perSecond}, Log: event.Func(func(line string) { said <- line })})
	address := w.listenEcho(t, "127.0.0.1:0").Address()
	begun := time.Now()
	for range count {
		exchange(t, connect(t, address), []byte("x"))
	}
	if took, least := time.Since(begun), (count-perSecond)*time.Second/perSecond; took < least {
		t.Errorf("%d connections were accepted in %v, want at least %v", count, took, least)
	}
	if line := <-said; !strings.Contains(line, "max.connection.creation.rate=40") {
		t.Errorf("logged %q", line)
	}
	if counts := w.network.Counts(); counts.Delayed == 0 || counts.Rejected != 0 {
		t.Errorf("%+v", counts)
	}
}

// Changed limits apply to new connections.
func TestLimitsChange(t *testing.T) {
	w := newHarness(t, net.Options{})
	address := w.listenEcho(t, "127.0.0.1:0").Address()
	exchange(t, connect(t, address), []byte("one"))
	w.network.SetLimits(net.Limits{ConnectionsPerIPMax: 1})
	if !isClosedSoon(connect(t, address)) {
		t.Error("a second connection stayed open")
	}
	w.network.SetLimits(net.Limits{ConnectionsPerIPMax: -1, OverridesPerIP: map[string]int{"127.0.0.1": 2}})
	exchange(t, connect(t, address), []byte("two"))
	if !isClosedSoon(connect(t, address)) {
		t.Error("a third connection stayed open")
	}
	w.network.SetLimits(net.Limits{ConnectionsPerIPMax: -1})
	if !isClosedSoon(connect(t, address)) {
		t.Error("a connection stayed open with a limit of 0")
	}
}

// Frames beyond the memory budget are not read until the loop releases some.
func TestBeyondTheBudgetNothingIsRead(t *testing.T) {
	w := newHarness(t, net.Options{FrameMemoryMax: 1 << 20})
	var held []*env.Frame
	listener := w.listen(t, "127.0.0.1:0", func(c env.Conn) env.ConnHandler {
		return holdingHandler{func(f *env.Frame) { held = append(held, f) }}
	})
	const size, count = 256 << 10, 20
	for range count {
		socket := connect(t, listener.Address())
		go func() { _, _ = socket.Write(frame(make([]byte, size))) }()
	}
	number := func() (n int) {
		w.do(func() { n = len(held) })
		return n
	}
	w.until(t, "some frames", func() bool { return len(held) >= 3 })
	<-time.After(50 * time.Millisecond) // time for any further frames to arrive
	if n := number(); n > 6 {
		t.Errorf("%d frames of %d KiB are held where a MiB is allowed", n, size>>10)
	}
	got := 0
	for got < count {
		w.until(t, "the next frames", func() bool { return len(held) > 0 })
		w.do(func() {
			for _, f := range held {
				f.Release()
				got++
			}
			held = nil
		})
	}
}

type holdingHandler struct{ take func(*env.Frame) }

func (h holdingHandler) OnFrame(f *env.Frame) { h.take(f) }
func (holdingHandler) OnClose(error)          {}

func (holdingHandler) OnMemoryPressure() {}

// Stalled partial frames are dropped for readers that need their memory.
func TestAStalledFrameGivesWay(t *testing.T) {
	said := make(chan string, 10)
	w := newHarness(t, net.Options{FrameMemoryMax: 1 << 20, StalledTimeout: testStalledTimeout, Log: event.Func(func(line string) { said <- line })})
	address := w.listenEcho(t, "127.0.0.1:0").Address()
	p := frame(make([]byte, 600<<10))
	for range 3 {
		_, _ = connect(t, address).Write(p[:len(p)-1])
	}
	exchange(t, connect(t, address), p[4:])
	if line := <-said; !strings.Contains(line, "others waited for its memory") {
		t.Errorf("logged %q", line)
	}
}

// One connection holds a bounded share of memory, even if the loop never releases its frames.
func TestOneConnectionHoldsAShare(t *testing.T) {
	w := newHarness(t, net.Options{})
	var held []*env.Frame
	listener := w.listen(t, "127.0.0.1:0", func(c env.Conn) env.ConnHandler {
		return holdingHandler{func(f *env.Frame) { held = append(held, f) }}
	})
	socket := connect(t, listener.Address())
	go func() {
		for range 30 {
			_, _ = socket.Write(frame(make([]byte, 1<<20)))
		}
	}()
	w.until(t, "some frames", func() bool { return len(held) >= 8 })
	<-time.After(100 * time.Millisecond) // time for any further frames to arrive
	w.do(func() {
		if len(held) > 16 {
			t.Errorf("%d frames of a MiB are held", len(held))
		}
		for _, f := range held {
			f.Release()
		}
		held = nil
	})
	w.until(t, "the next frames", func() bool { return len(held) > 0 })
}

// A length prefix without data allocates little memory.
func TestClaimsTakeLittleMemory(t *testing.T) {
	w := newHarness(t, net.Options{FrameMemoryMax: 4 << 20})
	address := w.listenEcho(t, "127.0.0.1:0").Address()
	var claim [4]byte
	binary.BigEndian.PutUint32(claim[:], uint32(defaultOptions.FrameBytesMax))
	for range 40 {
		socket := connect(t, address)
		_, _ = socket.Write(claim[:])
	}
	exchange(t, connect(t, address), []byte("passes"))
}

func TestBrowserGetsThePortsProtocol(t *testing.T) {
	w := newHarness(t, net.Options{})
	socket := connect(t, w.listenEcho(t, "127.0.0.1:0").Address())
	_, _ = socket.Write([]byte("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n"))
	response, err := http.ReadResponse(bufio.NewReader(socket), nil)
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusBadRequest || !strings.Contains(string(body), "Kafka") {
		t.Errorf("%s %q, %v", response.Status, body, err)
	}
}
