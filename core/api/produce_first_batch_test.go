package api_test

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// The broker learns of the topic between two pipelined batches of a new producer.
func TestSuccessorDoesNotOvertakeARejectedFirstBatch(t *testing.T) {
	r := newHarness(t)
	peer := r.peer()
	send := func(what string, producer int64, sequence int32, want protocol.Error) {
		t.Helper()
		b := record.NewBuilder(nil, 0, 0)
		b.SetProducer(producer, 0, sequence)
		b.Append(1000, nil, []byte(what))
		c := r.sendOver(peer, 9, produce("orders", -1, b.Finish(0), 9))[0]
		r.waitUntil(what, func() bool { return c.response != nil })
		if got := c.response.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].ErrorCode; got != want {
			t.Fatalf("%s: got %v, want %v", what, got, want)
		}
	}
	send("first batch", 7, 0, protocol.ErrUnknownTopicOrPartition)
	r.createTopic("orders", 1)
	send("successor", 7, 1, protocol.ErrOutOfOrderSequenceNumber)
	send("another producer, whose state has expired", 8, 5, protocol.ErrNone)
	send("retry of the first batch", 7, 0, protocol.ErrNone)
	send("retry of the successor", 7, 1, protocol.ErrNone)
}
