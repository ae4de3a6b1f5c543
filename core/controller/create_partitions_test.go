package controller_test

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// The limit of 10,000 partitions applies per request, so a topic can exceed it with further
// requests.
func TestATopicGrowsBeyondWhatOneRequestAdds(t *testing.T) {
	r := newHarness(t, 1)
	if row := r.create(topic("many", 10_000, 1)); row.ErrorCode != protocol.ErrNone {
		t.Fatal(row.ErrorMessage.Value)
	}
	grow := func(count int32) protocol.Error {
		records, response := r.c.CreatePartitions(protocoltest.CreatePartitions("many", count, 0))
		r.append(records)
		return response.Results[0].ErrorCode
	}
	if code := grow(20_001); code != protocol.ErrPolicyViolation {
		t.Errorf("adding 10,001 partitions: got %q", code)
	}
	if code := grow(20_000); code != protocol.ErrNone {
		t.Errorf("adding 10,000 partitions: got %q", code)
	}
	if n := r.c.Image().Topics.At("many").Partitions.Len(); n != 20_000 {
		t.Errorf("the topic has %d partitions", n)
	}
}
