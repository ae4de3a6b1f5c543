package api_test

import (
	"fmt"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

func TestDescribeQuorum(t *testing.T) {
	r := newHarness(t)
	r.crash(false)
	r.start()
	r.createTopic("topic", 1)
	for version := int16(0); version <= 2; version++ {
		response := r.request(protocoltest.DescribeQuorum(), version).(*protocol.DescribeQuorumResponse)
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
	otherTopic, otherPartition := protocoltest.DescribeQuorum(), protocoltest.DescribeQuorum()
	otherTopic.Topics[0].TopicName, otherPartition.Topics[0].Partitions[0].PartitionIndex = "topic", 1
	for _, m := range []*protocol.DescribeQuorumRequest{otherTopic, otherPartition} {
		response := r.request(m, 2).(*protocol.DescribeQuorumResponse)
		if row := response.Topics[0].Partitions[0]; row.ErrorCode != protocol.ErrUnknownTopicOrPartition || len(response.Nodes) > 0 {
			t.Errorf("%+v: %+v", m.Topics, response)
		}
	}
}
