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
	send("successor", 7, 1, protocol.ErrNotEnoughReplicas)
	send("successor without the retry", 7, 1, protocol.ErrOutOfOrderSequenceNumber)
	send("another producer, whose state has expired", 8, 5, protocol.ErrNone)
	send("retry of the first batch", 7, 0, protocol.ErrNone)
	send("retry of the successor", 7, 1, protocol.ErrNone)
}

// On OUT_OF_ORDER_SEQUENCE_NUMBER, librdkafka bumps its epoch and sends even stored batches again.
func TestGapBehindARetriableErrorIsRetriable(t *testing.T) {
	r := newScriptedHarness(t)
	peer := r.peer()
	const rejected, accepted = -1, 1 // values of acks: the topic has too few replicas for acks=all
	send := func(what string, acks int16, sequence int32, want protocol.Error) {
		t.Helper()
		c := r.sendOver(peer, 9, produce("strict", acks, idempotent(7, 0, sequence), 9))[0]
		r.waitUntil(what, func() bool { return c.response != nil })
		if got := c.response.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].ErrorCode; got != want {
			t.Fatalf("%s: got %v, want %v", what, got, want)
		}
	}
	send("stored batch", accepted, 0, protocol.ErrNone)
	for range 2 {
		send("rejected batch", rejected, 1, protocol.ErrNotEnoughReplicas)
		send("successor", accepted, 2, protocol.ErrNotEnoughReplicas)
		send("second successor", accepted, 3, protocol.ErrNotEnoughReplicas)
	}
	send("successor without the retry", accepted, 2, protocol.ErrOutOfOrderSequenceNumber)
	send("retry", accepted, 1, protocol.ErrNone)
	send("gap that the client has left", accepted, 9, protocol.ErrOutOfOrderSequenceNumber)
	send("retry of the successor", accepted, 2, protocol.ErrNone)
}
