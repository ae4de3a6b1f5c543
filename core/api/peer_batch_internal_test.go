package api

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	_ "barnabas/fuzz/seeded"
)

// fakePeers is a peerQueue whose requests the test completes. It is also the codec and the connections.
type fakePeers struct {
	*peerQueue
	connections int
	isClosed    bool
	batches     [][]*peerCall
	pending     []*task.Pending[*wire.Reply]
	stalled     int32 // the partition whose calls stay unfinished
}

func newFakePeers() *fakePeers {
	f := &fakePeers{stalled: -1}
	f.peerQueue = newPeerQueue(&peerBatcher{timeout: time.Second, elements: 10}, task.NewLoop(0, nil), func() peerConnection {
		f.connections++
		return f
	})
	f.isLeaderOf = func(awaitedPartition) bool { return true }
	return f
}

func (f *fakePeers) Close() { f.isClosed = true }

func (f *fakePeers) Send(protocol.Message, int16, time.Duration) *task.Pending[*wire.Reply] {
	f.pending = append(f.pending, task.NewPending[*wire.Reply](f.loop))
	return f.pending[len(f.pending)-1]
}

func (f *fakePeers) encode(calls []*peerCall) (protocol.Message, int16) {
	f.batches = append(f.batches, calls)
	return nil, 0
}

func (f *fakePeers) decode(calls []*peerCall, _ protocol.Message) []callResult {
	return mapSlice(calls, func(c **peerCall) callResult { return callResult{*c, (*c).awaits.index == f.stalled} })
}

func (f *fakePeers) advance(d time.Duration) { f.loop.Step(f.loop.Now().Add(d), nil, nil) }

func (f *fakePeers) respond(i int, err error) {
	f.pending[i].Complete(&wire.Reply{}, err)
	f.pending, f.batches = slices.Delete(f.pending, i, i+1), slices.Delete(f.batches, i, i+1)
	f.advance(0)
}

func (f *fakePeers) call(group string, partition int32) *peerCall {
	c := &peerCall{class: callClass{f, group}, awaits: awaitedPartition{index: partition}, elements: 1, done: func(any) {}}
	f.add(c)
	return c
}

func TestWaitingPeerCallsShareARequest(t *testing.T) {
	f := newFakePeers()
	for range maxPromptRequests + 5 {
		f.call("", 0)
		f.advance(0)
	}
	f.call("", 0).isObsolete = func() bool { return true }
	f.respond(0, nil)
	if got := len(f.batches[len(f.batches)-1]); got != 5 || f.connections != maxPromptRequests {
		t.Errorf("got a batch of %d and %d connections, want 5 and %d", got, f.connections, maxPromptRequests)
	}
	for range 20 * maxPeerConnections {
		f.call("", 0)
	}
	f.advance(0)
	if f.connections != maxPeerConnections {
		t.Errorf("connections for full requests: got %d, want %d", f.connections, maxPeerConnections)
	}
}

// Markers rely on this: a call completes once, with its own result, and no copy is sent later.
func TestPeerCallsCompleteOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f, open := newFakePeers(), map[*peerCall]bool{}
		partitions := rapid.Int32Range(0, 20)
		t.Repeat(map[string]func(*rapid.T){
			"call": func(t *rapid.T) {
				for _, partition := range rapid.SliceOf(partitions).Draw(t, "partitions") {
					c := f.call(rapid.StringMatching("[a-c]").Draw(t, "group"), partition)
					open[c] = true
					c.done = func(result any) {
						if !open[c] || result != nil && result != c {
							t.Fatal("a call has completed twice, or with another call's result")
						}
						delete(open, c)
					}
				}
				f.advance(0)
			},
			"wait": func(t *rapid.T) { f.advance(time.Duration(rapid.IntRange(1, 8).Draw(t, "time")) * overdueTime / 2) },
			"respond": func(t *rapid.T) {
				if n := len(f.pending); n > 0 {
					f.stalled = partitions.Draw(t, "stalled")
					f.respond(rapid.IntRange(0, n-1).Draw(t, "request"), rapid.SampledFrom([]error{nil, nil, wire.ErrPeerTimeout}).Draw(t, "error"))
				}
			},
			"": func(t *rapid.T) {
				seen := map[*peerCall]bool{}
				for _, batch := range f.batches {
					for _, c := range batch {
						if seen[c] || !open[c] || c.class != batch[0].class || len(batch) > f.batcher.elements {
							t.Fatal("a call is in flight twice, after its completion, or in the wrong request")
						}
						seen[c] = true
					}
				}
			},
		})
		for len(f.pending) > 0 {
			f.respond(0, nil)
		}
		if len(open)+len(f.lanes)+len(f.overdue) > 0 {
			t.Fatalf("left without a request: %d calls, %d lanes and %d overdue partitions", len(open), len(f.lanes), len(f.overdue))
		}
	})
}

// Rule T12.
func TestGrownTimeoutDoesNotOutlastTheLeader(t *testing.T) {
	f := newFakePeers()
	f.call("", 0)
	f.advance(0)
	f.advance(time.Second)
	f.respond(0, wire.ErrPeerTimeout)
	f.call("", 0)
	f.advance(0)
	f.advance(time.Second)
	if got := f.timeout.Duration(); got != 2*time.Second || f.isClosed {
		t.Fatalf("got a timeout of %v, closed %t; want 2s and an open connection", got, f.isClosed)
	}
	f.isLeaderOf = func(awaitedPartition) bool { return false }
	f.advance(overdueTime)
	if !f.isClosed {
		t.Error("the request still waits for the former leader")
	}
	f.respond(0, wire.ErrUnsent)
	if got := f.timeout.Duration(); got != time.Second {
		t.Errorf("timeout for an unreachable broker: got %v, want 1s", got)
	}
}
