package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The admin workload changes and describes one topic, one group and one user, with valid and
// invalid arguments. Its requests about the cluster change nothing, because sequences share it.
func init() {
	register("admin", workload[*adminClient]{
		setup: func(s *session) *adminClient { return &adminClient{session: s} }, generate: generateAdmin,
	})
}

type adminClient struct {
	*session
	barriers int
}

type adminStep = step[*adminClient]

func generateAdmin(r *rand.Rand) []adminStep {
	steps := []adminStep{createTopicStep(r)}
	for range 25 {
		steps = append(steps, pick(r,
			createTopicStep, topicStep, topicStep, topicConfigStep, topicConfigStep, groupConfigStep, groupConfigStep,
			aclStep, aclStep, quotaStep, credentialStep, clusterStep, clusterStep)(r))
	}
	return steps
}

// awaitMetadata waits until the broker has applied all earlier changes. Kafka shows a change in
// DescribeConfigs before it has applied the rest of the same batch, so that takes two changes.
func (c *adminClient) awaitMetadata() {
	for range 2 {
		c.barriers++
		c.setGroupConfig(c.name("barrier"), fmt.Sprint("streams.initial.rebalance.delay.ms=", c.barriers))
	}
}

// change returns a step that sends a request, and then describes the state that it may change.
func change(text string, send func(*adminClient) int16, describe func(*adminClient) string) adminStep {
	return adminStep{text, func(c *adminClient) string {
		code := send(c)
		c.awaitMetadata()
		return errorName(code) + "\n" + describe(c)
	}}
}

func sortedLines(lines []string) string {
	return strings.Join(slices.Sorted(slices.Values(lines)), "\n")
}

func textOf(s *string) string {
	if s == nil {
		return "null"
	}
	return fmt.Sprintf("%q", *s)
}

func createTopicStep(r *rand.Rand) adminStep {
	partitions, replicas, config, validateOnly := pick[int32](r, 1, 2, -1), pick[int16](r, 1, -1), "retention.ms=1000000", false
	switch r.IntN(10) { // at most one mistake
	case 0:
		partitions = 0
	case 1:
		replicas = pick[int16](r, 0, 2)
	case 2:
		validateOnly = true
	case 3, 4, 5:
		config = pick(r, topicConfigs...)
	}
	text := fmt.Sprintf("create-topic partitions=%d replicas=%d %s validate=%t", partitions, replicas, config, validateOnly)
	return change(text, func(c *adminClient) int16 {
		name, value, _ := strings.Cut(config, "=")
		c.topics = []string{c.name("topic")}
		t := call[*kmsg.CreateTopicsResponse](c.session, 7, &kmsg.CreateTopicsRequest{
			TimeoutMillis: c.timeoutMillis(), ValidateOnly: validateOnly,
			Topics: []kmsg.CreateTopicsRequestTopic{{
				Topic: c.name("topic"), NumPartitions: partitions, ReplicationFactor: replicas,
				Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: &value}},
			}},
		}).Topics[0]
		return t.ErrorCode
	}, (*adminClient).describeTopic)
}

func topicStep(r *rand.Rand) adminStep {
	n := r.Int32N(4)
	steps := map[string]func(*adminClient) int16{
		"delete-topic": func(c *adminClient) int16 { return c.requestDeletion(c.name("topic")).Topics[0].ErrorCode },
		fmt.Sprint("create-partitions count=", n+1): func(c *adminClient) int16 {
			return call[*kmsg.CreatePartitionsResponse](c.session, 3, &kmsg.CreatePartitionsRequest{
				TimeoutMillis: c.timeoutMillis(), Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: c.name("topic"), Count: n + 1}},
			}).Topics[0].ErrorCode
		},
		fmt.Sprint("elect-leader partition=", n): func(c *adminClient) int16 {
			return call[*kmsg.ElectLeadersResponse](c.session, 2, &kmsg.ElectLeadersRequest{
				TimeoutMillis: c.timeoutMillis(), Topics: []kmsg.ElectLeadersRequestTopic{{Topic: c.name("topic"), Partitions: []int32{n}}},
			}).Topics[0].Partitions[0].ErrorCode
		},
		fmt.Sprint("reassign variant=", n): func(c *adminClient) int16 {
			replicas := [][]int32{nil, {1}, {2}, {1, 1}}[n]
			return call[*kmsg.AlterPartitionAssignmentsResponse](c.session, 0, &kmsg.AlterPartitionAssignmentsRequest{
				TimeoutMillis: c.timeoutMillis(), AllowReplicationFactorChange: true,
				Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
					Topic: c.name("topic"), Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}},
				}},
			}).Topics[0].Partitions[0].ErrorCode
		},
	}
	text := pick(r, slices.Sorted(maps.Keys(steps))...)
	return change(text, steps[text], (*adminClient).describeTopic)
}

func (c *adminClient) describeTopic() string {
	t := call[*kmsg.DescribeTopicPartitionsResponse](c.session, 0, &kmsg.DescribeTopicPartitionsRequest{
		Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: c.name("topic")}}, ResponsePartitionLimit: 100,
	}).Topics[0]
	if t.ErrorCode != 0 {
		return errorName(t.ErrorCode)
	}
	lines := []string{fmt.Sprintf("operations=%b", t.AuthorizedOperations)}
	for _, p := range t.Partitions {
		lines = append(lines, fmt.Sprintf("partition %d: leader=%d epoch=%d replicas=%v isr=%v", p.Partition, p.LeaderID, p.LeaderEpoch, p.Replicas, p.ISR))
	}
	return sortedLines(lines)
}

// Sample configs, both valid and invalid.
var (
	topicConfigs = []string{
		"retention.ms=-1", "retention.ms=-2", "retention.ms=soon", "cleanup.policy=compact", "cleanup.policy=keep",
		"compression.type=zstd", "compression.type=none", "segment.bytes=2000000", "segment.bytes=1", "min.insync.replicas=2",
		"min.compaction.lag.ms=2000", "max.compaction.lag.ms=1000", "message.timestamp.type=LogAppendTime", "unknown=1",
		"max.decompressed.message.bytes=1000", "max.decompressed.message.bytes=0", "remote.copy.lag.ms=0", "remote.copy.lag.bytes=-2",
		"errors.deadletterqueue.group.enable=true", "errors.deadletterqueue.group.enable=yes", "remote.storage.enable=true",
	}
	groupConfigs = []string{
		"consumer.session.timeout.ms=50000", "consumer.session.timeout.ms=1", "consumer.session.timeout.ms=4000",
		"consumer.heartbeat.interval.ms=6000", "share.auto.offset.reset=earliest", "share.auto.offset.reset=none",
		"share.delivery.count.limit=3", "share.delivery.count.limit=11", "share.isolation.level=read_committed",
		"streams.num.standby.replicas=2", "streams.num.standby.replicas=3", "streams.assignor.name=sticky",
		"streams.assignor.name=range", "streams.rack.aware.assignment.tags=zone,rack", "streams.rack.aware.assignment.tags=zone,zone",
		"streams.num.warmup.replicas=1", "errors.deadletterqueue.topic.name=dlq.one", "errors.deadletterqueue.topic.name=__one",
		"errors.deadletterqueue.copy.record.enable=true", "unknown=1",
	}
)

func topicConfigStep(r *rand.Rand) adminStep {
	return configStep(r, kmsg.ConfigResourceTypeTopic, "topic", topicConfigs)
}

func groupConfigStep(r *rand.Rand) adminStep {
	return configStep(r, kmsg.ConfigResourceTypeGroupConfig, "group", groupConfigs)
}

func configStep(r *rand.Rand, kind kmsg.ConfigResourceType, resource string, configs []string) adminStep {
	config, how := pick(r, configs...), pick(r, "set", "set", "set", "delete", "replace", "validate")
	name, value, _ := strings.Cut(config, "=")
	return change(fmt.Sprint("alter-", resource, " ", how, " ", config), func(c *adminClient) int16 {
		if resource == "topic" && config != topicConfigs[0] && !strings.Contains(c.describeTopic(), "partition") {
			return 0 // with an invalid config, the request would have two mistakes
		}
		if how == "replace" {
			return call[*kmsg.AlterConfigsResponse](c.session, 2, &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
				ResourceType: kind, ResourceName: c.name(resource), Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
			}}}).Resources[0].ErrorCode
		}
		op := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value}
		if how == "delete" {
			op.Op, op.Value = kmsg.IncrementalAlterConfigOpDelete, nil
		}
		return call[*kmsg.IncrementalAlterConfigsResponse](c.session, 1, &kmsg.IncrementalAlterConfigsRequest{
			ValidateOnly: how == "validate",
			Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kind, ResourceName: c.name(resource), Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{op},
			}},
		}).Resources[0].ErrorCode
	}, func(c *adminClient) string { return c.describeConfigs(kind, resource) })
}

func (c *adminClient) describeConfigs(kind kmsg.ConfigResourceType, resource string) string {
	described := call[*kmsg.DescribeConfigsResponse](c.session, 4, &kmsg.DescribeConfigsRequest{
		IncludeSynonyms: true, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: c.name(resource)}},
	}).Resources[0]
	lines := []string{"describe: " + errorName(described.ErrorCode)}
	for _, config := range described.Configs {
		line := fmt.Sprintf("%s=%s %v %v read-only=%t", config.Name, textOf(config.Value), config.ConfigType, config.Source, config.ReadOnly)
		for _, s := range config.ConfigSynonyms {
			line += fmt.Sprintf(", %s=%s %v", s.Name, textOf(s.Value), s.Source)
		}
		lines = append(lines, line)
	}
	return sortedLines(lines)
}
