package core

import (
	"time"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/coordinator"
	"barnabas/core/group"
	"barnabas/core/protocol"
)

// coordinatorBatchDivisor splits a coordinator's largest batch into parts. One request may
// contribute one part, and the state that it rewrites may take the rest.
const coordinatorBatchDivisor = 4

// minMemberBytes is the size that one member's subscription or assignment may always have. A larger
// max.message.bytes on __consumer_offsets raises the limit.
const minMemberBytes = 1 << 20

// fetchFramingDivisor determines the fraction of a follower's largest response that is reserved for
// everything but the batch.
const fetchFramingDivisor = 64

// maxCoordinatorBatchBytes returns the largest batch that a coordinator appends. It must fit into
// both the journal and the response to a follower's fetch.
func (b *Broker) maxCoordinatorBatchBytes() int {
	frame := b.options.Settings.Int("socket.request.max.bytes")
	return min(b.directory.BatchBytesMax(), frame-frame/fetchFramingDivisor)
}

// maxOffsetCommitBytes bounds the records of one offset commit. Kafka's limit is a quarter of this.
const maxOffsetCommitBytes = 4 << 20

// groupOptions translates the group coordinator's config.
func groupOptions(b *Broker) api.GroupOptions {
	s := b.options.Settings
	batchMax := b.maxCoordinatorBatchBytes()
	o := api.GroupOptions{
		Coordinator: coordinator.Options[*group.Groups]{CommitTimeout: s.Duration("offsets.commit.timeout.ms"), MaxBatchBytes: batchMax},
		Groups: group.Config{
			MinSessionTimeout: s.Duration("group.min.session.timeout.ms"), MaxSessionTimeout: s.Duration("group.max.session.timeout.ms"),
			InitialRebalanceDelay: s.Duration("group.initial.rebalance.delay.ms"), MaxSize: s.Int("group.max.size"),
			MaxMetadataBytes:  s.Int("offset.metadata.max.bytes"),
			Retention:         offsetsRetention(s),
			RetentionInterval: s.Duration("offsets.retention.check.interval.ms"),
			MaxGroupBytes:     func() int { return batchMax - batchMax/coordinatorBatchDivisor },
			MaxMemberBytes: func() int {
				own := b.topicConfig(protocol.ConsumerOffsets.String()).Int("max.message.bytes")
				return min(max(own, minMemberBytes), batchMax/coordinatorBatchDivisor)
			},
			Consumer: b.consumerGroupConfig(), Share: b.shareGroupConfig(), Streams: b.streamsGroupConfig(),
		},
		CommitBytesMax: min(maxOffsetCommitBytes, batchMax/coordinatorBatchDivisor),
		Topic: api.InternalTopic{
			Partitions: int32(s.Int("offsets.topic.num.partitions")), SegmentBytes: s.Int("offsets.topic.segment.bytes"),
		},
	}
	o.Topic.ReplicationFactor = int16(s.Int("offsets.topic.replication.factor"))
	return o
}

// maxInlineAssignment is the largest sum of members and partitions whose assignment is computed on
// the event loop. That takes less than a millisecond.
const maxInlineAssignment = 1000

// consumerGroupConfig translates the config of consumer-protocol groups (KIP-848).
func (b *Broker) consumerGroupConfig() group.ConsumerConfig {
	s := b.options.Settings
	policy := s.String("group.consumer.migration.policy")
	return group.ConsumerConfig{
		MaxSize: s.Int("group.consumer.max.size"), Assignors: s.List("group.consumer.assignors"), Variant: b.options.AssignorVariant,
		MaxInlineAssignment: maxInlineAssignment,
		Upgrade:             policy == "bidirectional" || policy == "upgrade", Downgrade: policy == "bidirectional" || policy == "downgrade",
		TimeoutsOf: func(id string) group.Timeouts { return b.groupTimes("consumer", id) },
	}
}

// shareGroupConfig translates the membership config of share groups. See sharePartitionConfig for
// record delivery.
func (b *Broker) shareGroupConfig() group.ShareConfig {
	return group.ShareConfig{
		MaxSize: b.options.Settings.Int("group.share.max.size"), MaxInlineAssignment: maxInlineAssignment,
		TimeoutsOf: func(id string) group.Timeouts { return b.groupTimes("share", id) },
	}
}

// streamsGroupConfig translates the config of streams groups (KIP-1071).
func (b *Broker) streamsGroupConfig() group.StreamsConfig {
	return group.StreamsConfig{
		MaxSize: b.options.Settings.Int("group.streams.max.size"), MaxInlineAssignment: maxInlineAssignment,
		TimeoutsOf: func(id string) group.Timeouts { return b.groupTimes("streams", id) },
		InitialDelayOf: func(id string) time.Duration {
			return b.groupConfig(id).Duration("streams.initial.rebalance.delay.ms")
		},
		StandbyReplicasOf: func(id string) int { return b.groupConfig(id).Int("streams.num.standby.replicas") },
		RequiredTagsOf:    func(id string) []string { return b.groupConfig(id).List("streams.rack.aware.assignment.tags") },
	}
}

// groupConfig returns a group's effective config: its dynamic configs over the broker's defaults.
func (b *Broker) groupConfig(id string) config.GroupSettings {
	return b.config.OfGroup(func(name string) (string, bool) { return b.image.GroupSetting(id, name) })
}

// groupTimes returns a group's timeouts. kind is consumer, share or streams.
func (b *Broker) groupTimes(kind, id string) group.Timeouts {
	return group.Timeouts(b.groupConfig(id).Times(kind))
}

func offsetsRetention(s *config.Settings) time.Duration {
	return time.Duration(s.Int("offsets.retention.minutes")) * time.Minute
}
