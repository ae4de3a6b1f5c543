package api_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
)

// lastStableOffset returns the last stable offset of the topic's first partition.
func lastStableOffset(r *harness, topic string) int64 {
	m := protocoltest.ListOffsets(topic, 0, -1)
	m.IsolationLevel = 1
	return r.request(m, 5).(*protocol.ListOffsetsResponse).Topics[0].Partitions[0].Offset
}

// An open transaction that no coordinator knows is aborted once it exceeds the maximum transaction
// timeout.
func TestHangingTransactionIsAborted(t *testing.T) {
	r := newHarness(t, "transaction.max.timeout.ms", "600000", "transaction.partition.verification.enable", "false",
		"transaction.state.log.num.partitions", "2")
	r.request(protocoltest.Metadata("orders"), 12)
	r.advance(time.Second)
	send := func(producer int64) {
		b := record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(producer, 0, 0)
		b.Append(1000, nil, []byte("v"))
		m := produce("orders", -1, b.Finish(0), 9)
		m.TransactionalId = protocol.String("shop")
		if row := r.request(m, 9).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]; row.ErrorCode != protocol.ErrNone {
			t.Fatalf("producer %d: %s", producer, errorName(row.ErrorCode))
		}
	}
	send(1_000_000)
	if end := lastStableOffset(r, "orders"); end != 0 {
		t.Fatalf("last stable offset while the transaction is open: got %d, want 0", end)
	}
	r.advance(10 * time.Minute)
	if end := lastStableOffset(r, "orders"); end != 0 {
		t.Fatalf("the transaction was aborted too early: last stable offset %d", end)
	}
	r.advance(4 * time.Minute)
	if end := lastStableOffset(r, "orders"); end != 2 {
		t.Errorf("last stable offset: got %d, want 2", end)
	}
	if output := strings.Join(r.logs, "\n"); !strings.Contains(output, "orders-0: hanging transaction of producer 1000000, open since offset 0,") {
		t.Errorf("log: %s", output)
	}
}

// The coordinator knows the producer but has no transaction in the partition, as after the loss of
// a marker, so no marker will come.
func TestHangingTransactionOfAKnownProducerIsAborted(t *testing.T) {
	r := newGroupHarness(t, "transaction.max.timeout.ms", "60000", "transaction.partition.verification.enable", "false",
		"transaction.state.log.num.partitions", "1")
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(r.initProducer(), 0, 0)
	b.Append(1000, nil, []byte("v"))
	m := produce("orders", -1, b.Finish(0), 9)
	m.TransactionalId = protocol.String("shop")
	if code := codeIn(r.request(m, 9)); code != protocol.ErrNone {
		t.Fatal(code)
	}
	if r.advance(2 * time.Minute); lastStableOffset(r, "orders") != 0 {
		t.Fatal("the transaction was aborted too early")
	}
	if r.advance(2 * time.Minute); lastStableOffset(r, "orders") != 2 {
		t.Error("the transaction still holds the last stable offset")
	}
}

// A replica with a new disk has no open transaction when its broker starts after a recovery. It
// copies one later, and must not wait for the periodic scan once it leads (rule S50).
func TestNewLeaderAbortsATransactionFromBeforeARecovery(t *testing.T) {
	r := newHarness(t, "transaction.partition.verification.enable", "false")
	r.publish(topic("orders", 1, []int32{1}, []int32{1})...)
	r.advance(time.Second)
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(1000, 0, 0)
	b.Append(1000, nil, []byte("v"))
	m := produce("orders", -1, b.Finish(0), 9)
	m.TransactionalId = protocol.String("shop")
	if row := r.request(m, 9).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]; row.ErrorCode != protocol.ErrNone {
		t.Fatal(errorName(row.ErrorCode))
	}
	r.publish(protocol.Record{Message: &protocol.ConfigRecord{
		ResourceType: metadata.ResourceBroker, ResourceName: history.Broker,
		Name: string(history.FirstProducerID), Value: protocol.String("2000"),
	}})
	election := protocol.NewPartitionChangeRecord()
	election.TopicId, election.PartitionId, election.Leader = idOf("orders"), 0, 1
	r.publish(protocol.Record{Message: election})
	r.advance(time.Second)
	if end := lastStableOffset(r, "orders"); end != 2 {
		t.Errorf("last stable offset a second after the election: got %d, want 2", end)
	}
}
