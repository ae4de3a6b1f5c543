package console

import "github.com/twmb/franz-go/pkg/kmsg"

// offsetQuery selects an offset of a partition, as in a ListOffsets request.
type offsetQuery struct {
	timestamp int64
	isolation int8
}

var (
	logStart         = offsetQuery{timestamp: -2}
	highWatermark    = offsetQuery{timestamp: -1}
	lastStableOffset = offsetQuery{timestamp: -1, isolation: 1}
)

// offsets holds a number for each partition for which it is known.
type offsets map[partitionID]int64

// get returns -1 for an unknown partition.
func (o offsets) get(id partitionID) int64 {
	if offset, found := o[id]; found {
		return offset
	}
	return -1
}

// listOffsets asks the leaders of the partitions, which must be distinct and ordered by topic.
func (c *console) listOffsets(t *topology, ids []partitionID, q offsetQuery, w *warnings) offsets {
	byLeader := make(map[*broker][]kmsg.ListOffsetsRequestTopic)
	for _, id := range ids {
		leader := t.leader(id)
		topics := byLeader[leader]
		if len(topics) == 0 || topics[len(topics)-1].Topic != id.topic {
			topics = append(topics, kmsg.ListOffsetsRequestTopic{Topic: id.topic})
			byLeader[leader] = topics
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions,
			kmsg.ListOffsetsRequestTopicPartition{Partition: id.index, CurrentLeaderEpoch: -1, Timestamp: q.timestamp})
	}
	found := make(offsets, len(ids))
	gather(c, t, w, func(b *broker) kmsg.Request {
		if byLeader[b] == nil {
			return nil
		}
		request := kmsg.NewPtrListOffsetsRequest()
		request.IsolationLevel, request.Topics = q.isolation, byLeader[b]
		return request
	}, func(_ *broker, response *kmsg.ListOffsetsResponse) {
		for _, x := range response.Topics {
			subject := "offsets of topic " + x.Topic
			for i := range x.Partitions {
				if p := &x.Partitions[i]; w.check(subject, p.ErrorCode) {
					found[partitionID{x.Topic, p.Partition}] = p.Offset
				}
			}
		}
	})
	return found
}

// debuggingReplicaID makes a follower respond to ListOffsets, with its own log end offset.
const debuggingReplicaID = -2

// listLogEnds returns the log end offsets of a topic's replicas, given as partitions by broker.
func (c *console) listLogEnds(t *topology, topic string, partitions map[int32][]int32, w *warnings) map[replicaID]int64 {
	ends := make(map[replicaID]int64)
	gather(c, t, w, func(b *broker) kmsg.Request {
		x := kmsg.ListOffsetsRequestTopic{Topic: topic}
		for _, index := range partitions[b.ID] {
			x.Partitions = append(x.Partitions,
				kmsg.ListOffsetsRequestTopicPartition{Partition: index, CurrentLeaderEpoch: -1, Timestamp: highWatermark.timestamp})
		}
		if x.Partitions == nil {
			return nil
		}
		return &kmsg.ListOffsetsRequest{ReplicaID: debuggingReplicaID, Topics: []kmsg.ListOffsetsRequestTopic{x}}
	}, func(b *broker, response *kmsg.ListOffsetsResponse) {
		for _, x := range response.Topics {
			for i := range x.Partitions {
				if p := &x.Partitions[i]; w.check("offsets of topic "+topic, p.ErrorCode) {
					ends[replicaID{p.Partition, b.ID}] = p.Offset
				}
			}
		}
	})
	return ends
}
