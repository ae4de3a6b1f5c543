package protocoltest

import (
	"time"

	"barnabas/core/protocol"
)

// InitProducerID asks for a new producer ID. An empty transactional ID is sent as null, as an
// idempotent producer does.
func InitProducerID(transactionalID string, transactionTimeout time.Duration) *protocol.InitProducerIdRequest {
	m := protocol.NewInitProducerIdRequest()
	m.TransactionalId, m.TransactionTimeoutMs = nullIfEmpty(transactionalID), millis(transactionTimeout)
	return m
}

// AddPartitionToTxn adds a partition to a transaction, in the versions up to 3 that clients send.
func AddPartitionToTxn(
	transactionalID string, producerID int64, epoch int16, topic string, partition int32,
) *protocol.AddPartitionsToTxnRequest {
	return &protocol.AddPartitionsToTxnRequest{
		V3AndBelowTransactionalId: transactionalID, V3AndBelowProducerId: producerID, V3AndBelowProducerEpoch: epoch,
		V3AndBelowTopics: []protocol.AddPartitionsToTxnTopic{{Name: topic, Partitions: []int32{partition}}},
	}
}

// OffsetCommit commits offsets of a topic from outside the group. Version 10 needs the topic's ID.
func OffsetCommit(group, topic string, offsets ...protocol.OffsetCommitRequestPartition) *protocol.OffsetCommitRequest {
	m := protocol.NewOffsetCommitRequest()
	m.GroupId, m.Topics = group, []protocol.OffsetCommitRequestTopic{{Name: topic, Partitions: offsets}}
	return m
}

// OffsetFetch asks for a group's committed offsets of a topic, in the versions up to 7.
func OffsetFetch(group, topic string, partitions ...int32) *protocol.OffsetFetchRequest {
	return &protocol.OffsetFetchRequest{
		GroupId: group, Topics: []protocol.OffsetFetchRequestTopic{{Name: topic, PartitionIndexes: partitions}},
	}
}

// OffsetDelete deletes a group's committed offset of a partition.
func OffsetDelete(group, topic string, partition int32) *protocol.OffsetDeleteRequest {
	return &protocol.OffsetDeleteRequest{GroupId: group, Topics: []protocol.OffsetDeleteRequestTopic{
		{Name: topic, Partitions: []protocol.OffsetDeleteRequestPartition{{PartitionIndex: partition}}},
	}}
}

// JoinGroup joins a classic group as a consumer that supports one assignor.
func JoinGroup(
	group, member string, session, rebalance time.Duration, assignor string, metadata []byte,
) *protocol.JoinGroupRequest {
	return &protocol.JoinGroupRequest{
		GroupId: group, MemberId: member, SessionTimeoutMs: millis(session), RebalanceTimeoutMs: millis(rebalance),
		ProtocolType: "consumer", Protocols: []protocol.JoinGroupRequestProtocol{{Name: assignor, Metadata: metadata}},
	}
}

// ConsumerGroupHeartbeat is a heartbeat that reports no changes.
func ConsumerGroupHeartbeat(group, member string, epoch int32) *protocol.ConsumerGroupHeartbeatRequest {
	return &protocol.ConsumerGroupHeartbeatRequest{GroupId: group, MemberId: member, MemberEpoch: epoch, RebalanceTimeoutMs: -1}
}

// JoinConsumerGroup is the first heartbeat of a member, which owns no partitions yet.
func JoinConsumerGroup(group, member string, rebalance time.Duration, topics ...string) *protocol.ConsumerGroupHeartbeatRequest {
	return &protocol.ConsumerGroupHeartbeatRequest{
		GroupId: group, MemberId: member, RebalanceTimeoutMs: millis(rebalance), SubscribedTopicNames: topics,
		TopicPartitions: []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{},
	}
}

// ShareGroupHeartbeat is a heartbeat of a share consumer. Without topics it keeps the subscription.
func ShareGroupHeartbeat(group, member string, epoch int32, topics ...string) *protocol.ShareGroupHeartbeatRequest {
	return &protocol.ShareGroupHeartbeatRequest{GroupId: group, MemberId: member, MemberEpoch: epoch, SubscribedTopicNames: topics}
}

// ShareFetch opens a share session for a partition, and acquires up to 1 MiB of records.
func ShareFetch(
	group, member string, topic protocol.UUID, partition, maxRecords int32, wait time.Duration,
) *protocol.ShareFetchRequest {
	return &protocol.ShareFetchRequest{
		GroupId: protocol.String(group), MemberId: protocol.String(member),
		MaxWaitMs: millis(wait), MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: maxRecords,
		Topics: []protocol.ShareFetchFetchTopic{
			{TopicId: topic, Partitions: []protocol.ShareFetchFetchPartition{{PartitionIndex: partition}}},
		},
	}
}

// AlterShareGroupOffset sets the start offset of a share partition.
func AlterShareGroupOffset(group, topic string, partition int32, start int64) *protocol.AlterShareGroupOffsetsRequest {
	row := protocol.AlterShareGroupOffsetsRequestPartition{PartitionIndex: partition, StartOffset: start}
	return &protocol.AlterShareGroupOffsetsRequest{GroupId: group, Topics: []protocol.AlterShareGroupOffsetsRequestTopic{
		{TopicName: topic, Partitions: []protocol.AlterShareGroupOffsetsRequestPartition{row}},
	}}
}
