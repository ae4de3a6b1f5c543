package group

import (
	"barnabas/core/protocol"
)

// This file keeps former exported names compiling.

// Deprecated: Use ConsumerConfig.
type ConsumerSettings = ConsumerConfig

// Deprecated: Use MaxDecisionBytes.
func (s *Groups) BytesMax() int { return s.MaxDecisionBytes() }

// Deprecated: Use CommitOffsetsInTxn.
func (s *Groups) CommitWithin(m *protocol.TxnOffsetCommitRequest, reply func(*protocol.TxnOffsetCommitResponse, error)) {
	s.CommitOffsetsInTxn(5, m, reply)
}

// Deprecated: Use ConsumerHeartbeatBytes.
func (s *Groups) HeartbeatBytes(from Client, m *protocol.ConsumerGroupHeartbeatRequest) int {
	return s.ConsumerHeartbeatBytes(from, m)
}

// Deprecated: Use TryFastConsumerHeartbeat.
func (s *Groups) KeepAlive(from Client, m *protocol.ConsumerGroupHeartbeatRequest, reply func(*protocol.ConsumerGroupHeartbeatResponse, error)) bool {
	return s.TryFastConsumerHeartbeat(from, m, reply)
}

// Deprecated: Use TryFastShareHeartbeat.
func (s *Groups) KeepShareAlive(m *protocol.ShareGroupHeartbeatRequest, reply func(*protocol.ShareGroupHeartbeatResponse, error)) bool {
	return s.TryFastShareHeartbeat(m, reply)
}

// Deprecated: Use TryFastStreamsHeartbeat.
func (s *Groups) KeepStreamsAlive(m *protocol.StreamsGroupHeartbeatRequest, reply func(*protocol.StreamsGroupHeartbeatResponse, error)) bool {
	return s.TryFastStreamsHeartbeat(m, reply)
}

// Deprecated: Use ResolveRegexes.
func (s *Groups) Match(m *protocol.ConsumerGroupHeartbeatRequest, next func()) {
	s.ResolveRegexes(m, next)
}

// Deprecated: Use InitializedSharePartitions.
func (s *Groups) ShareStates(id string) (rows []protocol.TopicPartitionsInfo) {
	return s.InitializedSharePartitions(id)
}

// Deprecated: Use Config.
type Settings = Config

// Deprecated: Use ShareConfig.
type ShareSettings = ShareConfig

// Deprecated: Use StreamsConfig.
type StreamsSettings = StreamsConfig

// Deprecated: Use Timeouts.
type Times = Timeouts

// Deprecated: Use CommitOffsetsInTxn.
func (s *Groups) CommitTxnOffsets(m *protocol.TxnOffsetCommitRequest, reply func(*protocol.TxnOffsetCommitResponse, error)) {
	s.CommitOffsetsInTxn(5, m, reply)
}
