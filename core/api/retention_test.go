package api_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
)

// A fetch that is parked at an offset that retention deletes fails immediately.
func TestParkedFetchOfExpiredRecordsCompletes(t *testing.T) {
	r := newScriptedHarness(t, "log.retention.check.interval.ms", "1000")
	r.publish(topic("brief", 1, []int32{1}, []int32{1}, "retention.ms", "1", "internal.segment.bytes", "1")...)
	r.mustProduce("brief", batch("a"))
	m := fetch("brief", 0, 12)
	m.MinBytes, m.MaxWaitMs = 1<<20, 60_000
	q := r.send(m, 12)
	r.waitUntil("the response", func() bool { return q.done })
	if row := firstFetchResult(q.response); row.ErrorCode != protocol.ErrOffsetOutOfRange || row.LogStartOffset != 1 {
		t.Errorf("%q, start %d", row.ErrorCode, row.LogStartOffset)
	}
}

// Retention checks every partition in every round, however many there are.
func TestRetentionLeavesNoPartitionOut(t *testing.T) {
	const partitions = 150
	r := newScriptedHarness(t, "log.retention.check.interval.ms", "1000")
	records := topic("wide", 1, []int32{1}, []int32{1}, "retention.ms", "1", "internal.segment.bytes", "1")
	for i := range int32(partitions - 1) {
		p := *records[1].Message.(*protocol.PartitionRecord)
		p.PartitionId = i + 1
		records = append(records, protocol.Record{Message: &p})
	}
	r.publish(records...)
	m := produce("wide", -1, batch("a"), 12)
	send := &protocol.ListOffsetsRequest{Topics: []protocol.ListOffsetsTopic{{Name: "wide"}}}
	for i := range int32(partitions) {
		row := m.TopicData[0].PartitionData[0]
		row.Index = i
		if i > 0 {
			m.TopicData[0].PartitionData = append(m.TopicData[0].PartitionData, row)
		}
		at := protocol.NewListOffsetsPartition()
		at.PartitionIndex, at.Timestamp = i, -2
		send.Topics[0].Partitions = append(send.Topics[0].Partitions, at)
	}
	r.request(m, 12)
	r.advance(1100 * time.Millisecond)
	for _, row := range r.request(send, 7).(*protocol.ListOffsetsResponse).Topics[0].Partitions {
		if row.ErrorCode != protocol.ErrNone || row.Offset != 1 {
			t.Errorf("partition %d: %q, earliest is %d", row.PartitionIndex, row.ErrorCode, row.Offset)
		}
	}
}
