package api_test

import (
	"fmt"
	"testing"

	"barnabas/core/protocol"
)

func describeQuorum(topic string, partitions ...int32) *protocol.DescribeQuorumRequest {
	m := protocol.NewDescribeQuorumRequest()
	row := protocol.DescribeQuorumRequestTopicData{TopicName: topic}
	for _, p := range partitions {
		row.Partitions = append(row.Partitions, protocol.DescribeQuorumRequestPartitionData{PartitionIndex: p})
	}
	m.Topics = []protocol.DescribeQuorumRequestTopicData{row}
	return m
}

func TestDescribeQuorum(t *testing.T) {
	r := newHarness(t)
	r.crash(false)
	r.start()
	r.createTopic("topic", 1)
	for version := int16(0); version <= 2; version++ {
		response := r.request(describeQuorum("__cluster_metadata", 0), version).(*protocol.DescribeQuorumResponse)
		end := int64(r.broker.Image().End)
		now, listeners := int64(-1), "[]"
		if version >= 1 {
			now = response.Topics[0].Partitions[0].CurrentVoters[0].LastFetchTimestamp
			if now < 1_000_000 {
				t.Errorf("version %d: the leader fetched at %d", version, now)
			}
		}
		if version >= 2 {
			listeners = "[{1 [{PLAINTEXT n0 9092}]}]"
		}
		row := response.Topics[0].Partitions[0]
		got := fmt.Sprintf("%v leader %d, epoch %d, %d; %+v %v %v", row.ErrorCode, row.LeaderId, row.LeaderEpoch, row.HighWatermark,
			row.CurrentVoters, row.Observers, response.Nodes)
		want := fmt.Sprintf("%v leader 1, epoch 2, %d; %+v [] %s", protocol.ErrNone, end, []protocol.DescribeQuorumReplicaState{
			{ReplicaId: 1, LogEndOffset: end, LastFetchTimestamp: now, LastCaughtUpTimestamp: now},
		}, listeners)
		if got != want {
			t.Errorf("version %d:\n%s, want\n%s", version, got, want)
		}
	}
}

func TestOnlyTheMetadataHaveAQuorum(t *testing.T) {
	r := newHarness(t)
	r.createTopic("topic", 1)
	for _, m := range []*protocol.DescribeQuorumRequest{describeQuorum("topic", 0), describeQuorum("__cluster_metadata", 1)} {
		response := r.request(m, 2).(*protocol.DescribeQuorumResponse)
		if row := response.Topics[0].Partitions[0]; row.ErrorCode != protocol.ErrUnknownTopicOrPartition || len(response.Nodes) > 0 {
			t.Errorf("%+v: %+v", m.Topics, response)
		}
	}
}
