package access

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The first versions in which requests name topics by their ids.
const (
	produceIDsSince  = 13
	fetchIDsSince    = 13
	metadataIDsSince = 12
	deleteIDsSince   = 6
	offsetIDsSince   = 10
)

func (w *table) topicQuestions() []func() question {
	return []func() question{
		func() question { return w.produce(w.r.Values("one")) },
		w.fetch, w.fetchAsFollower, w.listOffsets, w.endOfEpoch, w.deleteRecords, w.describeProducers, w.metadata, w.describePartitions,
		w.createTopics, w.deleteTopics, w.createPartitions,
		func() question { return describeConfigs(w.drawConfigs(opDescribeConfigs)) },
		w.alterConfigs, w.alterConfigsIncrementally,
	}
}

// offsetAt returns the state that is the start or the end of a topic.
func (w *table) offsetAt(at int64) func(string) string {
	return func(name string) string {
		if w.idOf(name).IsZero() {
			return ""
		}
		return fmt.Sprint(w.r.Offset(name, 0, at, false))
	}
}

// shape is the state that says whether a topic exists, and how many partitions it has.
func (w *table) shape(name string) string {
	if t := w.r.Image().Topics.At(name); t != nil {
		return fmt.Sprint(t.ID, t.Partitions.Len())
	}
	return ""
}

func (w *table) produce(b *scenario.Batch) question {
	request := &protocol.ProduceRequest{Acks: -1, TimeoutMs: timeoutMs}
	version := w.versionOf(request, 0, scenario.Latest)
	names := w.topics(*version >= produceIDsSince)
	request.TopicData = each(names, func(name string) protocol.TopicProduceData {
		return protocol.TopicProduceData{Name: name, TopicId: w.idOf(name), PartitionData: []protocol.PartitionProduceData{{Records: protocol.Records{Bytes: b.Bytes()}}}}
	})
	return question{request: request, version: version, rows: onEach(opWrite, ofTopic, names), state: w.offsetAt(scenario.End)}
}

func (w *table) fetch() question {
	request := w.r.FetchRequest(lastingTopics()[0], 0, 0)
	version, rows := w.versionOf(request, 0, scenario.Latest), request.Topics[0].Partitions
	names := w.topics(*version >= fetchIDsSince)
	request.Topics = each(names, func(name string) protocol.FetchTopic {
		return protocol.FetchTopic{Topic: name, TopicId: w.idOf(name), Partitions: rows}
	})
	return question{request: request, version: version, rows: onEach(opRead, ofTopic, names)}
}

func (w *table) fetchAsFollower() question {
	const stateSince, stranger = 15, 7
	q := w.fetch()
	if request := q.request.(*protocol.FetchRequest); *q.version >= stateSince {
		request.ReplicaState.ReplicaId = stranger
	} else {
		request.ReplicaId = stranger
	}
	q.rows, q.gates, q.code = nil, []right{onCluster(opClusterAction)}, protocol.ErrTopicAuthorizationFailed
	return q
}

func (w *table) listOffsets() question {
	names, row := w.topics(false), protocol.NewListOffsetsPartition()
	row.Timestamp = scenario.Pick[int64](w.r, scenario.End, scenario.Earliest, 0)
	request := &protocol.ListOffsetsRequest{ReplicaId: scenario.Pick[int32](w.r, -1, -1, -2), Topics: each(names, func(name string) protocol.ListOffsetsTopic {
		return protocol.ListOffsetsTopic{Name: name, Partitions: []protocol.ListOffsetsPartition{row}}
	})}
	return question{request: request, rows: onEach(opDescribe, ofTopic, names)}
}

// orOnCluster has an operation on the cluster be as good as each of the rights.
func orOnCluster(operation int8, rights []right) []right {
	for i := range rights {
		rights[i].instead = operation
	}
	return rights
}

func (w *table) endOfEpoch() question {
	names, request := w.topics(false), protocol.NewOffsetForLeaderEpochRequest()
	request.Topics = each(names, func(name string) protocol.OffsetForLeaderTopic {
		return protocol.OffsetForLeaderTopic{Topic: name, Partitions: []protocol.OffsetForLeaderPartition{{CurrentLeaderEpoch: -1}}}
	})
	return question{request: request, rows: orOnCluster(opClusterAction, onEach(opDescribe, ofTopic, names))}
}

func (w *table) deleteRecords() question {
	names := w.topics(true)
	request := &protocol.DeleteRecordsRequest{TimeoutMs: timeoutMs, Topics: each(names, func(name string) protocol.DeleteRecordsTopic {
		last := w.r.Write(name, 0, w.r.Values("one"))
		return protocol.DeleteRecordsTopic{Name: name, Partitions: []protocol.DeleteRecordsPartition{{Offset: last}}}
	})}
	return question{request: request, rows: onEach(opDelete, ofTopic, names), state: w.offsetAt(scenario.Earliest)}
}

func (w *table) describeProducers() question {
	names := w.topics(false)
	request := &protocol.DescribeProducersRequest{Topics: each(names, func(name string) protocol.DescribeProducersTopicRequest {
		return protocol.DescribeProducersTopicRequest{Name: name, PartitionIndexes: []int32{0}}
	})}
	return question{request: request, rows: onEach(opRead, ofTopic, names)}
}

func (w *table) metadata() question {
	request, byID := &protocol.MetadataRequest{}, w.r.OneIn(2)
	version, names := w.versionOf(request, 4, scenario.Latest), w.topics(byID)
	if byID {
		version = w.versionOf(request, metadataIDsSince, scenario.Latest)
	}
	request.Topics = each(names, func(name string) protocol.MetadataRequestTopic {
		if byID {
			return protocol.MetadataRequestTopic{TopicId: w.idOf(name)}
		}
		return protocol.MetadataRequestTopic{Name: protocol.String(name)}
	})
	return question{request: request, version: version, rows: onEach(opDescribe, ofTopic, names)}
}

func (w *table) describePartitions() question {
	names, request := w.topics(false), protocol.NewDescribeTopicPartitionsRequest()
	request.Topics = each(names, func(name string) protocol.DescribeTopicPartitionsTopicRequest {
		return protocol.DescribeTopicPartitionsTopicRequest{Name: name}
	})
	return question{request: request, rows: onEach(opDescribe, ofTopic, names)}
}

func (w *table) createTopics() question {
	names := scenario.Shuffled(w.r, append(passingTopics(), scenario.Pick(w.r, lastingTopics()...)))
	request := &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: each(names, func(name string) protocol.CreatableTopic {
		return protocol.CreatableTopic{Name: name, NumPartitions: 1, ReplicationFactor: 1}
	})}
	return question{request: request, rows: orOnCluster(opCreate, onEach(opCreate, ofTopic, names)), state: w.shape}
}

func (w *table) deleteTopics() question {
	names, request := scenario.Shuffled(w.r, passingTopics()), &protocol.DeleteTopicsRequest{TimeoutMs: timeoutMs}
	version := w.versionOf(request, scenario.Pick[int16](w.r, 0, deleteIDsSince), scenario.Latest)
	if w.idOf(names[0]).IsZero() {
		w.r.MakeTopic(names[0], 1)
	}
	for _, name := range names {
		switch {
		case *version < deleteIDsSince:
			request.TopicNames = names
		case w.idOf(name).IsZero() || w.r.OneIn(3):
			request.Topics = append(request.Topics, protocol.DeleteTopicState{Name: protocol.String(name)})
		default:
			request.Topics = append(request.Topics, protocol.DeleteTopicState{TopicId: w.idOf(name)})
		}
	}
	return question{request: request, version: version, rows: orOnCluster(opDelete, onEach(opDelete, ofTopic, names)), state: w.shape}
}

func (w *table) createPartitions() question {
	names := w.topics(false)
	request := &protocol.CreatePartitionsRequest{TimeoutMs: timeoutMs, Topics: each(names, func(name string) protocol.CreatePartitionsTopic {
		row := protocol.CreatePartitionsTopic{Name: name, Count: 1}
		for w.r.Partition(name, row.Count-1) != nil {
			row.Count++
		}
		return row
	})}
	return question{request: request, rows: onEach(opAlter, ofTopic, names), state: w.shape}
}

// drawConfigs draws topics or groups whose settings a request is about.
func (w *table) drawConfigs(operation int8) (kind int8, rows []right) {
	if w.r.OneIn(3) {
		return scenario.GroupSettings, onEach(operation, ofGroup, scenario.Some(w.r, offsetGroups()))
	}
	return scenario.TopicSettings, onEach(operation, ofTopic, w.topics(false))
}

// settingOf returns a setting that may have the values from 45,000 to 60,000.
func settingOf(kind int8) string {
	if kind == scenario.GroupSettings {
		return "consumer.session.timeout.ms"
	}
	return "delete.retention.ms"
}

func (w *table) newValue() protocol.NullString { return protocol.String(fmt.Sprint(45_000 + w.count)) }

// valueOf returns the state that is the value of that setting.
func (w *table) valueOf(kind int8) func(string) string {
	return func(name string) string {
		q := describeConfigs(kind, []right{{name: name}})
		return fmt.Sprint(scenario.Ask[*protocol.DescribeConfigsResponse](w.r.Any(), q.request, scenario.Latest).Results[0].Configs)
	}
}

func describeConfigs(kind int8, rows []right) question {
	return question{rows: rows, request: &protocol.DescribeConfigsRequest{Resources: each(rows, func(n right) protocol.DescribeConfigsResource {
		return protocol.DescribeConfigsResource{ResourceType: kind, ResourceName: n.name, ConfigurationKeys: []string{settingOf(kind)}}
	})}}
}

func (w *table) alterConfigs() question {
	kind, rows := w.drawConfigs(opAlterConfigs)
	request := &protocol.AlterConfigsRequest{Resources: each(rows, func(n right) protocol.AlterConfigsResource {
		return protocol.AlterConfigsResource{ResourceType: kind, ResourceName: n.name, Configs: []protocol.AlterableConfig{{Name: settingOf(kind), Value: w.newValue()}}}
	})}
	return question{request: request, rows: rows, state: w.valueOf(kind)}
}

func (w *table) alterConfigsIncrementally() question {
	kind, rows := w.drawConfigs(opAlterConfigs)
	request := &protocol.IncrementalAlterConfigsRequest{Resources: each(rows, func(n right) protocol.IncrementalAlterConfigsResource {
		return protocol.IncrementalAlterConfigsResource{
			ResourceType: kind, ResourceName: n.name, Configs: []protocol.IncrementalAlterableConfig{{Name: settingOf(kind), Value: w.newValue()}},
		}
	})}
	return question{request: request, rows: rows, state: w.valueOf(kind)}
}
