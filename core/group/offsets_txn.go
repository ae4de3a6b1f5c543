package group

import (
	"errors"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// transaction is what a producer has written and not committed yet. Its offsets count when a marker commits them.
type transaction struct {
	writes  []write                          // a write whose offset was deleted has no key
	offsets map[protocol.OffsetCommitKey]int // the index in writes of each pending offset
}

// write is one record of a transaction.
type write struct {
	at         record.Offset
	key, value []byte
	of         *protocol.OffsetCommitKey // whose offset it is; nil: it is something else
}

// stage keeps a record until the producer's transaction ends. It replaces the transaction's earlier
// offset for the same partition.
func (s *Groups) stage(producer int64, at record.Offset, key, value []byte) {
	t := s.pending.At(producer)
	if t == nil {
		t = &transaction{offsets: make(map[protocol.OffsetCommitKey]int)}
		s.pending.Set(producer, t)
	}
	w := write{at: at, key: cloned(key), value: cloned(value)}
	if k, err := protocol.ConsumerOffsets.DecodeKey(w.key); err == nil {
		w.of, _ = k.(*protocol.OffsetCommitKey)
	}
	if w.of != nil {
		if i, known := t.offsets[*w.of]; known {
			t.writes[i] = w
			return
		}
		t.offsets[*w.of] = len(t.writes)
	}
	t.writes = append(t.writes, w)
}

// unstage drops the offsets of open transactions for a partition, as far as they stand before a record that deletes the group's offset.
func (s *Groups) unstage(id, topic string, partition int32, before record.Offset) {
	key := protocol.OffsetCommitKey{Group: id, Topic: topic, Partition: partition}
	for _, t := range s.pending.All {
		if i, known := t.offsets[key]; known && t.writes[i].at < before {
			t.writes[i] = write{}
			delete(t.offsets, key)
		}
	}
}

// isPending says whether an open transaction holds an offset for the partition.
func (s *Groups) isPending(id, topic string, partition int32) bool {
	for _, t := range s.pending.All {
		if _, known := t.offsets[protocol.OffsetCommitKey{Group: id, Topic: topic, Partition: partition}]; known {
			return true
		}
	}
	return false
}

// pendingOffsets returns the keys of a group's offsets in open transactions. A key may repeat.
func (s *Groups) pendingOffsets(id string) (keys []*protocol.OffsetCommitKey) {
	for _, t := range s.pending.All {
		for _, w := range t.writes {
			if w.of != nil && w.of.Group == id {
				keys = append(keys, w.of)
			}
		}
	}
	return keys
}

// CommitWithin notes how far a group has read, within a producer's transaction: the offsets count when that is committed. Rows of the
// request are partitions that exist.
func (s *Groups) CommitWithin(m *protocol.TxnOffsetCommitRequest, reply func(*protocol.TxnOffsetCommitResponse, error)) {
	member, err := s.mayCommitWithin(m)
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			if err == nil && !s.isTooLarge(p.CommittedMetadata) {
				err = checkOwner(member, m.GenerationId, s.options.Topics.ID(topic.Name), p.PartitionIndex)
			}
		}
	}
	if errors.Is(err, protocol.ErrStaleMemberEpoch) { // producers know only the classic protocol's error
		err = protocol.ErrIllegalGeneration
	}
	now := int64(s.host.Wall())
	answer := &protocol.TxnOffsetCommitResponse{Topics: make([]protocol.TxnOffsetCommitResponseTopic, len(m.Topics))}
	begun := false
	for i := range m.Topics {
		topic := &m.Topics[i]
		row := &answer.Topics[i]
		row.Name = topic.Name
		for _, p := range topic.Partitions {
			code, _ := err.(protocol.Error)
			if err == nil && s.isTooLarge(p.CommittedMetadata) {
				code = protocol.ErrOffsetMetadataTooLarge
			}
			row.Partitions = append(row.Partitions, protocol.TxnOffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
			if code != protocol.ErrNone {
				continue
			}
			if !begun {
				s.host.Within(m.ProducerId, m.ProducerEpoch)
				begun = true
			}
			c := committed{
				offset: p.CommittedOffset, epoch: p.CommittedLeaderEpoch, metadata: p.CommittedMetadata.Value, committed: now, expires: -1,
				topic: s.options.Topics.ID(topic.Name),
			}
			at := s.host.Next()
			key, value := s.appendOffset(m.GroupId, topic.Name, p.PartitionIndex, &c)
			s.stage(m.ProducerId, at, key, value)
		}
	}
	later(s, reply, answer)
}

// mayCommitWithin says whether a producer may commit offsets for the group in its transaction. One that names neither member nor generation
// always may, as in Kafka: older clients do not.
func (s *Groups) mayCommitWithin(m *protocol.TxnOffsetCommitRequest) (committer, error) {
	if m.GenerationId < 0 && m.MemberId == "" && !m.GroupInstanceId.Valid {
		return nil, nil
	}
	g := s.groups.At(m.GroupId)
	if g == nil {
		return nil, protocol.ErrIllegalGeneration
	}
	return g.kind().mayCommitWithin(m)
}

// EndTransaction has what the producer has staged count, or be forgotten. The decision appends the marker that says so.
func (s *Groups) EndTransaction(producer int64, isCommitted bool) error {
	t := s.pending.At(producer)
	if t == nil {
		return nil
	}
	s.pending.Delete(producer)
	if mutant.On(mutant.StagedOffsetsKept) {
		return nil
	}
	var failed error
	for _, w := range t.writes {
		if !isCommitted || w.key == nil {
			continue
		}
		if err := s.apply(w.at, w.key, w.value); err != nil {
			failed = err
		}
	}
	return failed
}
