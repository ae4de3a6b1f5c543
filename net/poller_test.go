package net_test

import (
	"bytes"
	"io"
	"testing"

	"barnabas/core/env"
	"barnabas/net"
)

// A reader that blocks must not hold up the connections that share its poller.
func TestBlockedReaderDelaysNoOtherConnection(t *testing.T) {
	isBlocker := func(frame []byte) bool { return bytes.HasPrefix(frame, []byte("block")) }
	for name, c := range map[string]struct {
		framesHeldMax int
		memoryMax     int64
		slowInspect   bool
		padding       int
		frames        int // the blocker's frames that reach the loop
	}{
		"in Inspect":         {framesHeldMax: 64, slowInspect: true},
		"at FramesHeldMax":   {framesHeldMax: 1, frames: 1},
		"waiting for memory": {framesHeldMax: 64, memoryMax: 200 << 10, padding: 65 << 10, frames: 2}, // the second overdraws the budget
	} {
		t.Run(name, func(t *testing.T) {
			w := newHarness(t, net.Options{FrameMemoryMax: c.memoryMax})
			inspecting, release := make(chan struct{}, 3), make(chan struct{})
			defer close(release)
			options := env.ConnOptions{
				FrameBytesMax: 1 << 20, FramesHeldMax: c.framesHeldMax,
				TryInspect: func(frame []byte, _ env.Facts) (env.Facts, bool) { return nil, !(c.slowInspect && isBlocker(frame)) },
				Inspect: func(frame []byte, _ env.Facts) env.Facts {
					if c.slowInspect && isBlocker(frame) {
						inspecting <- struct{}{}
						<-release
					}
					return nil
				},
			}
			held := 0
			address := w.listenWith(t, options, "127.0.0.1:0", func(conn env.Conn) env.ConnHandler {
				return &handler{onFrame: func(f *env.Frame) {
					if isBlocker(f.Bytes) {
						held++
						return
					}
					conn.Send([][]byte{frame(f.Bytes)}, nil)
					f.Release()
				}}
			}).Address()
			blocker, other := connect(t, address), connect(t, address)
			blocking := frame(append([]byte("block"), make([]byte, c.padding)...))
			for i := range c.frames + 1 {
				for range 20 { // the blocker's reader waits for data by now, so the poller resumes it
					exchange(t, other, []byte("a"))
				}
				if _, err := blocker.Write(blocking); err != nil {
					t.Fatal(err)
				}
				w.until(t, "the blocker's frames", func() bool { return held == min(i+1, c.frames) })
			}
			if c.slowInspect {
				<-inspecting
			}
			for range 20 {
				exchange(t, other, []byte("still served"))
			}
		})
	}
}

// The end of a stream can arrive in the same event as its last bytes, and no event follows.
func TestCloseThatArrivesWithDataIsNoticed(t *testing.T) {
	w := newHarness(t, net.Options{})
	address := w.listenEcho(t, "127.0.0.1:0").Address()
	socket := connect(t, address)
	exchange(t, socket, []byte("first"))
	trigger := connect(t, w.listen(t, "127.0.0.1:0", func(env.Conn) env.ConnHandler {
		return &handler{onFrame: func(f *env.Frame) { // occupies the poller, if that runs the step
			f.Release()
			_, _ = socket.Write(frame([]byte("last")))
			_ = socket.CloseWrite()
		}}
	}).Address())
	for range 20 {
		exchange(t, socket, []byte("until the trigger's reader waits"))
	}
	if _, err := trigger.Write(frame(nil)); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(socket); err != nil || !bytes.Equal(got, frame([]byte("last"))) {
		t.Errorf("got %q, %v; want the last echo and the end of the stream", got, err)
	}
}
