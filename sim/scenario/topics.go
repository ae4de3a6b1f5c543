package scenario

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// changeTimeout is the timeout of requests to the controller.
const changeTimeout = 10 * time.Second

// MakeTopic creates a topic with the default replication factor, and waits until its leaders are
// ready. settings are alternating config names and values.
func (r *Run) MakeTopic(name string, partitions int32, settings ...string) protocol.UUID {
	return r.createTopic(protocoltest.Topic(name, partitions, -1, settings...))
}

// MakeTopicOn creates a topic with an explicit replica assignment, and waits until its leaders are
// ready. Each partition's first replica is its leader.
func (r *Run) MakeTopicOn(name string, replicas [][]int32, settings ...string) protocol.UUID {
	return r.createTopic(protocoltest.AssignedTopic(name, replicas, settings...))
}

func (r *Run) createTopic(topic protocol.CreatableTopic) protocol.UUID {
	response := CallController[*protocol.CreateTopicsResponse](r, protocoltest.CreateTopics(changeTimeout, topic), Latest)
	r.Expect(response)
	r.Settle()
	return response.Topics[0].TopicId
}

// TopicID returns the ID of an existing topic.
func (r *Run) TopicID(name string) protocol.UUID { return r.Image().Topics.At(name).ID }

// GrowTopic raises a topic's partition count to the given total.
func (r *Run) GrowTopic(name string, partitions int32) {
	request := protocoltest.CreatePartitions(name, partitions, changeTimeout)
	r.Expect(CallController[*protocol.CreatePartitionsResponse](r, request, r.Version(request, 0, Latest)))
	r.Settle()
}

// DeleteTopic deletes a topic.
func (r *Run) DeleteTopic(name string) {
	request := &protocol.DeleteTopicsRequest{TopicNames: []string{name}, TimeoutMs: int32(changeTimeout.Milliseconds())}
	r.Expect(CallController[*protocol.DeleteTopicsResponse](r, request, r.Version(request, 0, 5)))
}

// The config resource types, as Kafka numbers them.
const (
	TopicSettings  = 2
	BrokerSettings = 4 // the name is a broker ID, or "" for the cluster default
	GroupSettings  = 32
)

// Set changes one config of a topic, broker or group. The value "" deletes it.
func (r *Run) Set(kind int8, name, setting, value string) {
	request := protocoltest.IncrementalAlterConfigs(kind, name, setting, value)
	r.Expect(CallController[*protocol.IncrementalAlterConfigsResponse](r, request, r.Version(request, 0, Latest)))
}

// BeginReassignment starts to reassign a partition to the replicas.
func (r *Run) BeginReassignment(topic string, index int32, replicas []int32) {
	request := protocoltest.Reassign(topic, index, replicas, changeTimeout)
	r.Expect(CallController[*protocol.AlterPartitionReassignmentsResponse](r, request, r.Version(request, 0, Latest)))
}

// ElectLeader makes an in-sync replica the partition's leader, through a preferred election.
func (r *Run) ElectLeader(topic string, index, broker int32) {
	order := []int32{broker}
	for _, id := range r.Partition(topic, index).Replicas {
		if id != broker {
			order = append(order, id)
		}
	}
	r.BeginReassignment(topic, index, order)
	request := protocoltest.ElectLeader(protocoltest.Preferred, topic, index, changeTimeout)
	r.Expect(CallController[*protocol.ElectLeadersResponse](r, request, Latest), protocol.ErrNone, protocol.ErrElectionNotNeeded)
	r.Settle()
	Same(r, "leader after a preferred election", r.Leader(topic, index), broker)
}
