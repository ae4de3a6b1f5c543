package api_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

func TestNoPartitionsAreBeingMoved(t *testing.T) {
	r := newHarness(t)
	r.createTopic("topic", 1)
	some := protocol.NewListPartitionReassignmentsRequest()
	some.Topics = []protocol.ListPartitionReassignmentsTopics{
		{Name: "topic", PartitionIndexes: []int32{0, 9}}, {Name: "absent", PartitionIndexes: []int32{0}},
	}
	for _, m := range []protocol.Message{protocol.NewListPartitionReassignmentsRequest(), some} {
		response := r.request(m, 0).(*protocol.ListPartitionReassignmentsResponse)
		if response.ErrorCode != protocol.ErrNone || len(response.Topics) > 0 {
			t.Errorf("%+v", response)
		}
	}
}

func TestPartitionsStayWhereTheyAre(t *testing.T) {
	r := newHarness(t)
	r.createTopic("topic", 1)
	for _, c := range []struct {
		what      string
		topic     string
		partition int32
		replicas  []int32
		want      protocol.Error
	}{
		{"to where it is", "topic", 0, []int32{1}, protocol.ErrNone},
		{"to a broker that is not there", "topic", 0, []int32{2}, protocol.ErrInvalidReplicaAssignment},
		{"to one broker more", "topic", 0, []int32{1, 2}, protocol.ErrInvalidReplicaAssignment},
		{"to nobody", "topic", 0, []int32{}, protocol.ErrInvalidReplicaAssignment},
		{"back", "topic", 0, nil, protocol.ErrNoReassignmentInProgress},
		{"one that is not there", "topic", 1, []int32{1}, protocol.ErrUnknownTopicOrPartition},
		{"one of no topic", "absent", 0, nil, protocol.ErrUnknownTopicOrPartition},
	} {
		r.checkEveryVersion(c.what, protocol.KeyAlterPartitionReassignments, 0, c.want, func(int16) protocol.Message {
			return protocoltest.Reassign(c.topic, c.partition, c.replicas, time.Minute)
		})
	}
}
