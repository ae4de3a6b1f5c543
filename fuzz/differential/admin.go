package main

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type topic struct {
	name       string
	id         [16]byte
	partitions int32
}

// createTopic creates the topic s.name(suffix) and waits until the broker leads its partitions.
// Configs are written as key=value.
func (s *session) createTopic(suffix string, partitions int32, configs ...string) topic {
	s.topics = append(s.topics, s.name(suffix))
	return s.createNamedTopic(s.name(suffix), partitions, configs)
}

// sharedTopic returns a topic that all sequences of a run share, and that none may change. It is
// much cheaper than createTopic.
func (s *session) sharedTopic(suffix string, partitions int32) topic {
	b := s.broker
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, ok := b.shared[suffix]; !ok {
		b.shared[suffix] = s.createNamedTopic(b.sharedPrefix+suffix, partitions, nil)
	}
	if got := b.shared[suffix].partitions; got != partitions {
		s.failf("partitions of shared topic %q: got %d, want %d", suffix, got, partitions)
	}
	return b.shared[suffix]
}

func (s *session) createNamedTopic(name string, partitions int32, configs []string) topic {
	t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: 1}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	req := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{t}, TimeoutMillis: s.timeoutMillis()}
	resp := call[*kmsg.CreateTopicsResponse](s, 7, req).Topics[0]
	if resp.ErrorCode != 0 {
		s.failf("create topic %s: %s", name, errorName(resp.ErrorCode))
	}
	s.awaitLeader(name, partitions)
	return topic{name, resp.TopicID, partitions}
}

// awaitLeader waits until the broker serves the first partitions of a topic.
func (s *session) awaitLeader(name string, partitions int32) {
	t := kmsg.ListOffsetsRequestTopic{Topic: name}
	for p := range partitions {
		t.Partitions = append(t.Partitions,
			kmsg.ListOffsetsRequestTopicPartition{Partition: p, CurrentLeaderEpoch: -1, Timestamp: -1})
	}
	req := &kmsg.ListOffsetsRequest{ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{t}}
	s.await("the leader of "+name, func() bool {
		return !slices.ContainsFunc(call[*kmsg.ListOffsetsResponse](s, 7, req).Topics[0].Partitions,
			func(p kmsg.ListOffsetsResponseTopicPartition) bool { return p.ErrorCode != 0 })
	})
}

// deleteTopic deletes a topic and waits until it has left the broker's metadata. Kafka's
// coordinators learn of the deletion later.
func (s *session) deleteTopic(name string) {
	if code := s.requestDeletion(name).Topics[0].ErrorCode; code != 0 {
		s.failf("delete topic %s: %s", name, errorName(code))
	}
	s.topics = slices.DeleteFunc(s.topics, func(t string) bool { return t == name })
	req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}
	s.await("the deletion of "+name, func() bool {
		return call[*kmsg.MetadataResponse](s, 12, req).Topics[0].ErrorCode == kerr.UnknownTopicOrPartition.Code
	})
}

func (s *session) requestDeletion(names ...string) *kmsg.DeleteTopicsResponse {
	req := &kmsg.DeleteTopicsRequest{TopicNames: names, TimeoutMillis: s.timeoutMillis()}
	return call[*kmsg.DeleteTopicsResponse](s, 5, req)
}

func (s *session) timeoutMillis() int32 { return int32(s.broker.timeout.Milliseconds()) }

// setGroupConfig sets group configs, written as key=value, and waits until the broker reports them.
func (s *session) setGroupConfig(group string, configs ...string) {
	alter := kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group,
	}
	describe := kmsg.DescribeConfigsRequestResource{ResourceType: alter.ResourceType, ResourceName: group}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		alter.Configs = append(alter.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value})
		describe.ConfigNames = append(describe.ConfigNames, key)
	}
	resp := call[*kmsg.IncrementalAlterConfigsResponse](s, 1,
		&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{alter}})
	if code := resp.Resources[0].ErrorCode; code != 0 {
		s.failf("set group configs %v: %s", configs, errorName(code))
	}
	req := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{describe}}
	s.await("the group configs", func() bool {
		applied := 0
		for _, c := range call[*kmsg.DescribeConfigsResponse](s, 4, req).Resources[0].Configs {
			if c.Value != nil && slices.Contains(configs, c.Name+"="+*c.Value) {
				applied++
			}
		}
		return applied == len(configs)
	})
}

// awaitCoordinators makes the broker create its internal topics and waits until their coordinators
// have loaded, so that no step sees a loading coordinator. Consecutive keys hash to consecutive
// partitions, so the probes cover the partitions that broker.properties configures.
func (s *session) awaitCoordinators() {
	t := s.sharedTopic("probe", 1)
	for i := range 4 {
		key := s.name(strconv.Itoa(i))
		for kind, key := range []string{key, key, key + ":AAAAAAAAAAAAAAAAAAAAAQ:0"} {
			req := &kmsg.FindCoordinatorRequest{CoordinatorType: int8(kind), CoordinatorKeys: []string{key}}
			s.await("the coordinator of "+key, func() bool {
				return call[*kmsg.FindCoordinatorResponse](s, 6, req).Coordinators[0].ErrorCode == 0
			})
		}
		s.await("the group coordinator", func() bool {
			return call[*kmsg.OffsetFetchResponse](s, 7, &kmsg.OffsetFetchRequest{Group: key}).ErrorCode == 0
		})
		s.await("the transaction coordinator", func() bool {
			req := &kmsg.InitProducerIDRequest{
				TransactionalID: &key, TransactionTimeoutMillis: 60000, ProducerID: -1, ProducerEpoch: -1,
			}
			return call[*kmsg.InitProducerIDResponse](s, 4, req).ErrorCode == 0
		})
		s.await("the share coordinator", func() bool {
			req := &kmsg.ReadShareGroupStateSummaryRequest{
				GroupID: key,
				Topics: []kmsg.ReadShareGroupStateSummaryRequestTopic{
					{TopicID: t.id, Partitions: make([]kmsg.ReadShareGroupStateSummaryRequestTopicPartition, 1)},
				},
			}
			code := call[*kmsg.ReadShareGroupStateSummaryResponse](s, 0, req).Topics[0].Partitions[0].ErrorCode
			return !kerr.IsRetriable(kerr.ErrorForCode(code))
		})
	}
}
