package envtest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"barnabas/core/env"
)

// Network runs the conformance suite for env.Network. open returns a fresh harness that is cleaned
// up with the test.
func Network(t *testing.T, open func(t *testing.T) *NetworkHarness) {
	for _, c := range []struct {
		name string
		run  func(t *testing.T, w *NetworkHarness)
	}{
		{"Echo", echo},
		{"PipelinedFramesInOrder", pipelinedFramesInOrder},
		{"FrameSplitOverManyChunks", frameSplitOverManyChunks},
		{"EmptyFrame", emptyFrame},
		{"FrameTooLongCloses", frameTooLongCloses},
		{"NegativeLengthCloses", negativeLengthCloses},
		{"FramesHeldStopReading", framesHeldStopReading},
		{"InspectsFactsComeWithTheFrame", inspectResultComesWithFrame},
		{"LargeFramesBothWaysAtOnce", largeFramesBothWaysAtOnce},
		{"SentExactlyOnce", sentExactlyOnce},
		{"SendsOfOneStepKeepOrder", sendsOfOneStepKeepOrder},
		{"CloseFlushesWhatIsQueued", closeFlushesWhatIsQueued},
		{"CloseIsHeardOnceAndLast", onCloseIsCalledOnceAndLast},
		{"NoFrameAfterClose", noFrameAfterClose},
		{"ManyConnectionsEndAtOnce", manyConnectionsEndAtOnce},
		{"PartialFrameAtTheEndIsNoFrame", partialFrameAtTheEndIsNoFrame},
		{"AnswersToTheLastFramesLeave", responsesToLastFramesAreSent},
		{"DialRefused", dialRefused},
		{"AddressInUse", addressInUse},
		{"TwoListeners", twoListeners},
		{"ListenerCloseLeavesConnections", listenerCloseLeavesConnections},
		{"RefusedByAccept", rejectedByAccept},
		{"AddressesAndIDs", addressesAndIDs},
	} {
		t.Run(c.name, func(t *testing.T) { c.run(t, open(t)) })
	}
}

// enableEcho makes the peer send every frame back.
func enableEcho(p *peer) *peer {
	p.onFrame = func(f *env.Frame) { p.send(bytes.Clone(f.Bytes)) }
	return p
}

func echo(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	w.Server.Do(func() { enableEcho(server) })
	for i, size := range []int{1, 100, 10_000, 300_000} {
		w.Client.Do(func() { client.send(pattern(i, size)) })
		w.Until(t, "the echo", func() bool { return len(client.got) == i+1 })
		w.inspect(func() {
			if !bytes.Equal(client.got[i], pattern(i, size)) {
				t.Errorf("the echo of %d bytes differs", size)
			}
		})
	}
}

func pipelinedFramesInOrder(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	const frames = 500
	for step := range 10 {
		w.Client.Do(func() {
			for i := range frames / 10 {
				number := step*frames/10 + i
				client.send(pattern(number, number))
			}
		})
	}
	w.Until(t, "all frames", func() bool { return len(server.got) == frames })
	w.inspect(func() {
		for i, got := range server.got {
			if !bytes.Equal(got, pattern(i, i)) {
				t.Fatalf("frame %d differs", i)
			}
		}
	})
}

func frameSplitOverManyChunks(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	stream := slices.Concat(frame(pattern(1, 10)), frame(pattern(2, 5)), frame(pattern(3, 7)))
	for i := range stream {
		w.Client.Do(func() { client.conn.Send([][]byte{stream[i : i+1]}, nil) })
	}
	w.Until(t, "three frames", func() bool { return len(server.got) == 3 })
	w.inspect(func() {
		if !bytes.Equal(slices.Concat(server.got...), slices.Concat(pattern(1, 10), pattern(2, 5), pattern(3, 7))) {
			t.Error("the frames differ")
		}
	})
}

func emptyFrame(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	w.Client.Do(func() {
		client.send(nil)
		client.send([]byte("after"))
		client.send(nil)
	})
	w.Until(t, "three frames", func() bool { return len(server.got) == 3 })
	w.inspect(func() {
		if len(server.got[0]) != 0 || string(server.got[1]) != "after" || len(server.got[2]) != 0 {
			t.Errorf("got %q", server.got)
		}
	})
}

func frameTooLongCloses(t *testing.T, w *NetworkHarness) {
	options := defaultOptions()
	options.FrameBytesMax = 100
	server, client, _ := w.connectPair(t, options, defaultOptions())
	w.Client.Do(func() {
		client.send(pattern(0, 100))
		client.send(pattern(1, 101))
		client.send(pattern(2, 1))
	})
	expectFrameLengthError(t, w, server, client, 1)
}

func negativeLengthCloses(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	w.Client.Do(func() {
		client.conn.Send([][]byte{binary.BigEndian.AppendUint32(nil, 0xFFFFFFFF), frame([]byte("never"))}, nil)
	})
	expectFrameLengthError(t, w, server, client, 0)
}

// expectFrameLengthError waits for both ends to close after the server has received some valid
// frames and then an invalid length.
func expectFrameLengthError(t *testing.T, w *NetworkHarness, server, client *peer, frames int) {
	t.Helper()
	w.Until(t, "both ends to close", func() bool { return server.closed > 0 && client.closed > 0 })
	w.inspect(func() {
		if !errors.Is(server.err, env.ErrFrameLength) {
			t.Errorf("the server got %v, want %v", server.err, env.ErrFrameLength)
		}
		if !errors.Is(client.err, env.ErrClosed) {
			t.Errorf("the client got %v, want %v", client.err, env.ErrClosed)
		}
		if len(server.got) != frames {
			t.Errorf("the server got %d frames, want %d", len(server.got), frames)
		}
	})
}

func framesHeldStopReading(t *testing.T, w *NetworkHarness) {
	options := defaultOptions()
	options.FramesHeldMax = 3
	server, client, listener := w.connectPair(t, options, defaultOptions())
	first := server
	w.Server.Do(func() { server.hold = true })
	const frames = 10
	w.Client.Do(func() {
		for i := range frames {
			client.send(pattern(i, 50+i))
		}
	})
	w.Until(t, "frames up to the held-frame limit", func() bool { return len(first.got) == 3 })
	other := w.listen(t, "0", defaultOptions(), func(c env.Conn) env.ConnHandler { return enableEcho(&peer{conn: c}) })
	w.runSideTraffic(t, other)
	for released := range frames {
		w.Server.Do(func() {
			if want := min(released+3, frames); len(first.got) != want {
				t.Errorf("got %d frames after releasing %d, want %d", len(first.got), released, want)
			}
			first.releaseOne()
		})
		want := min(released+4, frames)
		w.Until(t, "one more frame after a release", func() bool { return len(first.got) >= want })
	}
	w.inspect(func() {
		for i, got := range first.got {
			if !bytes.Equal(got, pattern(i, 50+i)) {
				t.Errorf("frame %d differs", i)
			}
		}
		listener.Close()
	})
}

func inspectResultComesWithFrame(t *testing.T, w *NetworkHarness) {
	options := defaultOptions()
	options.Inspect = func(frame []byte, _ env.Facts) env.Facts {
		sum := 0
		for _, b := range frame {
			sum += int(b)
		}
		return sum
	}
	server, client, _ := w.connectPair(t, options, defaultOptions())
	w.Client.Do(func() {
		client.send([]byte{1, 2, 3})
		client.send([]byte{200, 100})
	})
	w.Until(t, "two frames", func() bool { return len(server.got) == 2 })
	w.inspect(func() {
		if server.facts[0] != 6 || server.facts[1] != 300 {
			t.Errorf("inspection results: got %v, want 6 and 300", server.facts)
		}
	})
}

func largeFramesBothWaysAtOnce(t *testing.T, w *NetworkHarness) {
	server, client, _ := w.connectPair(t, defaultOptions(), defaultOptions())
	const frames, size = 4, 4 << 20
	w.Server.Do(func() {
		for i := range frames {
			server.send(pattern(i, size))
		}
	})
	w.Client.Do(func() {
		for i := range frames {
			client.send(pattern(100+i, size))
		}
	})
	w.Until(t, "all frames on both sides", func() bool {
		return len(server.got) == frames && len(client.got) == frames
	})
	w.inspect(func() {
		for i := range frames {
			if !bytes.Equal(client.got[i], pattern(i, size)) || !bytes.Equal(server.got[i], pattern(100+i, size)) {
				t.Errorf("frame %d differs", i)
			}
		}
	})
}
