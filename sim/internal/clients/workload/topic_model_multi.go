package workload

import (
	"cmp"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/clients/client"
)

// A TopicModel also creates a few extra topics to test requests that cover several topics, all
// topics, or pages of partitions. No other client uses these topics, so each response is
// predictable.

// listedPrefix starts the names of the topics that this workload creates for requests that list
// several topics. No other topic has it.
const listedPrefix = "listed-"

// missingTopic has that prefix but is never created.
const missingTopic = listedPrefix + "never"

// listedTopic is the model of one extra topic.
type listedTopic struct {
	name        string
	deleteDelay string // the topic's file.delete.delay.ms
	partitions  []offsetRange
}

// offsetRange holds a partition's log start and end offsets.
type offsetRange struct{ start, end int64 }

type topicPartition struct {
	topic string
	index int32
}

func (a topicPartition) compare(b topicPartition) int {
	return cmp.Or(strings.Compare(a.topic, b.topic), cmp.Compare(a.index, b.index))
}

// selection is a topic with some of its partitions.
type selection struct {
	*listedTopic
	indexes []int32
}

// checkMultiTopicRequest sends one random kind of request that covers several topics.
func (s *TopicModel) checkMultiTopicRequest(t *task.Task) {
	if s.listed == nil {
		s.createListedTopics(t)
	}
	[]func(*TopicModel, *task.Task){
		(*TopicModel).checkPagination, (*TopicModel).checkPagination, (*TopicModel).checkMultiMetadata, (*TopicModel).checkMultiConfigs, (*TopicModel).checkMultiOffsets, (*TopicModel).checkMultiDeleteRecords,
		(*TopicModel).checkMultiLogDirs,
	}[s.random(7)](s, t)
}

// createListedTopics creates the extra topics with one request and produces to all their partitions
// with another.
func (s *TopicModel) createListedTopics(t *task.Task) {
	request := protocoltest.CreateTopics(brokerTimeout)
	for i, name := range []string{"a", "b", "c"} {
		one := &listedTopic{name: listedPrefix + name, deleteDelay: []string{"1000", "2000", "3000"}[i], partitions: make([]offsetRange, 1+s.random(4))}
		s.listed = append(s.listed, one)
		request.Topics = append(request.Topics, protocoltest.Topic(one.name, int32(len(one.partitions)), 1,
			"file.delete.delay.ms", one.deleteDelay, "retention.ms", "-1", "retention.bytes", "-1", "cleanup.policy", "delete"))
	}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.CreateTopicsResponse, a *attempt) protocol.Error {
		if len(m.Topics) != len(s.listed) {
			s.failf("requested %d topics, got %d", len(s.listed), len(m.Topics))
			return protocol.ErrNone
		}
		for i := range m.Topics {
			if code := m.Topics[i].ErrorCode; code != protocol.ErrNone && (code != protocol.ErrTopicAlreadyExists || a.count == 1) {
				return code
			}
		}
		return protocol.ErrNone
	})
	if !s.plan.ProducerIDsExpire { // otherwise a retry could write duplicates
		s.fillListedTopics(t)
	}
}

// fillListedTopics writes one batch to each partition. The sizes differ, so that mixed-up
// partitions are detected.
func (s *TopicModel) fillListedTopics(t *task.Task) {
	producer := s.allocateProducerID(t)
	request := &protocol.ProduceRequest{Acks: -1, TimeoutMs: int32(brokerTimeout.Milliseconds())}
	for i, one := range s.listed {
		data := protocol.TopicProduceData{Name: one.name}
		for index := range one.partitions {
			b := record.NewBuilder(nil, 0, -1)
			b.SetProducer(producer, 0, 0)
			for range 1 + i + 3*index {
				b.Append(s.client.Hooks().WallClock(), []byte("key"), []byte("value"))
			}
			data.PartitionData = append(data.PartitionData, protocol.PartitionProduceData{Index: int32(index), Records: protocol.Records{Bytes: b.Finish(0)}})
			one.partitions[index].end = int64(1 + i + 3*index)
		}
		request.TopicData = append(request.TopicData, data)
	}
	sendAndCheck(s, t, request, 3, 12, func(m *protocol.ProduceResponse, _ *attempt) protocol.Error {
		for i := range m.Responses {
			for _, row := range m.Responses[i].PartitionResponses {
				if row.ErrorCode != protocol.ErrNone {
					return row.ErrorCode
				}
				if row.BaseOffset != 0 {
					s.failf("base offset of the first batch in partition %d of %s: got %d, want 0",
						row.Index, m.Responses[i].Name, row.BaseOffset)
				}
			}
		}
		return protocol.ErrNone
	})
}

// randomSelection returns some of the extra topics, each with some of its partitions, in a random
// order.
func (s *TopicModel) randomSelection() (all []selection) {
	first := s.random(uint64(len(s.listed)))
	for i := range s.listed {
		if len(all) > 0 && s.oneIn(3) {
			continue
		}
		one := selection{listedTopic: s.listed[(int(first)+i)%len(s.listed)]}
		from := s.random(uint64(len(one.partitions)))
		for k := range one.partitions {
			if k == 0 || !s.oneIn(3) {
				one.indexes = append(one.indexes, int32((int(from)+k)%len(one.partitions)))
			}
		}
		all = append(all, one)
	}
	return all
}

// selectedPartitions returns the partitions of a selection, sorted.
func selectedPartitions(all []selection) (partitions []topicPartition) {
	for _, one := range all {
		for _, index := range one.indexes {
			partitions = append(partitions, topicPartition{one.name, index})
		}
	}
	slices.SortFunc(partitions, topicPartition.compare)
	return partitions
}

// checkPartitions checks that a response has each wanted partition exactly once, and no others.
func (s *TopicModel) checkPartitions(of string, got, want []topicPartition) {
	slices.SortFunc(got, topicPartition.compare)
	if !slices.Equal(got, want) {
		s.failf("partitions with %s: got %v, want %v", of, got, want)
	}
}

// listedPartitions returns all partitions of the named extra topics, or of all extra topics if
// names is nil.
func (s *TopicModel) listedPartitions(names []string) (partitions []topicPartition) {
	for _, one := range s.listed {
		for index := range one.partitions {
			if names == nil || slices.Contains(names, one.name) {
				partitions = append(partitions, topicPartition{one.name, int32(index)})
			}
		}
	}
	return partitions
}

// checkPagination pages through the partitions of several or all topics, from the beginning or from
// a random cursor.
func (s *TopicModel) checkPagination(t *task.Task) {
	request := &protocol.DescribeTopicPartitionsRequest{ResponsePartitionLimit: 1 + int32(s.random(6))}
	var names []string
	if !s.oneIn(3) {
		for _, one := range s.randomSelection() {
			names = append(names, one.name)
		}
		names = append(names, missingTopic, names[0]) // duplicates must be merged
		for _, name := range names {
			request.Topics = append(request.Topics, protocol.DescribeTopicPartitionsTopicRequest{Name: name})
		}
	}
	want := s.listedPartitions(names)
	if s.oneIn(3) {
		from := topicPartition{[]string{s.listed[0].name, s.listed[1].name, listedPrefix + "aa"}[s.random(3)], int32(s.random(5))}
		request.Cursor = &protocol.DescribeTopicPartitionsRequestCursor{TopicName: from.topic, PartitionIndex: from.index}
		want = slices.DeleteFunc(want, func(x topicPartition) bool { return x.compare(from) < 0 })
	}
	var got []topicPartition
	for next := (*protocol.DescribeTopicPartitionsResponseCursor)(nil); ; {
		sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.DescribeTopicPartitionsResponse, _ *attempt) protocol.Error {
			rows := 0
			for i := range m.Topics {
				name := m.Topics[i].Name.Value
				if rows += len(m.Topics[i].Partitions); !strings.HasPrefix(name, listedPrefix) {
					continue // other clients' topics are unpredictable
				}
				if code := m.Topics[i].ErrorCode; (code == protocol.ErrUnknownTopicOrPartition) != (name == missingTopic) {
					s.failf("%s: %v", name, code)
				}
				for _, row := range m.Topics[i].Partitions {
					got = append(got, topicPartition{name, row.PartitionIndex})
				}
			}
			if rows > int(request.ResponsePartitionLimit) {
				s.failf("partitions: got %d, want at most %d", rows, request.ResponsePartitionLimit)
			}
			next = m.NextCursor
			return protocol.ErrNone
		})
		if next == nil {
			break
		}
		to, last := topicPartition{next.TopicName, next.PartitionIndex}, request.Cursor
		if last != nil && to.compare(topicPartition{last.TopicName, last.PartitionIndex}) <= 0 {
			s.failf("the cursor did not advance: %+v is followed by %+v", last, to)
			return
		}
		request.Cursor = &protocol.DescribeTopicPartitionsRequestCursor{TopicName: to.topic, PartitionIndex: to.index}
	}
	if !slices.Equal(got, want) {
		s.failf("partitions listed in pages of %d: got %v, want %v", request.ResponsePartitionLimit, got, want)
	}
}

// checkMultiMetadata requests the metadata of several or all topics.
func (s *TopicModel) checkMultiMetadata(t *task.Task) {
	request := &protocol.MetadataRequest{} // all topics, without auto-creation
	var names []string
	if !s.oneIn(3) {
		for _, one := range s.randomSelection() {
			names = append(names, one.name)
			request.Topics = append(request.Topics, protocol.MetadataRequestTopic{Name: protocol.String(one.name)})
		}
	}
	sendAndCheck(s, t, request, 4, latestVersion, func(m *protocol.MetadataResponse, _ *attempt) protocol.Error {
		var got []topicPartition
		for i := range m.Topics {
			for _, row := range m.Topics[i].Partitions {
				if name := m.Topics[i].Name.Value; strings.HasPrefix(name, listedPrefix) {
					got = append(got, topicPartition{name, row.PartitionIndex})
				}
			}
		}
		s.checkPartitions("metadata", got, s.listedPartitions(names))
		return protocol.ErrNone
	})
}

// checkMultiConfigs describes one config of several topics, each of which has a different value.
func (s *TopicModel) checkMultiConfigs(t *task.Task) {
	const name = "file.delete.delay.ms"
	request, some := protocol.NewDescribeConfigsRequest(), s.randomSelection()
	for _, one := range some {
		request.Resources = append(request.Resources, protocol.DescribeConfigsResource{ResourceType: client.ResourceTopic, ResourceName: one.name, ConfigurationKeys: []string{name}})
	}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.DescribeConfigsResponse, _ *attempt) protocol.Error {
		if len(m.Results) != len(some) {
			s.failf("resources: got %d, want %d", len(m.Results), len(some))
			return protocol.ErrNone
		}
		for i, one := range some {
			row := &m.Results[i]
			if row.ErrorCode != protocol.ErrNone {
				return row.ErrorCode
			}
			if row.ResourceName != one.name || len(row.Configs) != 1 || row.Configs[0].Value.Value != one.deleteDelay {
				s.failf("got %+v, want %s=%s for %s", row, name, one.deleteDelay, one.name)
			}
		}
		return protocol.ErrNone
	})
}

// checkMultiOffsets lists the start or end offsets of several partitions.
func (s *TopicModel) checkMultiOffsets(t *task.Task) {
	request, some, want := protocol.NewListOffsetsRequest(), s.randomSelection(), make(map[topicPartition]int64)
	request.ReplicaId = -1
	for _, one := range some {
		topic := protocol.ListOffsetsTopic{Name: one.name}
		for _, index := range one.indexes {
			row := protocol.ListOffsetsPartition{PartitionIndex: index, CurrentLeaderEpoch: -1, Timestamp: client.LatestTimestamp}
			if want[topicPartition{one.name, index}] = one.partitions[index].end; s.oneIn(2) {
				row.Timestamp, want[topicPartition{one.name, index}] = client.EarliestTimestamp, one.partitions[index].start
			}
			topic.Partitions = append(topic.Partitions, row)
		}
		request.Topics = append(request.Topics, topic)
	}
	sendAndCheck(s, t, request, 1, latestVersion, func(m *protocol.ListOffsetsResponse, a *attempt) protocol.Error {
		var got []topicPartition
		for i := range m.Topics {
			for _, row := range m.Topics[i].Partitions {
				if row.ErrorCode != protocol.ErrNone {
					return row.ErrorCode
				}
				at := topicPartition{m.Topics[i].Name, row.PartitionIndex}
				if got = append(got, at); row.Offset != want[at] {
					s.failf("version %d: got offset %d for %v, want %d", a.version, row.Offset, at, want[at])
				}
			}
		}
		s.checkPartitions("offsets", got, selectedPartitions(some))
		return protocol.ErrNone
	})
}

// checkMultiDeleteRecords deletes records from several partitions, each up to its own offset.
func (s *TopicModel) checkMultiDeleteRecords(t *task.Task) {
	request, some := protocol.NewDeleteRecordsRequest(), s.randomSelection()
	request.TimeoutMs = int32(brokerTimeout.Milliseconds())
	for _, one := range some {
		topic := protocol.DeleteRecordsTopic{Name: one.name}
		for _, index := range one.indexes {
			part := &one.partitions[index]
			part.start += int64(s.random(uint64(part.end - part.start + 1)))
			topic.Partitions = append(topic.Partitions, protocol.DeleteRecordsPartition{PartitionIndex: index, Offset: part.start})
		}
		request.Topics = append(request.Topics, topic)
	}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.DeleteRecordsResponse, a *attempt) protocol.Error {
		var got []topicPartition
		for i := range m.Topics {
			for _, row := range m.Topics[i].Partitions {
				if row.ErrorCode != protocol.ErrNone {
					return row.ErrorCode
				}
				at := topicPartition{m.Topics[i].Name, row.PartitionIndex}
				for _, one := range some {
					if one.name == at.topic && row.LowWatermark != one.partitions[at.index].start {
						s.failf("version %d: low watermark of %v: got %d, want %d",
							a.version, at, row.LowWatermark, one.partitions[at.index].start)
					}
				}
				got = append(got, at)
			}
		}
		s.checkPartitions("low watermarks", got, selectedPartitions(some))
		return protocol.ErrNone
	})
}

// checkMultiLogDirs describes the log sizes of several or all partitions.
func (s *TopicModel) checkMultiLogDirs(t *task.Task) {
	request, want := protocol.NewDescribeLogDirsRequest(), s.listedPartitions(nil)
	request.Topics = nil
	if !s.oneIn(3) {
		some := s.randomSelection()
		for _, one := range some {
			request.Topics = append(request.Topics, protocol.DescribableLogDirTopic{Topic: one.name, Partitions: one.indexes})
		}
		want = selectedPartitions(some)
	}
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.DescribeLogDirsResponse, _ *attempt) protocol.Error {
		if len(m.Results) != 1 || m.ErrorCode != protocol.ErrNone {
			return m.ErrorCode
		}
		if m.Results[0].ErrorCode != protocol.ErrNone {
			return m.Results[0].ErrorCode
		}
		var got []topicPartition
		for _, topic := range m.Results[0].Topics {
			for _, row := range topic.Partitions {
				if strings.HasPrefix(topic.Name, listedPrefix) {
					got = append(got, topicPartition{topic.Name, row.PartitionIndex})
				}
			}
		}
		s.checkPartitions("sizes", got, want)
		return protocol.ErrNone
	})
}
