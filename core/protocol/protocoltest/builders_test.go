package protocoltest

import (
	"reflect"
	"testing"
	"time"

	"barnabas/core/protocol"
)

// Each request must survive a round trip in the version for which it is built. The encoder silently
// drops some fields that a version lacks, such as a topic's name or ID.
func TestRequestsSurviveEncoding(t *testing.T) {
	id := protocol.UUID{1}
	for version, requests := range map[int16][]protocol.Message{
		0: {OffsetDelete("g", "t", 1), AlterShareGroupOffset("g", "t", 1, 5), DescribeTopicPartitions("t"), DescribeQuorum()},
		1: {
			IncrementalAlterConfigs(2, "t", "set", "1", "deleted", ""), AlterConfigs(2, "t", "a", "1"), DescribeConfigs(2, "t"),
			Reassign("t", 1, nil, time.Second), ElectLeader(Unclean, "t", 1, time.Second), ElectAllLeaders(Preferred),
			ConsumerGroupHeartbeat("g", "m", 1), JoinConsumerGroup("g", "m", time.Second, "t"), ShareGroupHeartbeat("g", "m", 1),
			ShareFetch("g", "m", id, 1, 10, time.Second), DeleteRecords("t", 1, 5, time.Second),
		},
		3: {InitProducerID("", 0), AddPartitionToTxn("x", 7, 1, "t", 1), CreatePartitions("t", 2, time.Second)},
		4: {Metadata("t"), MetadataWithoutAutoCreate(), ListOffsets("t", 1, -1), OffsetForLeaderEpoch("t", 1, -1, 2)},
		6: {DeleteTopic("t", 0), DeleteTopic(id, 0), CreateTopic("t", 1, 3, "a", "1"), CreateAssignedTopic("t", [][]int32{{1}})},
		7: {
			OffsetCommit("g", "t", protocol.OffsetCommitRequestPartition{}), OffsetFetch("g", "t", 1),
			JoinGroup("g", "m", time.Second, time.Minute, "range", []byte{1}),
		},
		12: {Produce("t", 1, []byte{1}, time.Second), Fetch("t", 1, 5)},
		13: {Produce(id, 1, []byte{1}, time.Second), Fetch(id, 1, 5)},
	} {
		for _, want := range requests {
			w, got := protocol.NewWriter(nil), protocol.NewRequest(want.APIKey())
			want.Encode(w, version)
			got.Decode(protocol.NewReader(w.Bytes(), 1<<20), version)
			if w.Err() != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%T v%d: got %+v and error %v, want %+v", want, version, got, w.Err(), want)
			}
		}
	}
}
