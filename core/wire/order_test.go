package wire_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
)

// Rule T4: consecutive Produce requests overlap, and any other request is a barrier in both
// directions. A stage is the set of requests in progress together. The test completes each stage in
// reverse order, and the responses must still arrive in request order.
func TestConsecutiveProducesOverlapAndAnythingElseIsABarrier(t *testing.T) {
	f := func(requested string, stages ...string) {
		t.Helper()
		w := newHarness(t)
		w.serve(-1, true)
		c := w.dial()
		c.sendRequests(requested)
		for i, stage := range stages {
			if got := w.keys(); got != stage {
				t.Fatalf("%s: stage %d has %q in progress, want %q", requested, i, got, stage)
			}
			begun, before := w.started, len(c.got)
			w.started = nil
			for k, r := range slices.Backward(begun) {
				if len(c.got) != before {
					t.Fatalf("%s: a response was sent before that of an earlier request", requested)
				}
				w.on(w.serverNode, func() { w.respond(r) })
				if k > 0 && len(w.started) > 0 {
					t.Fatalf("%s: a request started before stage %d completed", requested, i)
				}
			}
		}
		for i, id := range c.got {
			if id != int32(i+1) {
				t.Fatalf("%s: responses arrived in the order %v", requested, c.got)
			}
		}
		if len(c.got) != len(requested) {
			t.Fatalf("%s: %d responses", requested, len(c.got))
		}
	}
	f("P", "P")
	f("PPPPP", "PPPPP")
	f("FF", "F", "F")
	f("PF", "P", "F")
	f("FP", "F", "P")
	f("PPFPP", "PP", "F", "PP")
	f("MPIPPV", "M", "P", "I", "PP", "V")
	f("PPMFVPPPF", "PP", "M", "F", "V", "PPP", "F")
}

// A request may pause the connection again after resuming it. That must not let later requests
// overtake a second request that has also paused it.
func TestLaterRequestsWaitForAllThatHold(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	c := w.dial()
	f := func(want int, what string, do func()) {
		t.Helper()
		w.on(w.serverNode, do)
		if len(w.started) != want {
			t.Fatalf("%s: %d requests are in progress, want %d", what, len(w.started), want)
		}
	}
	c.sendRequests("P")
	f(1, "the first holds", func() { w.started[0].PauseConnection() })
	c.sendRequests("PP")
	f(1, "others come", func() {})
	f(2, "the first lets go, and the second holds at once", func() {
		w.pausesConnection = true
		w.started[0].ResumeConnection()
		w.pausesConnection = false
	})
	f(2, "the first holds once more, and lets go", func() {
		w.started[0].PauseConnection()
		w.started[0].PauseConnection()
		w.started[0].ResumeConnection()
	})
	f(3, "the second lets go", func() { w.started[1].ResumeConnection() })
}

func TestConnectionsDoNotWaitForEachOther(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	a, b := w.dial(), w.dial()
	a.sendRequests("FM")
	b.sendRequests("F")
	if got := w.keys(); got != "FF" {
		t.Fatalf("%q in progress, want one fetch of each", got)
	}
	w.on(w.serverNode, func() { w.respond(w.started[1]) })
	if len(a.got) != 0 || len(b.got) != 1 {
		t.Fatalf("responses: %v and %v", a.got, b.got)
	}
}

func TestResponsesOfOneStepLeaveTogetherAndInOrder(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	c := w.dial()
	c.sendRequests("PPP")
	w.on(w.serverNode, func() {
		for _, i := range []int{1, 2, 0} {
			w.respond(w.started[i])
		}
	})
	if !slices.Equal(c.got, []int32{1, 2, 3}) {
		t.Fatalf("responses arrived in the order %v", c.got)
	}
}

func TestRequestsFromBeforeServeWaitForIt(t *testing.T) {
	w := newHarness(t)
	s := w.serve(-1, false)
	c := w.dial()
	c.sendRequests("VM")
	if len(w.started) != 0 {
		t.Fatal("a request started before Serve")
	}
	w.on(w.serverNode, s.Serve)
	if got := w.keys(); got != "V" {
		t.Fatalf("%q in progress after Serve, want the first request only", got)
	}
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	w.on(w.serverNode, func() { w.respond(w.started[1]) })
	if !slices.Equal(c.got, []int32{1, 2}) {
		t.Fatalf("responses arrived in the order %v", c.got)
	}
}

func TestARequestWithoutResponseSendsNothingAndHoldsNothingBack(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	c := w.dial()
	c.sendRequests("PPM")
	w.on(w.serverNode, func() { w.started[0].SkipResponse() })
	if len(c.frames) != 0 {
		t.Fatal("something was sent for a request without a response")
	}
	w.on(w.serverNode, func() { w.respond(w.started[1]) })
	w.on(w.serverNode, func() { w.respond(w.started[2]) })
	if !slices.Equal(c.got, []int32{2, 3}) {
		t.Fatalf("responses: got %v, want those of 2 and 3", c.got)
	}
}

// KIP-511: the response gives the supported range in a format that every client can read, so the
// client can retry.
func TestUnknownApiVersionsVersionGetsAVersionZeroResponse(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	c := w.dial()
	frame := requestAt(protocol.NewApiVersionsRequest(), 4, 9)
	binary.BigEndian.PutUint16(frame[6:], 99)
	c.send(frame)
	if len(c.frames) != 1 {
		t.Fatalf("%d responses; closed: %t", len(c.frames), c.closed)
	}
	var r protocol.Reader
	r.Reset(c.frames[0], 1<<20)
	id, m, err := protocol.DecodeResponse(&r, protocol.KeyApiVersions, 0)
	if err != nil || id != 9 {
		t.Fatalf("response to %d: %v", id, err)
	}
	response := m.(*protocol.ApiVersionsResponse)
	api, _ := protocol.APIByKey(protocol.KeyApiVersions)
	want := protocol.ApiVersion{ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max}
	if response.ErrorCode != protocol.ErrUnsupportedVersion || len(response.ApiKeys) != 1 || fmt.Sprint(response.ApiKeys[0]) != fmt.Sprint(want) {
		t.Fatalf("%+v", response)
	}
	c.sendRequests("V")
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	if len(c.got) != 2 {
		t.Fatal("the connection no longer serves requests")
	}
}

func TestReleaseRunsOnceWhenTheResponseHasLeftOrNeverWill(t *testing.T) {
	f := func(name string, end func(w *harness, c *conn)) {
		t.Helper()
		w := newHarness(t)
		w.serve(-1, true)
		c := w.dial()
		c.sendRequests("PP")
		released := 0
		w.on(w.serverNode, func() { w.started[1].Respond(protocol.NewProduceResponse(), func() { released++ }) })
		if released != 0 {
			t.Fatalf("%s: released before it was sent", name)
		}
		end(w, c)
		w.advance(time.Second)
		if released != 1 {
			t.Fatalf("%s: released %d times", name, released)
		}
	}
	f("it is sent", func(w *harness, _ *conn) { w.on(w.serverNode, func() { w.respond(w.started[0]) }) })
	f("the client goes", func(w *harness, c *conn) { w.on(w.clientNode, c.conn.Close) })
	f("the connection breaks", func(w *harness, _ *conn) { w.Network.Reset(w.serverNode, w.clientNode) })
	f("the connection is refused", func(w *harness, _ *conn) {
		w.on(w.serverNode, func() { w.started[0].CloseConnection(protocol.ErrCorruptMessage) })
	})
}

// A long poll is notified once when it should stop waiting: when much data is queued behind it, or
// when the network reports memory pressure.
func TestLongPollIsNotifiedToStopWaiting(t *testing.T) {
	w := newHarness(t)
	w.serve(-1, true)
	c := w.dial()
	c.sendRequests("F")
	urgent := 0
	w.on(w.serverNode, func() { w.started[0].OnPressure(func() { urgent++ }) })
	c.sendRequests("PP")
	if urgent != 0 {
		t.Error("small queued requests triggered the pressure callback")
	}
	hurry := func() { w.on(w.serverNode, w.lastAccepted.OnMemoryPressure) }
	hurry()
	hurry()
	if urgent != 1 {
		t.Errorf("pressure callbacks: got %d, want 1", urgent)
	}
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	hurry() // no effect, because Produce does not long-poll
	if got := w.keys(); got != "FPP" {
		t.Errorf("%q started", got)
	}
}
