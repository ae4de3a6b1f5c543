package protocoltest

import (
	"time"

	"barnabas/core/protocol"
)

// Produce writes encoded batches to a partition, with acks=all. Version 13 needs the topic's ID.
func Produce[T NameOrID](topic T, partition int32, records []byte, timeout time.Duration) *protocol.ProduceRequest {
	data := protocol.TopicProduceData{
		PartitionData: []protocol.PartitionProduceData{{Index: partition, Records: protocol.Records{Bytes: records}}},
	}
	data.Name, data.TopicId = split(topic)
	return &protocol.ProduceRequest{Acks: -1, TimeoutMs: millis(timeout), TopicData: []protocol.TopicProduceData{data}}
}

// FetchPartition describes a consumer's position in a partition, for a Fetch request.
func FetchPartition(partition int32, offset int64, maxBytes int32) protocol.FetchPartition {
	row := protocol.NewFetchPartition()
	row.Partition, row.FetchOffset, row.PartitionMaxBytes = partition, offset, maxBytes
	return row
}

// Fetch reads up to 1 MiB of a partition as a consumer, without a session and without waiting.
// Versions from 13 need the topic's ID.
func Fetch[T NameOrID](topic T, partition int32, offset int64) *protocol.FetchRequest {
	m := protocol.NewFetchRequest()
	m.MaxBytes = 1 << 20
	m.Topics = []protocol.FetchTopic{{Partitions: []protocol.FetchPartition{FetchPartition(partition, offset, m.MaxBytes)}}}
	m.Topics[0].Topic, m.Topics[0].TopicId = split(topic)
	return m
}

// ListOffsets asks, as a consumer, for a partition's offset at a timestamp.
func ListOffsets(topic string, partition int32, timestamp int64) *protocol.ListOffsetsRequest {
	row := protocol.ListOffsetsPartition{PartitionIndex: partition, CurrentLeaderEpoch: -1, Timestamp: timestamp}
	return &protocol.ListOffsetsRequest{
		ReplicaId: -1, Topics: []protocol.ListOffsetsTopic{{Name: topic, Partitions: []protocol.ListOffsetsPartition{row}}},
	}
}

// OffsetForLeaderEpoch asks for the end offset of a leader epoch. currentEpoch may be -1.
func OffsetForLeaderEpoch(topic string, partition, currentEpoch, epoch int32) *protocol.OffsetForLeaderEpochRequest {
	m := protocol.NewOffsetForLeaderEpochRequest()
	row := protocol.OffsetForLeaderPartition{Partition: partition, CurrentLeaderEpoch: currentEpoch, LeaderEpoch: epoch}
	m.Topics = []protocol.OffsetForLeaderTopic{{Topic: topic, Partitions: []protocol.OffsetForLeaderPartition{row}}}
	return m
}

// DeleteRecords deletes a partition's records below an offset.
func DeleteRecords(topic string, partition int32, below int64, timeout time.Duration) *protocol.DeleteRecordsRequest {
	return &protocol.DeleteRecordsRequest{TimeoutMs: millis(timeout), Topics: []protocol.DeleteRecordsTopic{
		{Name: topic, Partitions: []protocol.DeleteRecordsPartition{{PartitionIndex: partition, Offset: below}}},
	}}
}
