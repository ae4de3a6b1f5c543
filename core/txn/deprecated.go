package txn

import (
	"barnabas/core/protocol"
)

// This file keeps former exported names compiling.

// Deprecated: Use Marker.
type End = Marker

// Deprecated: Use CompileIDPattern.
func Pattern(text string) (func(id string) bool, error) { return CompileIDPattern(text) }

// Deprecated: Use AddPartitions.
func (s *Transactions) Add(id string, producer int64, epoch int16, topics []protocol.AddPartitionsToTxnTopic, reply func(error)) {
	s.AddPartitions(id, producer, epoch, topics, reply)
}

// Deprecated: Use MaxDecisionBytes.
func (s *Transactions) BytesMax() int { return s.MaxDecisionBytes() }

// Deprecated: Use EndTxn.
func (s *Transactions) End(m *protocol.EndTxnRequest, bumpsEpoch bool, freshID int64, reply func(producer int64, epoch int16, err error)) {
	s.EndTxn(m, bumpsEpoch, freshID, reply)
}

// Deprecated: Use InitProducerID.
func (s *Transactions) Init(m *protocol.InitProducerIdRequest, freshID int64, reply func(producer int64, epoch int16, err error)) {
	s.InitProducerID(m, freshID, reply)
}

// Deprecated: Use VerifyPartition.
func (s *Transactions) Verify(id string, producer int64, epoch int16, topic string, partition int32) error {
	return s.VerifyPartition(id, producer, epoch, topic, partition)
}
