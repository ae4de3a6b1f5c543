package group

import (
	"errors"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// openTxn holds the records of a producer's open transaction. They take effect at the commit
// marker.
type openTxn struct {
	writes  []pendingWrite                   // a write whose offset was deleted has a nil key
	offsets map[protocol.OffsetCommitKey]int // the index in writes of each pending offset
}

// pendingWrite is one record of a transaction.
type pendingWrite struct {
	recordOffset record.Offset
	key, value   []byte
	offsetKey    *protocol.OffsetCommitKey // nil if the record is not an offset commit
}

// addPendingWrite buffers a record until the producer's transaction ends. It replaces the
// transaction's earlier offset for the same partition.
func (s *Groups) addPendingWrite(producer int64, at record.Offset, key, value []byte) {
	t := s.openTxns.At(producer)
	if t == nil {
		t = &openTxn{offsets: make(map[protocol.OffsetCommitKey]int)}
		s.openTxns.Set(producer, t)
	}
	w := pendingWrite{recordOffset: at, key: cloneBytes(key), value: cloneBytes(value)}
	if k, err := protocol.ConsumerOffsets.DecodeKey(w.key); err == nil {
		w.offsetKey, _ = k.(*protocol.OffsetCommitKey)
	}
	s.memory.bytes += w.memoryBytes()
	if w.offsetKey != nil {
		if i, known := t.offsets[*w.offsetKey]; known {
			s.memory.bytes -= t.writes[i].memoryBytes()
			t.writes[i] = w
			return
		}
		t.offsets[*w.offsetKey] = len(t.writes)
		s.pendingCounts[*w.offsetKey]++
	}
	t.writes = append(t.writes, w)
}

// removePendingOffset drops the offsets of open transactions for a partition that precede the given
// tombstone in the log.
func (s *Groups) removePendingOffset(id, topic string, partition int32, before record.Offset) {
	key := protocol.OffsetCommitKey{Group: id, Topic: topic, Partition: partition}
	if s.pendingCounts[key] == 0 {
		return
	}
	for _, t := range s.openTxns.All {
		if i, known := t.offsets[key]; known && t.writes[i].recordOffset < before {
			s.memory.bytes -= t.writes[i].memoryBytes() - txnOffsetMemory // the empty write remains
			t.writes[i] = pendingWrite{}
			delete(t.offsets, key)
			s.uncountPending(key)
		}
	}
}

// hasPendingOffset reports whether an open transaction has an offset for the partition.
func (s *Groups) hasPendingOffset(id, topic string, partition int32) bool {
	return s.pendingCounts[protocol.OffsetCommitKey{Group: id, Topic: topic, Partition: partition}] > 0
}

func (s *Groups) uncountPending(key protocol.OffsetCommitKey) {
	s.pendingCounts[key]--
	if s.pendingCounts[key] == 0 {
		delete(s.pendingCounts, key)
	}
}

// pendingOffsets returns the keys of a group's offsets in open transactions. A key may repeat.
func (s *Groups) pendingOffsets(id string) (keys []*protocol.OffsetCommitKey) {
	for _, t := range s.openTxns.All {
		for _, w := range t.writes {
			if w.offsetKey != nil && w.offsetKey.Group == id {
				keys = append(keys, w.offsetKey)
			}
		}
	}
	return keys
}

// txnCommitGroupErrorsVersion is the first TxnOffsetCommit version whose clients handle
// STALE_MEMBER_EPOCH and GROUP_ID_NOT_FOUND. Earlier ones get ILLEGAL_GENERATION for both.
const txnCommitGroupErrorsVersion = 6

// CommitOffsetsInTxn handles TxnOffsetCommit. The offsets take effect when the transaction commits.
// Requires: the request's partitions exist.
func (s *Groups) CommitOffsetsInTxn(version int16, m *protocol.TxnOffsetCommitRequest, reply func(*protocol.TxnOffsetCommitResponse, error)) {
	member, err := s.validateTxnOffsetCommit(m)
	isAdmitted := false
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			if err == nil && !s.isMetadataTooLarge(p.CommittedMetadata) {
				err = validatePartitionCommit(member, m.GenerationId, s.options.Topics.ID(topic.Name), p.PartitionIndex)
			}
			if err == nil && !isAdmitted {
				isAdmitted, err = s.admitOffset(m.GroupId, topic.Name, p.PartitionIndex, p.CommittedMetadata.Value)
			}
		}
	}
	if version < txnCommitGroupErrorsVersion && (errors.Is(err, protocol.ErrStaleMemberEpoch) || errors.Is(err, protocol.ErrGroupIdNotFound)) {
		err = protocol.ErrIllegalGeneration
	}
	now := int64(s.host.Wall())
	response := &protocol.TxnOffsetCommitResponse{Topics: make([]protocol.TxnOffsetCommitResponseTopic, len(m.Topics))}
	begun := false
	for i := range m.Topics {
		topic := &m.Topics[i]
		row := &response.Topics[i]
		row.Name, row.TopicId = topic.Name, topic.TopicId
		for _, p := range topic.Partitions {
			code, _ := err.(protocol.Error)
			if err == nil && s.isMetadataTooLarge(p.CommittedMetadata) {
				code = protocol.ErrOffsetMetadataTooLarge
			}
			row.Partitions = append(row.Partitions, protocol.TxnOffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
			if code != protocol.ErrNone {
				continue
			}
			if !begun {
				s.host.SetProducer(m.ProducerId, m.ProducerEpoch)
				begun = true
			}
			c := offsetAndMetadata{
				offset: p.CommittedOffset, leaderEpoch: p.CommittedLeaderEpoch, metadata: p.CommittedMetadata.Value, commitTimestamp: now, expireTimestamp: -1,
				topicID: s.options.Topics.ID(topic.Name),
			}
			at := s.host.NextOffset()
			key, value := s.appendOffset(m.GroupId, topic.Name, p.PartitionIndex, &c)
			s.addPendingWrite(m.ProducerId, at, key, value)
		}
	}
	respondOnCommit(s, reply, response)
}

// validateTxnOffsetCommit checks that a producer may commit offsets for the group. As in Kafka, a
// request without member ID and generation is always allowed, because older clients send neither.
func (s *Groups) validateTxnOffsetCommit(m *protocol.TxnOffsetCommitRequest) (commitValidator, error) {
	if m.GenerationId < 0 && m.MemberId == "" && !m.GroupInstanceId.Valid {
		return nil, nil
	}
	g := s.groups.At(m.GroupId)
	if g == nil {
		return nil, protocol.ErrGroupIdNotFound
	}
	return g.typed().validateTxnOffsetCommit(m)
}

// EndTransaction applies or discards the producer's pending offsets. The same decision appends the
// transaction marker.
func (s *Groups) EndTransaction(producer int64, isCommitted bool) error {
	t := s.openTxns.At(producer)
	if t == nil {
		return nil
	}
	s.openTxns.Delete(producer)
	for i := range t.writes {
		if key := t.writes[i].offsetKey; key != nil {
			s.uncountPending(*key)
		}
		s.memory.bytes -= t.writes[i].memoryBytes()
	}
	if mutant.On(mutant.AbortedOffsetsApplied) {
		isCommitted = true
	}
	if mutant.On(mutant.StagedOffsetsKept) {
		return nil
	}
	var failed error
	for _, w := range t.writes {
		if !isCommitted || w.key == nil {
			continue
		}
		if err := s.apply(w.recordOffset, w.key, w.value); err != nil {
			failed = err
		}
	}
	return failed
}
