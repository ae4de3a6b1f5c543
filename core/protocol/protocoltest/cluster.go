package protocoltest

import (
	"time"

	"barnabas/core/protocol"
)

// IncrementalAlterConfigs sets configs of a resource. An empty value deletes the config.
func IncrementalAlterConfigs(resourceType int8, name string, configs ...string) *protocol.IncrementalAlterConfigsRequest {
	const opDelete = 1
	resource := protocol.IncrementalAlterConfigsResource{ResourceType: resourceType, ResourceName: name}
	for i := 0; i < len(configs); i += 2 {
		change := protocol.IncrementalAlterableConfig{Name: configs[i], Value: nullIfEmpty(configs[i+1])}
		if !change.Value.Valid {
			change.ConfigOperation = opDelete
		}
		resource.Configs = append(resource.Configs, change)
	}
	return &protocol.IncrementalAlterConfigsRequest{Resources: []protocol.IncrementalAlterConfigsResource{resource}}
}

// AlterConfigs replaces all configs of a resource. An empty value is sent as null.
func AlterConfigs(resourceType int8, name string, configs ...string) *protocol.AlterConfigsRequest {
	resource := protocol.AlterConfigsResource{ResourceType: resourceType, ResourceName: name}
	for i := 0; i < len(configs); i += 2 {
		resource.Configs = append(resource.Configs, protocol.AlterableConfig{Name: configs[i], Value: nullIfEmpty(configs[i+1])})
	}
	return &protocol.AlterConfigsRequest{Resources: []protocol.AlterConfigsResource{resource}}
}

// DescribeConfigs asks for the named configs of a resource, or for all if there are no keys.
func DescribeConfigs(resourceType int8, name string, keys ...string) *protocol.DescribeConfigsRequest {
	return &protocol.DescribeConfigsRequest{Resources: []protocol.DescribeConfigsResource{
		{ResourceType: resourceType, ResourceName: name, ConfigurationKeys: keys},
	}}
}

// Reassign reassigns a partition to the replicas. Nil replicas cancel its reassignment.
func Reassign(topic string, partition int32, replicas []int32, timeout time.Duration) *protocol.AlterPartitionReassignmentsRequest {
	m := protocol.NewAlterPartitionReassignmentsRequest()
	row := protocol.ReassignablePartition{PartitionIndex: partition, Replicas: replicas}
	m.Topics = []protocol.ReassignableTopic{{Name: topic, Partitions: []protocol.ReassignablePartition{row}}}
	m.TimeoutMs = millis(timeout)
	return m
}

// The election types of ElectLeaders.
const (
	Preferred int8 = iota
	Unclean
)

// ElectLeader requests an election for one partition.
func ElectLeader(electionType int8, topic string, partition int32, timeout time.Duration) *protocol.ElectLeadersRequest {
	return &protocol.ElectLeadersRequest{
		ElectionType: electionType, TimeoutMs: millis(timeout),
		TopicPartitions: []protocol.ElectLeadersTopicPartitions{{Topic: topic, Partitions: []int32{partition}}},
	}
}

// ElectAllLeaders requests an election for every partition.
func ElectAllLeaders(electionType int8) *protocol.ElectLeadersRequest {
	return &protocol.ElectLeadersRequest{ElectionType: electionType, TimeoutMs: millis(time.Minute)}
}

// DescribeQuorum asks for the quorum of the metadata log.
func DescribeQuorum() *protocol.DescribeQuorumRequest {
	return &protocol.DescribeQuorumRequest{Topics: []protocol.DescribeQuorumRequestTopicData{
		{TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}}},
	}}
}
