package group

import (
	"errors"
	"fmt"
	"io"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// maxDecompressedBytes limits the decompressed size of a batch of the internal topic.
const maxDecompressedBytes = 64 << 20

// errMemberRecordsLost makes a member rejoin, and so resend what only a join carries. The coordinator
// lacks that data if it skipped a corrupt range of its log.
var errMemberRecordsLost = fmt.Errorf("%w: the member's records were lost; it must rejoin", protocol.ErrUnknownMemberId)

// decompressRecords returns the uncompressed records of a batch. Kafka compresses them if
// offsets.topic.compression.codec is set.
func decompressRecords(batch []byte, h *record.Header) ([]byte, error) {
	records := batch[record.HeaderBytes:h.Length]
	if h.Attributes.Codec() == 0 {
		return records, nil
	}
	var decoder compress.Decoder
	stream, err := decoder.Open(h.Attributes.Codec(), records, maxDecompressedBytes)
	if err != nil {
		return nil, err
	}
	defer decoder.Close()
	return io.ReadAll(stream)
}

// replayRecord applies a record, or buffers it until its transaction ends.
func (s *Groups) replayRecord(h *record.Header, at record.Offset, key, value []byte) error {
	if !h.Attributes.IsTransactional() {
		return s.apply(at, key, value)
	}
	s.addPendingWrite(h.ProducerID, at, key, value)
	return nil
}

// replayMarker applies a transaction marker.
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

// apply applies a record to the state. Unknown record types, which a later version wrote, are
// skipped. Compaction may have removed any earlier record, so the state that this one refers to may
// not exist.
func (s *Groups) apply(at record.Offset, key, value []byte) error {
	k, err := protocol.ConsumerOffsets.DecodeKey(key)
	var unknown *protocol.UnknownTypeError
	if errors.As(err, &unknown) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("decoding the key at offset %d: %w", at, err)
	}
	var v protocol.Message
	if value != nil {
		if v, _, err = protocol.ConsumerOffsets.DecodeValue(k.APIKey(), value); err != nil {
			return fmt.Errorf("decoding the value at offset %d: %w", at, err)
		}
	}
	switch k := k.(type) {
	case *protocol.LegacyOffsetCommitKey:
		if v, _ := v.(*protocol.LegacyOffsetCommitValue); v != nil {
			s.setOffset(k.Group, k.Topic, k.Partition, offsetAndMetadata{
				recordOffset: at, offset: v.Offset, leaderEpoch: -1, metadata: v.Metadata, commitTimestamp: v.CommitTimestamp, expireTimestamp: -1,
			})
		} else {
			s.removeOffset(k.Group, k.Topic, k.Partition, at)
		}
	case *protocol.OffsetCommitKey:
		if v, _ := v.(*protocol.OffsetCommitValue); v != nil {
			s.setOffset(k.Group, k.Topic, k.Partition, offsetAndMetadata{
				recordOffset: at, offset: v.Offset, leaderEpoch: v.LeaderEpoch, metadata: v.Metadata, commitTimestamp: v.CommitTimestamp, expireTimestamp: v.ExpireTimestamp,
				topicID: v.TopicId,
			})
		} else {
			s.removeOffset(k.Group, k.Topic, k.Partition, at)
		}
	case *protocol.GroupMetadataKey:
		v, _ := v.(*protocol.GroupMetadataValue)
		s.replayClassic(k.Group, v)
	default:
		if m, is := v.(*protocol.ConsumerGroupMemberMetadataValue); is {
			cloneProtocolMetadata(m)
		}
		s.applyServerSide(k, v)
	}
	return nil
}

// cloneProtocolMetadata copies a classic member's protocol metadata out of the log's buffer, which
// is reused.
func cloneProtocolMetadata(m *protocol.ConsumerGroupMemberMetadataValue) {
	if m.ClassicMemberMetadata != nil {
		for i := range m.ClassicMemberMetadata.SupportedProtocols {
			p := &m.ClassicMemberMetadata.SupportedProtocols[i]
			p.Metadata = cloneBytes(p.Metadata)
		}
	}
}

// replayClassic applies the record of a classic group. The group's offsets are unaffected.
func (s *Groups) replayClassic(id string, v *protocol.GroupMetadataValue) {
	if v == nil {
		if g := s.groups.At(id); g != nil {
			g.classic = newClassicGroup(s, g)
			s.removeIfUnused(g)
		}
		return
	}
	g := s.getOrCreate(id)
	if g.serverSide != nil {
		g.obsolete, g.serverSide = append(g.obsolete, g.serverSide), nil
	}
	g.classic = newClassicGroup(s, g)
	g.classic.restore(v)
}

// removeIfUnused removes a group that has neither members nor offsets.
func (s *Groups) removeIfUnused(g *group) {
	s.markResized(g)
	if g.offsets.Len() == 0 && g.serverSide == nil && len(g.obsolete) == 0 && g.classic.isUnused() {
		s.removeGroup(g)
	}
}
