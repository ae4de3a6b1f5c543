package group

import (
	"errors"
	"fmt"
	"io"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// openedMax bounds what a compressed batch of the internal topic may hold.
const openedMax = 64 << 20

// opened returns the records of a batch, uncompressed. Kafka compresses them if offsets.topic.compression.codec says so.
func opened(batch []byte, h *record.Header) ([]byte, error) {
	records := batch[record.HeaderBytes:h.Length]
	if h.Attributes.Codec() == 0 {
		return records, nil
	}
	var decoder compress.Decoder
	stream, err := decoder.Open(h.Attributes.Codec(), records, openedMax)
	if err != nil {
		return nil, err
	}
	defer decoder.Close()
	return io.ReadAll(stream)
}

// replayRecord applies one record of the log, or keeps it until its transaction ends.
func (s *Groups) replayRecord(h *record.Header, at record.Offset, key, value []byte) error {
	if !h.Attributes.IsTransactional() {
		return s.apply(at, key, value)
	}
	s.stage(h.ProducerID, at, key, value)
	return nil
}

// replayMarker ends a producer's transaction.
func (s *Groups) replayMarker(batch []byte, h *record.Header) error {
	if !h.Attributes.IsMarker() {
		return nil
	}
	m, err := record.ParseMarker(batch, h)
	if err != nil {
		return err
	}
	return s.EndTransaction(h.ProducerID, m.Committed)
}

// apply makes the state what a record says. A record of a type that is not known is passed over: a later version wrote it.
// Compaction may have removed any record before it, so nothing that it refers to has to be there.
func (s *Groups) apply(at record.Offset, key, value []byte) error {
	k, err := protocol.ConsumerOffsets.DecodeKey(key)
	var unknown *protocol.UnknownTypeError
	if errors.As(err, &unknown) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("the key of offset %d: %w", at, err)
	}
	var v protocol.Message
	if value != nil {
		if v, _, err = protocol.ConsumerOffsets.DecodeValue(k.APIKey(), value); err != nil {
			return fmt.Errorf("the value of offset %d: %w", at, err)
		}
	}
	switch k := k.(type) {
	case *protocol.LegacyOffsetCommitKey:
		if v, _ := v.(*protocol.LegacyOffsetCommitValue); v != nil {
			s.setOffset(k.Group, k.Topic, k.Partition, committed{
				at: at, offset: v.Offset, epoch: -1, metadata: v.Metadata, committed: v.CommitTimestamp, expires: -1,
			})
		} else {
			s.removeOffset(k.Group, k.Topic, k.Partition, at)
		}
	case *protocol.OffsetCommitKey:
		if v, _ := v.(*protocol.OffsetCommitValue); v != nil {
			s.setOffset(k.Group, k.Topic, k.Partition, committed{
				at: at, offset: v.Offset, epoch: v.LeaderEpoch, metadata: v.Metadata, committed: v.CommitTimestamp, expires: v.ExpireTimestamp,
				topic: v.TopicId,
			})
		} else {
			s.removeOffset(k.Group, k.Topic, k.Partition, at)
		}
	case *protocol.GroupMetadataKey:
		v, _ := v.(*protocol.GroupMetadataValue)
		s.replayClassic(k.Group, v)
	default:
		if m, is := v.(*protocol.ConsumerGroupMemberMetadataValue); is {
			ownProtocols(m)
		}
		s.applyModern(k, v)
	}
	return nil
}

// ownProtocols copies what a member of the classic protocol says of itself out of the log's memory, which is used again.
func ownProtocols(m *protocol.ConsumerGroupMemberMetadataValue) {
	if m.ClassicMemberMetadata != nil {
		for i := range m.ClassicMemberMetadata.SupportedProtocols {
			p := &m.ClassicMemberMetadata.SupportedProtocols[i]
			p.Metadata = cloned(p.Metadata)
		}
	}
}

// replayClassic makes the group what its record says. Its offsets stay.
func (s *Groups) replayClassic(id string, v *protocol.GroupMetadataValue) {
	if v == nil {
		if g := s.groups.At(id); g != nil {
			g.classic = newClassic(s, g)
			s.forgetIfEmpty(g)
		}
		return
	}
	g := s.obtain(id)
	if g.modern != nil {
		g.former, g.modern = append(g.former, g.modern), nil
	}
	g.classic = newClassic(s, g)
	g.classic.restore(v)
}

// forgetIfEmpty removes a group that has neither members nor offsets.
func (s *Groups) forgetIfEmpty(g *group) {
	if g.offsets.Len() == 0 && g.modern == nil && len(g.former) == 0 && g.classic.isUnused() {
		s.groups.Delete(g.id)
	}
}
