package traffic

import (
	"strings"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/linearizability"
)

// fakeCluster has the topic "t", and passes requests and their responses to a recorder.
type fakeCluster struct {
	*BatchRecorder
	topic Topic
}

func (c *fakeCluster) Topic(int, string, protocol.UUID) (Topic, bool) { return c.topic, true }
func (c *fakeCluster) Records(string) bool                            { return true }
func (c *fakeCluster) IsDurableAck(acks int16) bool                   { return acks == -1 }

func (c *fakeCluster) call(messages ...protocol.Message) {
	call := &Call{ArrivedAt: c.now + 10}
	for _, call.Message = range messages {
		c.now += 10
		c.onCall(call)
	}
}

// encode returns a batch with a record for each letter. An upper-case batch is idempotent.
func encode(base int64, values string) []byte {
	b := record.NewBuilder(nil, 0, -1)
	if values == strings.ToUpper(values) {
		b.SetProducer(1, 0, int32(values[0]))
	}
	for i := range values {
		b.Append(0, nil, []byte{values[i]})
	}
	return b.Finish(record.Offset(base))
}

func (c *fakeCluster) produce(values string, code protocol.Error, base int64) {
	c.call(protocoltest.Produce("t", 0, encode(0, values), 0), &protocol.ProduceResponse{Responses: []protocol.TopicProduceResponse{
		{Name: "t", PartitionResponses: []protocol.PartitionProduceResponse{{ErrorCode: code, BaseOffset: base}}},
	}})
}

// fetch fetches from offset 0, and gets the batches at the offsets.
func (c *fakeCluster) fetch(batches ...any) {
	var records protocol.Records
	for i := 0; i < len(batches); i += 2 {
		records.Bytes = append(records.Bytes, encode(int64(batches[i].(int)), batches[i+1].(string))...)
	}
	c.call(protocoltest.Fetch("t", 0, 0), &protocol.FetchResponse{Responses: []protocol.FetchableTopicResponse{
		{Topic: "t", Partitions: []protocol.FetchPartitionData{{Records: records}}},
	}})
}

func TestHistoryOfBatches(t *testing.T) {
	const ok, unknown, failed = protocol.ErrNone, protocol.ErrRequestTimedOut, protocol.ErrMessageTooLarge
	threeBatches := func(c *fakeCluster) { c.produce("a", ok, 0); c.produce("b", ok, 1); c.produce("c", ok, 2) }
	for _, test := range []struct {
		name, want string // the first anomaly
		play       func(c *fakeCluster)
	}{
		{"equal batches", "", func(c *fakeCluster) {
			c.produce("a", failed, -1)
			c.produce("a", unknown, -1)
			c.produce("a", ok, 1)
			c.produce("a", unknown, -1)
			c.fetch(0, "a", 1, "a", 2, "a")
		}},
		{"retry", "", func(c *fakeCluster) { c.produce("A", unknown, -1); c.produce("A", ok, 0); c.produce("A", ok, 0) }},
		{"retry stored again", "duplicate", func(c *fakeCluster) { c.produce("A", ok, 0); c.produce("A", ok, 1) }},
		{"stored twice", "duplicate", func(c *fakeCluster) { c.produce("a", ok, 0); c.fetch(0, "a", 1, "a") }},
		{"failed send", "G1a", func(c *fakeCluster) { c.produce("a", failed, -1); c.fetch(0, "a") }},
		{"changed record", "unwritten", func(c *fakeCluster) { c.produce("ab", ok, 0); c.fetch(0, "ac") }},
		{"gap", "int-poll-skip", func(c *fakeCluster) { threeBatches(c); c.fetch(0, "a", 2, "c") }},
		{"gap after compaction", "", func(c *fakeCluster) { threeBatches(c); c.topic.IsCompacted = true; c.fetch(0, "a", 2, "c") }},
		{"moved by compaction", "duplicate", func(c *fakeCluster) { threeBatches(c); c.topic.IsCompacted = true; c.fetch(0, "a", 1, "c") }},
		{"reused offset", "inconsistent-offsets", func(c *fakeCluster) { c.produce("a", ok, 0); c.produce("b", ok, 0) }},
		{"recreated topic", "", func(c *fakeCluster) { c.produce("a", ok, 0); c.topic.ID[0]++; c.produce("b", ok, 0) }},
		{"unclean election", "", func(c *fakeCluster) {
			c.produce("a", ok, 0)
			c.call(protocoltest.ElectLeader(protocoltest.Unclean, "t", 0, 0))
			c.produce("b", ok, 0)
		}},
		{"before a legal loss", "inconsistent-offsets", func(c *fakeCluster) { c.produce("a", ok, 0); c.produce("b", ok, 0); c.End() }},
	} {
		c := &fakeCluster{topic: Topic{Name: "t", ID: protocol.UUID{1}}}
		c.BatchRecorder = NewBatchRecorder(c)
		test.play(c)
		report, err := linearizability.CheckAll(c.History(true), linearizability.Windows{})
		if err != nil {
			t.Fatalf("%s: %v", test.name, err)
		}
		got := ""
		if len(report.Findings) > 0 {
			got = report.Findings[0].Anomaly.String()
		}
		if got != test.want || report.Checked.PorcupineBatches == 0 {
			t.Errorf("%s: got anomaly %q in %v, want %q", test.name, got, report.Checked, test.want)
		}
	}
}
