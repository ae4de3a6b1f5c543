package scenario

import "barnabas/core/protocol"

// changeTimeoutMs is the timeout of requests to the controller.
const changeTimeoutMs = 10_000

// MakeTopic creates a topic with the default replication factor, and waits until its leaders are
// ready. settings are alternating config names and values.
func (r *Run) MakeTopic(name string, partitions int32, settings ...string) protocol.UUID {
	topic := protocol.NewCreatableTopic()
	topic.Name, topic.NumPartitions, topic.ReplicationFactor = name, partitions, -1
	return r.createTopic(topic, settings)
}

// MakeTopicOn creates a topic with an explicit replica assignment, and waits until its leaders are
// ready. Each partition's first replica is its leader.
func (r *Run) MakeTopicOn(name string, replicas [][]int32, settings ...string) protocol.UUID {
	topic := protocol.NewCreatableTopic()
	topic.Name, topic.NumPartitions, topic.ReplicationFactor = name, -1, -1
	for i, ids := range replicas {
		topic.Assignments = append(topic.Assignments, protocol.CreatableReplicaAssignment{PartitionIndex: int32(i), BrokerIds: ids})
	}
	return r.createTopic(topic, settings)
}

func (r *Run) createTopic(topic protocol.CreatableTopic, settings []string) protocol.UUID {
	for i := 0; i < len(settings); i += 2 {
		topic.Configs = append(topic.Configs, protocol.CreatableTopicConfig{Name: settings[i], Value: protocol.String(settings[i+1])})
	}
	request := protocol.NewCreateTopicsRequest()
	request.Topics, request.TimeoutMs = []protocol.CreatableTopic{topic}, changeTimeoutMs
	response := Change[*protocol.CreateTopicsResponse](r, request, Latest)
	r.Expect(response)
	r.Settle()
	return response.Topics[0].TopicId
}

// TopicID returns the ID of an existing topic.
func (r *Run) TopicID(name string) protocol.UUID { return r.Image().Topics.At(name).ID }

// GrowTopic raises a topic's partition count to the given total.
func (r *Run) GrowTopic(name string, partitions int32) {
	request := protocol.NewCreatePartitionsRequest()
	request.Topics, request.TimeoutMs = []protocol.CreatePartitionsTopic{{Name: name, Count: partitions}}, changeTimeoutMs
	r.Expect(Change[*protocol.CreatePartitionsResponse](r, request, r.Version(request, 0, Latest)))
	r.Settle()
}

// DeleteTopic deletes a topic.
func (r *Run) DeleteTopic(name string) {
	request := protocol.NewDeleteTopicsRequest()
	request.TopicNames, request.TimeoutMs = []string{name}, changeTimeoutMs
	r.Expect(Change[*protocol.DeleteTopicsResponse](r, request, r.Version(request, 0, 5)))
}

// The config resource types, as Kafka numbers them.
const (
	TopicSettings  = 2
	BrokerSettings = 4 // the name is a broker ID, or "" for the cluster default
	GroupSettings  = 32
)

// Set changes one config of a topic, broker or group. The value "" deletes it.
func (r *Run) Set(kind int8, name, setting, value string) {
	one := protocol.IncrementalAlterableConfig{Name: setting, Value: protocol.String(value)}
	if value == "" {
		const deletes = 1
		one.ConfigOperation, one.Value = deletes, protocol.NullString{}
	}
	request := protocol.NewIncrementalAlterConfigsRequest()
	request.Resources = []protocol.IncrementalAlterConfigsResource{{ResourceType: kind, ResourceName: name, Configs: []protocol.IncrementalAlterableConfig{one}}}
	r.Expect(Change[*protocol.IncrementalAlterConfigsResponse](r, request, r.Version(request, 0, Latest)))
}

// BeginMove starts to reassign a partition to the replicas.
func (r *Run) BeginMove(topic string, index int32, replicas []int32) {
	request := protocol.NewAlterPartitionReassignmentsRequest()
	request.TimeoutMs = changeTimeoutMs
	request.Topics = []protocol.ReassignableTopic{{Name: topic, Partitions: []protocol.ReassignablePartition{{PartitionIndex: index, Replicas: replicas}}}}
	r.Expect(Change[*protocol.AlterPartitionReassignmentsResponse](r, request, r.Version(request, 0, Latest)))
}

// Lead makes an in-sync replica the partition's leader, through a preferred election.
func (r *Run) Lead(topic string, index, broker int32) {
	order := []int32{broker}
	for _, id := range r.Partition(topic, index).Replicas {
		if id != broker {
			order = append(order, id)
		}
	}
	r.BeginMove(topic, index, order)
	request := protocol.NewElectLeadersRequest()
	request.TimeoutMs, request.TopicPartitions = changeTimeoutMs, []protocol.ElectLeadersTopicPartitions{{Topic: topic, Partitions: []int32{index}}}
	r.Expect(Change[*protocol.ElectLeadersResponse](r, request, Latest), protocol.ErrNone, protocol.ErrElectionNotNeeded)
	r.Settle()
	Same(r, "leader after a preferred election", r.Leader(topic, index), broker)
}
