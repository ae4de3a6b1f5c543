package workload

import (
	"fmt"
	"io"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
)

// fetchFromRandomOffset reads from a random offset to the end, and compares each batch and record
// with the model.
func (s *TopicModel) fetchFromRandomOffset(t *task.Task) { s.fetchToEnd(t, s.randomOffset()) }

func (s *TopicModel) fetchToEnd(t *task.Task, position int64) {
	request, minVersion, maxVersion := protocoltest.Fetch(s.plan.Topic, 0, position), int16(0), int16(12)
	if s.oneIn(3) {
		request, minVersion, maxVersion = protocoltest.Fetch(s.topicID, 0, position), 13, latestVersion
	}
	request.MaxWaitMs, request.MinBytes, request.IsolationLevel = 100, int32(s.random(2)), int8(s.random(2))
	row := &request.Topics[0].Partitions[0]
	row.PartitionMaxBytes = 1 + int32(s.random(1<<(4+s.random(16))))
	for position < s.end {
		row.FetchOffset = position
		was := position
		sendAndCheck(s, t, request, minVersion, maxVersion, func(m *protocol.FetchResponse, a *attempt) protocol.Error {
			minVersion, maxVersion = a.version, a.version
			if m.ErrorCode != protocol.ErrNone {
				return m.ErrorCode
			}
			if len(m.Responses) != 1 || len(m.Responses[0].Partitions) != 1 {
				s.failf("version %d: got %d topics, want one topic with one partition", a.version, len(m.Responses))
				return protocol.ErrNone
			}
			got := &m.Responses[0].Partitions[0]
			if got.ErrorCode == protocol.ErrNone {
				position = s.checkFetched(got, position, a.version)
			}
			return got.ErrorCode
		})
		if position == was {
			s.failf("fetch at offset %d returned no records", position)
			return
		}
	}
}

// checkFetched checks one partition of a fetch response and returns the next position.
func (s *TopicModel) checkFetched(got *protocol.FetchPartitionData, position int64, version int16) int64 {
	if got.HighWatermark != s.end || got.LastStableOffset != s.end || version >= 5 && got.LogStartOffset != s.start {
		s.failf("version %d: got log range [%d, %d) and last stable offset %d",
			version, got.LogStartOffset, got.HighWatermark, got.LastStableOffset)
	}
	for p := got.Records.Bytes; len(p) > 0; {
		h, err := record.Check(p)
		if err != nil {
			s.failf("version %d at offset %d: %v", version, position, err)
			return s.end
		}
		if int64(h.EndOffset()) <= position {
			s.failf("version %d returned batch [%d, %d) for a fetch at offset %d",
				version, h.BaseOffset, h.EndOffset(), position)
			return s.end
		}
		if why := s.compareBatch(&h, p[:h.Length], position); why != "" {
			s.failf("version %d, batch [%d, %d) with codec %d: %s",
				version, h.BaseOffset, h.EndOffset(), h.Attributes.Codec(), why)
			return s.end
		}
		position, p = int64(h.EndOffset()), p[h.Length:]
	}
	return position
}

// batchOf returns the batch that contains offset, or nil.
func (s *TopicModel) batchOf(offset int64) *modelBatch {
	for i := range s.batches {
		if b := &s.batches[i]; b.base <= offset && offset < b.end() {
			return b
		}
	}
	return nil
}

// compareBatch compares a fetched batch with the model, starting at offset from, and describes the
// first difference. Keys are unique, so compaction removes no records, but it may regroup them into
// new batches.
func (s *TopicModel) compareBatch(h *record.Header, batch []byte, from int64) (why string) {
	base := int64(h.BaseOffset)
	mine := s.batchOf(max(base, from))
	if mine == nil {
		return "no such batch was produced"
	}
	if !s.mayBeCompacted {
		if base != mine.base || int64(h.EndOffset()) != mine.end() || h.Attributes.Codec() != mine.codec || h.Attributes.IsLogAppendTime() != (mine.logAppendTime >= 0) {
			return fmt.Sprintf("want [%d, %d) with codec %d and log append time %d",
				mine.base, mine.end(), mine.codec, mine.logAppendTime)
		}
		if h.MaxTimestamp != mine.maxTimestamp() {
			return fmt.Sprintf("max timestamp: got %d, want %d", h.MaxTimestamp, mine.maxTimestamp())
		}
		mine.bytes = h.Length
	}
	mine.leaderEpoch = int32(h.LeaderEpoch)
	var decoder compress.Decoder
	stream, err := decoder.Open(h.Attributes.Codec(), batch[record.HeaderBytes:], compress.Unbounded)
	var records []byte
	if err == nil {
		records, err = io.ReadAll(stream)
	}
	if err != nil {
		return err.Error()
	}
	next := max(base, from)
	err = record.Walk(records, h.Count, func(r *record.Record) error {
		offset := base + int64(r.OffsetDelta)
		if offset < next {
			return nil
		}
		b := s.batchOf(offset)
		if b == nil || offset != next {
			return fmt.Errorf("got a record at offset %d, want %d", offset, next)
		}
		next = offset + 1
		i := int(offset - b.base)
		want, at := b.records[i], h.BaseTimestamp+r.TimestampDelta
		if h.Attributes.IsLogAppendTime() {
			at = h.MaxTimestamp
		}
		if string(r.Key) != want.key || string(r.Value) != want.value || at != b.timestamp(i) {
			return fmt.Errorf("offset %d: got key %q, timestamp %d and %d value bytes, want key %q, timestamp %d and %d value bytes", offset, r.Key, at, len(r.Value),
				want.key, b.timestamp(i), len(want.value))
		}
		return nil
	})
	if err == nil && next != int64(h.EndOffset()) {
		err = fmt.Errorf("offset %d is missing", next)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}
