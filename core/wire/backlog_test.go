package wire_test

import (
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/sim/simnet"
)

// largeFetchResponse returns a Fetch response with the given number of record bytes.
func largeFetchResponse(bytes int) *protocol.FetchResponse {
	return &protocol.FetchResponse{Responses: []protocol.FetchableTopicResponse{{
		Partitions: []protocol.FetchPartitionData{{Records: protocol.Records{Bytes: make([]byte, bytes)}}},
	}}}
}

// stalledClient returns a connection whose client has stopped reading with more than the given
// number of response bytes pending.
func (w *harness) stalledClient(bytes int) *conn {
	w.t.Helper()
	c := w.dialHolding(1)
	c.holdsFrames = true
	for range 1 + (bytes+largest-1)/largest { // the client receives the first response and one window of the second
		c.sendRequests("F")
		r := w.started[len(w.started)-1]
		w.started = w.started[:len(w.started)-1]
		w.on(w.serverNode, func() { r.Respond(largeFetchResponse(largest), nil) })
		w.advance(100 * time.Millisecond)
	}
	return c
}

const largest = 600 << 10

// resume makes the client read again.
func (c *conn) resume() {
	c.w.on(c.w.clientNode, func() {
		c.holdsFrames = false
		for _, f := range c.held {
			f.Release()
		}
		c.held = nil
	})
}

// Once unread responses have used up the reserve too, only requests with small responses start.
func TestUnreadResponsesAreBoundedTogether(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 800 << 10
	s := w.serve(-1, true)
	slow := w.stalledClient(1 << 20)
	if n := s.Unsent(); n < 1<<20 || n > 2<<20 {
		t.Fatalf("unread bytes: got %d, want %d plus at most one response", n, w.maxUnsentBytes)
	}
	good := w.dial()
	good.sendRequests("P")
	if got := w.keys(); got != "P" {
		t.Fatalf("%q in progress: Produce must not wait for the backlog", got)
	}
	w.on(w.serverNode, func() { w.respond(w.started[0]) })
	w.started = nil
	good.sendRequests("F")
	slow.sendRequests("P")
	if got := w.keys(); got != "" {
		t.Fatalf("%q started while the backlog is full", got)
	}
	slow.resume()
	w.advance(time.Second)
	if got := w.keys(); got != "FP" && got != "PF" || s.Unsent() != 0 {
		t.Fatalf("%q in progress when all was read, and %d bytes are unread", got, s.Unsent())
	}
	if s.Traffic().BacklogFull != 1 || s.Traffic().Unread != 0 {
		t.Fatalf("%+v", s.Traffic())
	}
}

// Connections that read nothing for a while are closed to unblock the others. As few as necessary
// are closed, and each is logged.
func TestTheSlowestReaderIsClosed(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 800 << 10
	s := w.serve(-1, true)
	slow := []*conn{w.stalledClient(largest), w.stalledClient(largest)}
	good := w.dial()
	good.sendRequests("F")
	w.advance(4 * time.Second)
	if len(w.started) != 0 || s.Connections() != 3 {
		t.Fatalf("before the timeout: %d requests started, %d connections", len(w.started), s.Connections())
	}
	w.advance(2 * time.Second)
	if s.Traffic().Unread != 1 {
		t.Fatalf("%d closed", s.Traffic().Unread)
	}
	if len(w.logs) != 2 || !strings.Contains(w.logs[0], "slow connections: 2") ||
		!strings.Contains(w.logs[1], "has not read") || !strings.Contains(w.logs[1], "queued.max.response.bytes=819200") {
		t.Fatalf("%q", w.logs)
	}
	w.on(w.clientNode, func() { slow[0].conn.Close() }) // a real network stack drops it after a few seconds
	w.advance(time.Second)
	if w.keys() != "F" || slow[1].closed {
		t.Fatalf("%q in progress after the backlog drained; the other connection closed: %t", w.keys(), slow[1].closed)
	}
}

// A client that slowly reads one long response is making progress, even though no response has
// completed.
func TestSlowReaderIsNotStalled(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 1 << 19
	s := w.serve(-1, true)
	c := w.dial()
	c.sendRequests("F")
	w.Network.SetFaults(simnet.Faults{DelayMin: 2 * time.Second})
	w.on(w.serverNode, func() { w.started[0].Respond(largeFetchResponse(1_000_000), nil) })
	w.advance(5500 * time.Millisecond)
	if s.Unsent() == 0 || len(c.got) != 0 {
		t.Fatal("the response was sent before the stall timeout could apply")
	}
	w.advance(10 * time.Second)
	if len(c.got) != 1 || s.Traffic().Unread != 0 {
		t.Errorf("%d responses arrived, %d connections were closed: %q", len(c.got), s.Traffic().Unread, w.logs)
	}
}

// fetch sends a Fetch and returns it once the server has started it.
func (c *conn) fetch() *wire.Request {
	c.w.t.Helper()
	c.w.started = nil
	c.sendRequests("F")
	if len(c.w.started) != 1 {
		c.w.t.Fatal("the fetch did not start")
	}
	return c.w.started[0]
}

func TestFullBacklogAdmitsSmallAndPromptFetches(t *testing.T) {
	const smallFetchBytes = 64 << 10
	w := newHarness(t)
	w.maxUnsentBytes = 2 * largest
	w.serve(-1, true)
	prompt := w.dial()
	first := prompt.fetch()
	w.on(w.serverNode, func() { first.Respond(largeFetchResponse(largest), nil) })
	w.advance(100 * time.Millisecond)
	slow := w.stalledClient(largest)
	w.advance(time.Second)
	slow.resume()
	w.advance(100 * time.Millisecond)
	w.stalledClient(2 * largest)
	for name, c := range map[string]*conn{"prompt": prompt, "slow": slow, "new": w.dial()} {
		r := c.fetch()
		if got := r.FetchAllowance(); got != smallFetchBytes || !r.HasRoom(got) {
			t.Errorf("%s client: got an allowance of %d, room: %t; want %d, true", name, got, r.HasRoom(got), smallFetchBytes)
		}
		if got, want := r.HasRoom(smallFetchBytes+1), c != slow; got != want {
			t.Errorf("%s client: room for a large batch: got %t, want %t", name, got, want)
		}
	}
}

func TestFetchesLeavePartOfTheReserve(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 900 << 10
	w.serve(-1, true)
	w.stalledClient(2 * largest) // within the last eighth of the reserve
	if r := w.dial().fetch(); !r.HasRoom(100) || r.HasRoom(50_000) {
		t.Errorf("room for 100 and 50,000 bytes: got %t and %t, want true and false", r.HasRoom(100), r.HasRoom(50_000))
	}
}

func TestRequestBehindAnUnsentResponseWaitsOnlyForThatResponse(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 2 * largest
	w.serve(-1, true)
	w.stalledClient(2 * largest)
	w.respondsImmediately = true
	c := w.dial()
	c.sendRequests("MMF")
	w.advance(100 * time.Millisecond)
	if len(c.got) != 3 {
		t.Errorf("responses: got %d, want 3", len(c.got))
	}
}

// A long poll that is ready to respond waits until the backlog has room.
func TestAwaitedResponseWaitsForMemory(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 1 << 20
	w.serve(-1, true)
	polls := w.dial()
	polls.sendRequests("F")
	poll, again := w.started[0], 0
	room := func() { again++ }
	if poll.AwaitRoom(math.MaxInt, room) {
		t.Fatal("the backlog is full at the start")
	}
	slow := w.stalledClient(1 << 20)
	if !poll.AwaitRoom(math.MaxInt, room) || again != 0 {
		t.Fatalf("the backlog is not full, or %d callbacks ran", again)
	}
	slow.resume()
	w.advance(time.Second)
	if again != 1 || poll.AwaitRoom(math.MaxInt, room) {
		t.Fatalf("%d callbacks after the backlog drained", again)
	}
}

// A connection closes in the step that encoded its response. The memory that this frees resumes
// another request, whose response must still be sent.
func TestResponseResumedByAClosedConnectionIsSent(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 1 << 19
	s := w.serve(-1, true)
	w.dial().sendRequests("F")
	w.dial().sendRequests("F")
	closing, waiting := w.started[0], w.started[1]
	w.on(w.serverNode, func() {
		connection := closing.Connection()
		closing.Respond(largeFetchResponse(largest), nil)
		if !waiting.AwaitRoom(math.MaxInt, func() { w.respond(waiting) }) {
			t.Error("the backlog is not full")
		}
		connection.OnClose(nil)
	})
	w.advance(time.Second)
	if got := s.Traffic().BytesOut; got == 0 || s.Unsent() != 0 {
		t.Fatalf("sent %d bytes, and %d are unsent; want the second response sent", got, s.Unsent())
	}
}

// Slow consumers must not stop replication.
func TestFollowerFetchesPassAFullBacklog(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 800 << 10
	w.serve(-1, true)
	w.stalledClient(1 << 20)
	m := protocol.NewFetchRequest()
	m.ReplicaState.ReplicaId = 2
	w.dial().send(request(m, 1))
	w.dial().sendRequests("F")
	if w.keys() != "F" || w.started[0].AwaitRoom(math.MaxInt, func() {}) {
		t.Fatalf("%q started; want only the follower's fetch, and that it need not wait", w.keys())
	}
}

func TestReplicaIDWithoutClusterActionWaitsForTheBacklog(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 800 << 10
	w.mayReplicate = func(r *wire.Request) bool { return r.Client().Principal.Name != "ANONYMOUS" }
	w.serve(-1, true)
	w.stalledClient(1 << 20)
	m := protocol.NewFetchRequest()
	m.ReplicaState.ReplicaId = 2
	w.dial().send(request(m, 1))
	if w.keys() != "" {
		t.Fatalf("started requests: got %q, want none", w.keys())
	}
}

// A resumed fetch may have to load its records first, so it does not use its room at once.
func TestFreedRoomResumesOnlyTheFetchesThatFit(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 1 << 20
	w.serve(-1, true)
	slow, resumed := w.stalledClient(2*largest), ""
	for i := range 10 {
		w.dial().fetch().AwaitRoom(largest, func() { resumed += strconv.Itoa(i) })
	}
	slow.resume()
	w.advance(100 * time.Millisecond)
	if resumed != "90" {
		t.Errorf("resumed fetches: got %s, want the newest and the oldest", resumed)
	}
	w.advance(2 * time.Second)
	if resumed != "9081726354" {
		t.Errorf("resumed fetches after none has responded: got %s, want each once", resumed)
	}
}

func TestNewFetchDoesNotOvertakeAWaitingOne(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 32 << 10
	w.serve(-1, true)
	waiting, slow, overtaken := w.dial().fetch(), w.stalledClient(largest), -1
	w.started = nil
	w.on(w.serverNode, func() { waiting.AwaitRoom(60<<10, func() { overtaken = len(w.started) }) })
	w.dial().sendRequests("F")
	slow.resume()
	w.advance(time.Second)
	if overtaken != 0 || w.keys() != "F" {
		t.Fatalf("%d of the requests %q started before the waiting fetch was resumed", overtaken, w.keys())
	}
}

func TestOneLargeResponseDoesNotBlockMetadata(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 32 << 10
	w.serve(-1, true)
	w.stalledClient(largest)
	w.dial().sendRequests("F")
	w.dial().sendRequests("M")
	if got := w.keys(); got != "M" {
		t.Errorf("started requests: got %q, want M", got)
	}
}

func TestWaitingMetadataResumesBesideOneLargeResponse(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 32 << 10
	w.serve(-1, true)
	follower := w.stalledClient(0)
	w.stalledClient(largest)
	m := protocol.NewFetchRequest()
	m.ReplicaState.ReplicaId = 2
	follower.send(request(m, 2))
	w.on(w.serverNode, func() { w.started[0].Respond(largeFetchResponse(largest), nil) })
	w.started = nil
	w.dial().sendRequests("F")
	w.dial().sendRequests("M")
	if got := w.keys(); got != "" {
		t.Fatalf("started requests beside two large responses: got %q, want none", got)
	}
	follower.resume()
	w.advance(100 * time.Millisecond)
	if got := w.keys(); got != "M" {
		t.Errorf("started requests: got %q, want M", got)
	}
}

func TestResponseHoldsItsRoomBeforeItIsEncoded(t *testing.T) {
	for _, closes := range []bool{false, true} {
		w := newHarness(t)
		w.maxUnsentBytes = largest / 2
		w.serve(-1, true)
		c := w.dial()
		first, second, isResumed := c.fetch(), w.dial().fetch(), false
		w.on(w.serverNode, func() {
			if !first.TakeRoom(largest) || !second.AwaitRoom(largest, func() { isResumed = true }) {
				t.Error("want room for the first response only")
			}
		})
		if closes {
			w.on(w.clientNode, func() { c.conn.Close() })
		} else {
			w.on(w.serverNode, func() { first.Respond(largeFetchResponse(largest), nil) })
		}
		w.advance(time.Second)
		if !isResumed {
			t.Errorf("the second fetch still waits (the first connection has closed: %t)", closes)
		}
	}
}

func TestLargeResponseBesideAnAdmittedOneDelaysOnlyFetches(t *testing.T) {
	w := newHarness(t)
	w.maxUnsentBytes = 300 << 10
	w.serve(-1, true)
	consumer := w.stalledClient(0).fetch()
	m := protocol.NewFetchRequest()
	m.ReplicaState.ReplicaId = 2
	w.dial().send(request(m, 1))
	follower := w.started[1]
	w.on(w.serverNode, func() {
		if !consumer.TakeRoom(1_000_000) || !follower.TakeRoom(largest) {
			t.Error("want room for both responses")
		}
		consumer.Respond(largeFetchResponse(1_000_000), nil)
	})
	w.on(w.serverNode, func() { follower.Respond(largeFetchResponse(largest), nil) })
	w.advance(100 * time.Millisecond)
	w.started = nil
	w.dial().sendRequests("F")
	w.dial().sendRequests("M")
	if got := w.keys(); got != "M" {
		t.Errorf("started requests: got %q, want only Metadata", got)
	}
}
