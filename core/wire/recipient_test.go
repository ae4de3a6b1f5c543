package wire_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// serveWith runs a server, and returns the number of connections that it has accepted.
func (w *harness) serveWith(handle func(*wire.Request)) (accepted *int) {
	e, accepted := w.env(w.serverNode), new(int)
	s := wire.NewServer(e, wire.Limits{IdleMax: -1}, nil, handle)
	w.on(w.serverNode, func() {
		e.Network.Listen(address, connOptions(), func(c env.Conn) env.ConnHandler {
			*accepted++
			return s.Accept(0)(c)
		})
		s.Serve()
	})
	return accepted
}

// pipeline sends the requests in their latest versions without waiting, and returns their errors.
func (w *harness) pipeline(p *wire.Peer, requests ...protocol.Message) (errs []error) {
	w.on(w.clientNode, func() {
		for _, m := range requests {
			api, _ := protocol.APIByKey(m.APIKey())
			p.Send(m, api.Max, time.Minute).Then(func(r *wire.Reply, err error) {
				errs = append(errs, err)
				if err == nil {
					r.Release()
				}
			})
		}
	})
	if len(errs) != len(requests) {
		w.t.Fatalf("completed requests: got %d, want %d", len(errs), len(requests))
	}
	return errs
}

func TestWrongNodeHandlesNoRequestAndIsRedialed(t *testing.T) {
	for name, m := range messages() {
		w, self, handled := newHarness(t), int32(3), 0
		accepted := w.serveWith(func(r *wire.Request) {
			if r.CheckRecipient(self) {
				handled++
				w.respond(r)
			}
		})
		p := w.peer()
		p.ExpectNode(0)
		for _, err := range append(w.pipeline(p, m, m, m), w.pipeline(p, m)...) {
			if !errors.Is(err, wire.ErrUnsent) || err.Error() != "the address leads to node 3" || handled > 0 {
				t.Fatalf("%c at the wrong node: got %v and %d handled requests", name, err, handled)
			}
		}
		self = 0
		if err := errors.Join(w.pipeline(p, m, m)...); err != nil || *accepted != 3 {
			t.Fatalf("%c at the right node: got %v on connection %d, want success on 3", name, err, *accepted)
		}
		p.ExpectNode(1) // the open connection must be checked again
		if err := w.pipeline(p, m)[0]; !errors.Is(err, protocol.ErrRebootstrapRequired) {
			t.Fatalf("%c for another node: got %v, want REBOOTSTRAP_REQUIRED", name, err)
		}
	}
}

// The server ignores the recipient, so only its rejections show that it is the wrong one.
func TestPeerThatKeepsFailingIsLoggedAndRedialed(t *testing.T) {
	const rejected = protocol.ErrNotLeaderOrFollower
	for _, test := range []struct {
		partitions        []protocol.Error
		connections, logs int
	}{
		{nil, 1, 0},
		{[]protocol.Error{rejected, protocol.ErrNone, rejected}, 1, 0},
		{[]protocol.Error{rejected, rejected}, 3, 1},
	} {
		w, response := newHarness(t), protocol.NewFetchResponse()
		response.Responses = slices.Grow(response.Responses, 1)[:1]
		for _, code := range test.partitions {
			topic := &response.Responses[0]
			topic.Partitions = append(topic.Partitions, protocol.FetchPartitionData{ErrorCode: code})
		}
		accepted := w.serveWith(func(r *wire.Request) { r.Respond(response, nil) })
		p := w.peer()
		p.ExpectNode(2)
		for range 25 {
			if err := w.pipeline(p, protocol.NewFetchRequest())[0]; err != nil {
				t.Fatal(err)
			}
			w.advance(time.Second)
		}
		if *accepted != test.connections || len(w.logs) != test.logs {
			t.Errorf("%+v: got %d connections and the log %q", test, *accepted, w.logs)
		}
	}
}

// Older releases reject a request for another voter as a whole, and Kafka for its partition.
func TestVoterOfAnotherIDIsRedialed(t *testing.T) {
	const rejected = protocol.ErrInvalidVoterKey
	partition := []protocol.VoteResponseTopicData{{Partitions: []protocol.VoteResponsePartitionData{{ErrorCode: rejected}}}}
	for _, test := range [][2]protocol.Message{
		{protocol.NewVoteRequest(), &protocol.VoteResponse{ErrorCode: rejected}},
		{protocol.NewVoteRequest(), &protocol.VoteResponse{Topics: partition}},
		{protocol.NewBeginQuorumEpochRequest(), &protocol.BeginQuorumEpochResponse{ErrorCode: rejected}},
	} {
		w := newHarness(t)
		accepted := w.serveWith(func(r *wire.Request) { r.Respond(test[1], nil) })
		p := w.peer()
		p.ExpectNode(2)
		for range 15 {
			if err := w.pipeline(p, test[0])[0]; err != nil {
				t.Fatal(err)
			}
			w.advance(time.Second)
		}
		if *accepted != 2 {
			t.Errorf("connections after %+v: got %d, want 2", test[1], *accepted)
		}
	}
}

// The node may have been healthy between the requests.
func TestSeparateFailuresAreNotLogged(t *testing.T) {
	w, response := newHarness(t), protocol.NewFetchResponse()
	response.ErrorCode = protocol.ErrNotLeaderOrFollower
	w.serveWith(func(r *wire.Request) { r.Respond(response, nil) })
	p := w.peer()
	p.ExpectNode(2)
	for range 4 {
		if err := w.pipeline(p, protocol.NewFetchRequest())[0]; err != nil {
			t.Fatal(err)
		}
		w.advance(8 * time.Second)
	}
	if len(w.logs) > 0 {
		t.Errorf("got the log %q, want none", w.logs)
	}
}
