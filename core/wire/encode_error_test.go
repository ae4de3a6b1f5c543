package wire_test

import (
	"slices"
	"strings"
	"testing"

	"barnabas/core/protocol"
)

// A response that cannot be encoded in the request's version closes the connection. Earlier
// responses are delivered, every response is released once, and other clients are unaffected.
func TestAResponseThatDoesNotFitEndsOneConnection(t *testing.T) {
	for _, isLong := range []bool{false, true} {
		w := newHarness(t)
		s := w.serve(-1, true)
		c, other := w.dial(), w.dial()
		released := 0
		c.send(slices.Concat(
			requestAt(protocol.NewProduceRequest(), 3, 1), requestAt(protocol.NewProduceRequest(), 3, 2), requestAt(protocol.NewProduceRequest(), 3, 3),
		))
		w.on(w.serverNode, func() {
			misfit := protocol.NewProduceResponse()
			row := protocol.PartitionProduceResponse{CurrentLeader: protocol.ProduceLeaderIdAndEpoch{LeaderId: 1}} // version 3 has no such field
			misfit.Responses = []protocol.TopicProduceResponse{{PartitionResponses: []protocol.PartitionProduceResponse{row}}}
			w.started[0].Respond(protocol.NewProduceResponse(), func() { released++ })
			if isLong {
				w.started[1].EncodeOffLoop()
			}
			w.started[1].Respond(misfit, func() { released++ })
			w.started[2].Respond(protocol.NewProduceResponse(), func() { released++ })
		})
		if len(c.got) != 1 || c.got[0] != 1 || !c.closed || released != 3 {
			t.Errorf("responses %d arrived, closed: %t, %d released", c.got, c.closed, released)
		}
		if len(w.logs) != 1 || !strings.Contains(w.logs[0], "Produce request (version 3) cannot be encoded") || s.Traffic().Unencodable != 1 {
			t.Errorf("log %q, encode errors %d", w.logs, s.Traffic().Unencodable)
		}
		w.started = nil
		other.sendRequests("M")
		w.on(w.serverNode, func() { w.respond(w.started[0]) })
		if len(other.got) != 1 || s.Unsent() != 0 {
			t.Errorf("another client got %d responses; %d bytes are unsent", len(other.got), s.Unsent())
		}
	}
}
