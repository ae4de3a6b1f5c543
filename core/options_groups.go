package core

import (
	"time"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/coordinator"
	"barnabas/core/group"
	"barnabas/core/protocol"
)

// coordinatorBatchDivisor divides a coordinator's largest batch: one request may bring one part, and the state
// that its decision rewrites may take the others.
const coordinatorBatchDivisor = 4

// minMemberBytes is what one member's subscription or assignment may take. A larger
// max.message.bytes of __consumer_offsets raises it.
const minMemberBytes = 1 << 20

// fetchFramingDivisor is the part of a follower's largest response that is left for all but the batch.
const fetchFramingDivisor = 64

// maxCoordinatorBatchBytes returns the largest batch that a coordinator appends. The journal has to
// take it, and it has to fit into the response to a follower's fetch.
func (b *Broker) maxCoordinatorBatchBytes() int {
	frame := b.options.Settings.Int("socket.request.max.bytes")
	return min(b.directory.BatchBytesMax(), frame-frame/fetchFramingDivisor)
}

// maxOffsetCommitBytes bounds the records of one commit of offsets. Kafka takes a quarter of it.
const maxOffsetCommitBytes = 4 << 20

// groupOptions returns the settings of consumer groups.
func (b *Broker) groupOptions() api.GroupOptions {
	s := b.options.Settings
	batchMax := b.maxCoordinatorBatchBytes()
	o := api.GroupOptions{
		Coordinator: coordinator.Options[*group.Groups]{CommitTimeout: s.Duration("offsets.commit.timeout.ms"), MaxBatchBytes: batchMax},
		Groups: group.Config{
			MinSessionTimeout: s.Duration("group.min.session.timeout.ms"), MaxSessionTimeout: s.Duration("group.max.session.timeout.ms"),
			InitialRebalanceDelay: s.Duration("group.initial.rebalance.delay.ms"), MaxSize: s.Int("group.max.size"),
			MaxMetadataBytes:  s.Int("offset.metadata.max.bytes"),
			Retention:         time.Duration(s.Int("offsets.retention.minutes")) * time.Minute,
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
	if s.Has("offsets.topic.replication.factor") {
		o.Topic.ReplicationFactor = int16(s.Int("offsets.topic.replication.factor"))
	}
	return o
}

// maxInlineAssignment is how many members and partitions a group may have together to be assigned on the loop: that takes less than a
// millisecond.
const maxInlineAssignment = 1000

// consumerGroupConfig returns those of groups of the new protocol.
func (b *Broker) consumerGroupConfig() group.ConsumerConfig {
	s := b.options.Settings
	policy := s.String("group.consumer.migration.policy")
	return group.ConsumerConfig{
		MaxSize: s.Int("group.consumer.max.size"), Assignors: s.List("group.consumer.assignors"),
		MaxInlineAssignment: maxInlineAssignment,
		Upgrade:             policy == "bidirectional" || policy == "upgrade", Downgrade: policy == "bidirectional" || policy == "downgrade",
		TimeoutsOf: func(id string) group.Timeouts { return b.groupTimes("consumer", id) },
	}
}

// shareGroupConfig returns those of share groups. What happens to their records has others.
func (b *Broker) shareGroupConfig() group.ShareConfig {
	return group.ShareConfig{
		MaxSize: b.options.Settings.Int("group.share.max.size"), MaxInlineAssignment: maxInlineAssignment,
		TimeoutsOf: func(id string) group.Timeouts { return b.groupTimes("share", id) },
	}
}

// streamsGroupConfig returns those of groups of Kafka Streams' own protocol.
func (b *Broker) streamsGroupConfig() group.StreamsConfig {
	return group.StreamsConfig{
		MaxSize: b.options.Settings.Int("group.streams.max.size"), MaxInlineAssignment: maxInlineAssignment,
		TimeoutsOf: func(id string) group.Timeouts { return b.groupTimes("streams", id) },
		InitialDelayOf: func(id string) time.Duration {
			return b.groupConfig(id).Duration("streams.initial.rebalance.delay.ms")
		},
		StandbyReplicasOf: func(id string) int { return b.groupConfig(id).Int("streams.num.standby.replicas") },
	}
}

// groupConfig returns what a group was given of its own, and else what the broker has.
func (b *Broker) groupConfig(id string) config.GroupSettings {
	return b.config.OfGroup(func(name string) (string, bool) { return b.image.GroupSetting(id, name) })
}

// groupTimes returns the times of a group of a kind: consumer, share or streams.
func (b *Broker) groupTimes(kind, id string) group.Timeouts {
	return group.Timeouts(b.groupConfig(id).Times(kind))
}
