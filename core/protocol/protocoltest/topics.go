package protocoltest

import (
	"time"

	"barnabas/core/protocol"
)

// Topic describes a topic for CreateTopics. A count of -1 selects the broker's default.
func Topic(name string, partitions int32, replicationFactor int16, configs ...string) protocol.CreatableTopic {
	t := protocol.CreatableTopic{Name: name, NumPartitions: partitions, ReplicationFactor: replicationFactor}
	for i := 0; i < len(configs); i += 2 {
		t.Configs = append(t.Configs, protocol.CreatableTopicConfig{Name: configs[i], Value: protocol.String(configs[i+1])})
	}
	return t
}

// AssignedTopic describes a topic for CreateTopics by the replicas of each partition.
func AssignedTopic(name string, replicas [][]int32, configs ...string) protocol.CreatableTopic {
	t := Topic(name, -1, -1, configs...)
	for i, ids := range replicas {
		t.Assignments = append(t.Assignments, protocol.CreatableReplicaAssignment{PartitionIndex: int32(i), BrokerIds: ids})
	}
	return t
}

// CreateTopics creates the topics.
func CreateTopics(timeout time.Duration, topics ...protocol.CreatableTopic) *protocol.CreateTopicsRequest {
	return &protocol.CreateTopicsRequest{Topics: topics, TimeoutMs: millis(timeout)}
}

// CreateTopic creates one [Topic], with Kafka's default timeout.
func CreateTopic(name string, partitions int32, replicationFactor int16, configs ...string) *protocol.CreateTopicsRequest {
	return CreateTopics(time.Minute, Topic(name, partitions, replicationFactor, configs...))
}

// CreateAssignedTopic creates one [AssignedTopic], with Kafka's default timeout.
func CreateAssignedTopic(name string, replicas [][]int32, configs ...string) *protocol.CreateTopicsRequest {
	return CreateTopics(time.Minute, AssignedTopic(name, replicas, configs...))
}

// CreatePartitions raises a topic's partition count to total, and lets the controller place them.
func CreatePartitions(topic string, total int32, timeout time.Duration) *protocol.CreatePartitionsRequest {
	return &protocol.CreatePartitionsRequest{
		Topics: []protocol.CreatePartitionsTopic{{Name: topic, Count: total}}, TimeoutMs: millis(timeout),
	}
}

// DeleteTopic deletes a topic, in version 6 or later.
func DeleteTopic[T NameOrID](topic T, timeout time.Duration) *protocol.DeleteTopicsRequest {
	name, id := split(topic)
	return &protocol.DeleteTopicsRequest{
		Topics: []protocol.DeleteTopicState{{Name: nullIfEmpty(name), TopicId: id}}, TimeoutMs: millis(timeout),
	}
}

// Metadata asks for the topics, and allows the broker to auto-create them.
func Metadata(topics ...string) *protocol.MetadataRequest {
	m := protocol.NewMetadataRequest()
	for _, name := range topics {
		m.Topics = append(m.Topics, protocol.MetadataRequestTopic{Name: protocol.String(name)})
	}
	return m
}

// MetadataWithoutAutoCreate asks for the topics, in version 4 or later.
func MetadataWithoutAutoCreate(topics ...string) *protocol.MetadataRequest {
	return &protocol.MetadataRequest{Topics: Metadata(topics...).Topics}
}

// DescribeTopicPartitions asks for the first page of the topics' partitions.
func DescribeTopicPartitions(topics ...string) *protocol.DescribeTopicPartitionsRequest {
	m := protocol.NewDescribeTopicPartitionsRequest()
	for _, name := range topics {
		m.Topics = append(m.Topics, protocol.DescribeTopicPartitionsTopicRequest{Name: name})
	}
	return m
}
