package api_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
)

// One request adds more partitions to a transaction than fit in a time slice, while other requests
// wait for journal space.
func TestManyPartitionsEnterATransactionWhileOthersWait(t *testing.T) {
	const partitions = 600
	r := newManyPartitionHarness(t, partitions, "journal.max.bytes", "1048576", "journal.checkpoint.bytes", "65536")
	find := &protocol.FindCoordinatorRequest{KeyType: 1, CoordinatorKeys: []string{"checkout"}}
	init := protocoltest.InitProducerID("checkout", time.Minute)
	var producer *protocol.InitProducerIdResponse
	r.waitUntil("a producer ID", func() bool {
		r.request(find, 4)
		producer = r.request(init, 5).(*protocol.InitProducerIdResponse)
		return producer.ErrorCode == protocol.ErrNone
	})
	m := produceToAll(partitions)
	m.TransactionalId = protocol.String("checkout")
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(producer.ProducerId, producer.ProducerEpoch, 0)
	b.Append(1000, nil, []byte("v"))
	value := b.Finish(0)
	for i := range m.TopicData {
		for k := range m.TopicData[i].PartitionData {
			m.TopicData[i].PartitionData[k].Records.Bytes = value
		}
	}
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(time.Minute), 20)
	r.flood(300, time.Minute)
	r.advance(5 * time.Millisecond)
	requested := r.send(m, 12)
	r.waitUntil("the response", func() bool { return requested.done })
	if requested.err != nil {
		t.Fatal(requested.err)
	}
	for _, topic := range requested.response.(*protocol.ProduceResponse).Responses {
		for _, row := range topic.PartitionResponses {
			if row.ErrorCode != protocol.ErrNone {
				t.Fatalf("%s-%d: %v %s", topic.Name, row.Index, row.ErrorCode, row.ErrorMessage.Value)
			}
		}
	}
}

// The coordinator is on the same broker, and waits for journal space because the disk has stalled.
func TestVerificationAtLocalCoordinatorTimesOut(t *testing.T) {
	r := newTxnHarness(t, "journal.max.bytes", "1048576", "journal.checkpoint.bytes", "65536")
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(time.Second), 100_000)
	r.flood(300, time.Minute)
	r.advance(5 * time.Millisecond)
	m, start := r.produceRequest(0), r.machine.Kernel.Now()
	m.TimeoutMs = 30_000
	r.expect("first batch", m, 12, protocol.ErrNotEnoughReplicas)
	if took := r.machine.Kernel.Now().Sub(start); took < 2*time.Second || took > 3*time.Second {
		t.Errorf("the response came after %v, want about 2s", took)
	}
}
