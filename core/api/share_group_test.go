package api_test

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// A share consumer is assigned the partitions of its topics. Admin tools can describe the group's
// offsets, and reset them once it has no members.
func TestAShareGroupIsJoinedReadAndReset(t *testing.T) {
	r := newGroupHarness(t)
	for i := range 3 {
		r.request(produce("orders", -1, batch(fmt.Sprint(i)), 9), 9)
	}
	r.mustAlter(32, "workers", configOp(opSet, "share.auto.offset.reset", "earliest"))
	beat := protocoltest.ShareGroupHeartbeat("workers", "one", 0, "orders")
	partitions := 0
	heartbeat := func() bool {
		response := r.request(beat, 1).(*protocol.ShareGroupHeartbeatResponse)
		if response.ErrorCode != protocol.ErrNone {
			t.Fatal(response.ErrorMessage.Value)
		}
		if response.Assignment != nil {
			partitions = 0
			for _, topic := range response.Assignment.TopicPartitions {
				partitions += len(topic.Partitions)
			}
		}
		beat.MemberEpoch = response.MemberEpoch
		return partitions == r.broker.Image().Topics.At("orders").Partitions.Len()
	}
	r.waitUntil("all partitions", heartbeat)
	described := r.request(&protocol.ShareGroupDescribeRequest{GroupIds: []string{"workers"}}, 1).(*protocol.ShareGroupDescribeResponse).Groups[0]
	if described.GroupState != "Stable" || len(described.Members) != 1 || len(described.Members[0].Assignment.TopicPartitions) != 1 {
		t.Errorf("the group is described as %+v", described)
	}
	reset := protocoltest.AlterShareGroupOffset("workers", "orders", 0, 1)
	if got := r.request(reset, 0).(*protocol.AlterShareGroupOffsetsResponse).ErrorCode; got != protocol.ErrNonEmptyGroup {
		t.Errorf("a reset while there are members: %s", got)
	}
	beat.MemberEpoch = -1
	r.request(beat, 1)
	if got := r.request(reset, 0).(*protocol.AlterShareGroupOffsetsResponse); codeIn(got) != protocol.ErrNone || got.Responses[0].Partitions[0].ErrorCode != protocol.ErrNone {
		t.Errorf("a reset: %+v", got)
	}
	where := &protocol.DescribeShareGroupOffsetsRequest{Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{{GroupId: "workers"}}}
	if p := r.request(where, 1).(*protocol.DescribeShareGroupOffsetsResponse).Groups[0].Topics[0].Partitions[0]; p.StartOffset != 1 || p.Lag != 2 {
		t.Errorf("after it, the group is at %+v", p)
	}
	forget := &protocol.DeleteShareGroupOffsetsRequest{GroupId: "workers", Topics: []protocol.DeleteShareGroupOffsetsRequestTopic{{TopicName: "orders"}, {TopicName: "none"}}}
	if got := r.request(forget, 0).(*protocol.DeleteShareGroupOffsetsResponse).Responses; got[0].ErrorCode != protocol.ErrNone || got[1].ErrorCode != protocol.ErrUnknownTopicOrPartition {
		t.Errorf("deleting offsets: %+v", got)
	}
	if all := r.request(where, 1).(*protocol.DescribeShareGroupOffsetsResponse).Groups[0].Topics; len(all) > 0 {
		t.Errorf("after deleting its offsets, the group has %+v", all)
	}
	remove := &protocol.DeleteGroupsRequest{GroupsNames: []string{"workers"}}
	if got := r.request(remove, 2).(*protocol.DeleteGroupsResponse).Results[0].ErrorCode; got != protocol.ErrNone {
		t.Errorf("deleting the group: %s", got)
	}
	r.advance(time.Second)
	if got := r.request(&protocol.ShareGroupDescribeRequest{GroupIds: []string{"workers"}}, 1).(*protocol.ShareGroupDescribeResponse).Groups[0].ErrorCode; got != protocol.ErrGroupIdNotFound {
		t.Errorf("a group that was deleted: %s", got)
	}
}

// The members of a Kafka Streams application get tasks once the topics that it needs exist.
func TestAStreamsApplicationGetsItsTasks(t *testing.T) {
	r := newGroupHarness(t, "group.streams.initial.rebalance.delay.ms", "0")
	none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	heartbeat := protocol.NewStreamsGroupHeartbeatRequest()
	heartbeat.GroupId, heartbeat.MemberId, heartbeat.RebalanceTimeoutMs, heartbeat.ProcessId = "totals", "one", 1000, protocol.String("p")
	heartbeat.ActiveTasks, heartbeat.StandbyTasks, heartbeat.WarmupTasks = none, none, none
	heartbeat.Topology = &protocol.StreamsGroupHeartbeatTopology{Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{{
		SubtopologyId: "0", SourceTopics: []string{"orders"}, StateChangelogTopics: []protocol.StreamsGroupHeartbeatTopicInfo{{Name: "totals-changelog"}},
	}}}
	tasks := 0
	r.waitUntil("all tasks", func() bool {
		response := r.request(heartbeat, 0).(*protocol.StreamsGroupHeartbeatResponse)
		if response.ErrorCode != protocol.ErrNone {
			t.Fatal(response.ErrorMessage.Value)
		}
		heartbeat.MemberEpoch, heartbeat.Topology, heartbeat.ActiveTasks, heartbeat.StandbyTasks, heartbeat.WarmupTasks = response.MemberEpoch, nil, nil, nil, nil
		for _, row := range response.ActiveTasks {
			tasks += len(row.Partitions)
		}
		return tasks == r.broker.Image().Topics.At("orders").Partitions.Len()
	})
	if created := r.broker.Image().Topics.At("totals-changelog"); created == nil || created.Partitions.Len() != tasks {
		t.Errorf("the changelog is %+v", created)
	}
	described := r.request(&protocol.StreamsGroupDescribeRequest{GroupIds: []string{"totals"}}, 0).(*protocol.StreamsGroupDescribeResponse).Groups[0]
	if described.GroupState != "Stable" || len(described.Members) != 1 || described.Topology == nil {
		t.Errorf("the group is described as %+v", described)
	}
}
