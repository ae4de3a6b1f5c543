package access

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// The first request versions that name topics by ID.
const (
	produceIDsSince  = 13
	fetchIDsSince    = 13
	metadataIDsSince = 12
	deleteIDsSince   = 6
	offsetIDsSince   = 10
)

func (w *requestsRun) topicCases() []func() authCase {
	return []func() authCase{
		func() authCase { return w.produce(w.r.Values("one")) },
		w.fetch, w.fetchAsFollower, w.listOffsets, w.offsetForLeaderEpoch, w.deleteRecords, w.describeProducers, w.metadata, w.describePartitions,
		w.createTopics, w.deleteTopics, w.createPartitions,
		func() authCase { return describeConfigs(w.chooseConfigResources(opDescribeConfigs)) },
		w.alterConfigs, w.alterConfigsIncrementally,
	}
}

// offsetAt returns an authCase.state function that describes a topic's start or end offset.
func (w *requestsRun) offsetAt(at int64) func(string) string {
	return func(name string) string {
		if w.topicID(name).IsZero() {
			return ""
		}
		return fmt.Sprint(w.r.Offset(name, 0, at, false))
	}
}

// topicState describes whether a topic exists and its partition count. It is an authCase.state
// function.
func (w *requestsRun) topicState(name string) string {
	if t := w.r.Image().Topics.At(name); t != nil {
		return fmt.Sprint(t.ID, t.Partitions.Len())
	}
	return ""
}

func (w *requestsRun) produce(b *scenario.Batch) authCase {
	request := &protocol.ProduceRequest{Acks: -1, TimeoutMs: timeoutMs}
	version := w.chooseVersion(request, 0, scenario.Latest)
	names := w.chooseTopics(*version >= produceIDsSince)
	request.TopicData = mapSlice(names, func(name string) protocol.TopicProduceData {
		return protocol.TopicProduceData{Name: name, TopicId: w.topicID(name), PartitionData: []protocol.PartitionProduceData{{Records: protocol.Records{Bytes: b.Bytes()}}}}
	})
	return authCase{request: request, version: version, perResource: onEach(opWrite, resourceTopic, names), state: w.offsetAt(scenario.End)}
}

func (w *requestsRun) fetch() authCase {
	request := w.r.FetchRequest(permanentTopics()[0], 0, 0)
	version, rows := w.chooseVersion(request, 0, scenario.Latest), request.Topics[0].Partitions
	names := w.chooseTopics(*version >= fetchIDsSince)
	request.Topics = mapSlice(names, func(name string) protocol.FetchTopic {
		return protocol.FetchTopic{Topic: name, TopicId: w.topicID(name), Partitions: rows}
	})
	return authCase{request: request, version: version, perResource: onEach(opRead, resourceTopic, names)}
}

func (w *requestsRun) fetchAsFollower() authCase {
	const stateSince, stranger = 15, 7
	q := w.fetch()
	if request := q.request.(*protocol.FetchRequest); *q.version >= stateSince {
		request.ReplicaState.ReplicaId = stranger
	} else {
		request.ReplicaId = stranger
	}
	q.perResource, q.required, q.code = nil, []action{onCluster(opClusterAction)}, protocol.ErrTopicAuthorizationFailed
	return q
}

func (w *requestsRun) listOffsets() authCase {
	names, row := w.chooseTopics(false), protocol.NewListOffsetsPartition()
	row.Timestamp = scenario.Pick[int64](w.r, scenario.End, scenario.Earliest, 0)
	request := &protocol.ListOffsetsRequest{ReplicaId: scenario.Pick[int32](w.r, -1, -1, -2), Topics: mapSlice(names, func(name string) protocol.ListOffsetsTopic {
		return protocol.ListOffsetsTopic{Name: name, Partitions: []protocol.ListOffsetsPartition{row}}
	})}
	return authCase{request: request, perResource: onEach(opDescribe, resourceTopic, names)}
}

// orOnCluster makes a cluster operation an alternative to each of the actions.
func orOnCluster(operation int8, actions []action) []action {
	for i := range actions {
		actions[i].instead = operation
	}
	return actions
}

func (w *requestsRun) offsetForLeaderEpoch() authCase {
	names, request := w.chooseTopics(false), protocol.NewOffsetForLeaderEpochRequest()
	request.Topics = mapSlice(names, func(name string) protocol.OffsetForLeaderTopic {
		return protocol.OffsetForLeaderTopic{Topic: name, Partitions: []protocol.OffsetForLeaderPartition{{CurrentLeaderEpoch: -1}}}
	})
	return authCase{request: request, perResource: orOnCluster(opClusterAction, onEach(opDescribe, resourceTopic, names))}
}

func (w *requestsRun) deleteRecords() authCase {
	names := w.chooseTopics(true)
	request := &protocol.DeleteRecordsRequest{TimeoutMs: timeoutMs, Topics: mapSlice(names, func(name string) protocol.DeleteRecordsTopic {
		last := w.r.Write(name, 0, w.r.Values("one"))
		return protocol.DeleteRecordsTopic{Name: name, Partitions: []protocol.DeleteRecordsPartition{{Offset: last}}}
	})}
	return authCase{request: request, perResource: onEach(opDelete, resourceTopic, names), state: w.offsetAt(scenario.Earliest)}
}

func (w *requestsRun) describeProducers() authCase {
	names := w.chooseTopics(false)
	request := &protocol.DescribeProducersRequest{Topics: mapSlice(names, func(name string) protocol.DescribeProducersTopicRequest {
		return protocol.DescribeProducersTopicRequest{Name: name, PartitionIndexes: []int32{0}}
	})}
	return authCase{request: request, perResource: onEach(opRead, resourceTopic, names)}
}

func (w *requestsRun) metadata() authCase {
	request, byID := &protocol.MetadataRequest{}, w.r.OneIn(2)
	version, names := w.chooseVersion(request, 4, scenario.Latest), w.chooseTopics(byID)
	if byID {
		version = w.chooseVersion(request, metadataIDsSince, scenario.Latest)
	}
	request.Topics = mapSlice(names, func(name string) protocol.MetadataRequestTopic {
		if byID {
			return protocol.MetadataRequestTopic{TopicId: w.topicID(name)}
		}
		return protocol.MetadataRequestTopic{Name: protocol.String(name)}
	})
	return authCase{request: request, version: version, perResource: onEach(opDescribe, resourceTopic, names)}
}

func (w *requestsRun) describePartitions() authCase {
	names := w.chooseTopics(false)
	request := protocoltest.DescribeTopicPartitions(names...)
	return authCase{request: request, perResource: onEach(opDescribe, resourceTopic, names)}
}

func (w *requestsRun) createTopics() authCase {
	names := scenario.Shuffled(w.r, append(transientTopics(), scenario.Pick(w.r, permanentTopics()...)))
	request := &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: mapSlice(names, func(name string) protocol.CreatableTopic {
		return protocol.CreatableTopic{Name: name, NumPartitions: 1, ReplicationFactor: 1}
	})}
	return authCase{request: request, perResource: orOnCluster(opCreate, onEach(opCreate, resourceTopic, names)), state: w.topicState}
}

func (w *requestsRun) deleteTopics() authCase {
	names, request := scenario.Shuffled(w.r, transientTopics()), &protocol.DeleteTopicsRequest{TimeoutMs: timeoutMs}
	version := w.chooseVersion(request, scenario.Pick[int16](w.r, 0, deleteIDsSince), scenario.Latest)
	if w.topicID(names[0]).IsZero() {
		w.r.MakeTopic(names[0], 1)
	}
	for _, name := range names {
		switch {
		case *version < deleteIDsSince:
			request.TopicNames = names
		case w.topicID(name).IsZero() || w.r.OneIn(3):
			request.Topics = append(request.Topics, protocol.DeleteTopicState{Name: protocol.String(name)})
		default:
			request.Topics = append(request.Topics, protocol.DeleteTopicState{TopicId: w.topicID(name)})
		}
	}
	return authCase{request: request, version: version, perResource: orOnCluster(opDelete, onEach(opDelete, resourceTopic, names)), state: w.topicState}
}

func (w *requestsRun) createPartitions() authCase {
	names := w.chooseTopics(false)
	request := &protocol.CreatePartitionsRequest{TimeoutMs: timeoutMs, Topics: mapSlice(names, func(name string) protocol.CreatePartitionsTopic {
		row := protocol.CreatePartitionsTopic{Name: name, Count: 1}
		for w.r.Partition(name, row.Count-1) != nil {
			row.Count++
		}
		return row
	})}
	return authCase{request: request, perResource: onEach(opAlter, resourceTopic, names), state: w.topicState}
}

// chooseConfigResources chooses random topics or groups for a config request.
func (w *requestsRun) chooseConfigResources(operation int8) (kind int8, rows []action) {
	if w.r.OneIn(3) {
		return scenario.GroupSettings, onEach(operation, resourceGroup, scenario.Some(w.r, offsetGroups()))
	}
	return scenario.TopicSettings, onEach(operation, resourceTopic, w.chooseTopics(false))
}

// configNameFor returns a config of the resource type that accepts values from 45,000 to 60,000.
func configNameFor(kind int8) string {
	if kind == scenario.GroupSettings {
		return "consumer.session.timeout.ms"
	}
	return "delete.retention.ms"
}

func (w *requestsRun) newValue() protocol.NullString {
	return protocol.String(fmt.Sprint(45_000 + w.count))
}

// configValue returns an authCase.state function that describes the value of the config that
// configNameFor returns.
func (w *requestsRun) configValue(kind int8) func(string) string {
	return func(name string) string {
		q := describeConfigs(kind, []action{{name: name}})
		return fmt.Sprint(scenario.Call[*protocol.DescribeConfigsResponse](w.r.Any(), q.request, scenario.Latest).Results[0].Configs)
	}
}

func describeConfigs(kind int8, rows []action) authCase {
	return authCase{perResource: rows, request: &protocol.DescribeConfigsRequest{Resources: mapSlice(rows, func(n action) protocol.DescribeConfigsResource {
		return protocol.DescribeConfigsResource{ResourceType: kind, ResourceName: n.name, ConfigurationKeys: []string{configNameFor(kind)}}
	})}}
}

func (w *requestsRun) alterConfigs() authCase {
	kind, rows := w.chooseConfigResources(opAlterConfigs)
	request := &protocol.AlterConfigsRequest{Resources: mapSlice(rows, func(n action) protocol.AlterConfigsResource {
		return protocol.AlterConfigsResource{ResourceType: kind, ResourceName: n.name, Configs: []protocol.AlterableConfig{{Name: configNameFor(kind), Value: w.newValue()}}}
	})}
	return authCase{request: request, perResource: rows, state: w.configValue(kind)}
}

func (w *requestsRun) alterConfigsIncrementally() authCase {
	kind, rows := w.chooseConfigResources(opAlterConfigs)
	request := &protocol.IncrementalAlterConfigsRequest{Resources: mapSlice(rows, func(n action) protocol.IncrementalAlterConfigsResource {
		return protocol.IncrementalAlterConfigsResource{
			ResourceType: kind, ResourceName: n.name, Configs: []protocol.IncrementalAlterableConfig{{Name: configNameFor(kind), Value: w.newValue()}},
		}
	})}
	return authCase{request: request, perResource: rows, state: w.configValue(kind)}
}
