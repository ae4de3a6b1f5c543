package workload

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
)

// modelBatch is an acknowledged batch.
type modelBatch struct {
	base          int64
	records       []modelRecord
	codec         int   // the codec that the batch is stored with
	logAppendTime int64 // -1 for CreateTime
	lastSequence  int32
	leaderEpoch   int32 // -1 until the batch has been fetched
	bytes         int   // stored size; 0 until the batch has been fetched
}

func (b *modelBatch) end() int64 { return b.base + int64(len(b.records)) }

// timestamp returns the stored timestamp of record i.
func (b *modelBatch) timestamp(i int) int64 {
	if b.logAppendTime >= 0 {
		return b.logAppendTime
	}
	return b.records[i].stamp
}

// maxTimestamp returns the largest stored timestamp in the batch.
func (b *modelBatch) maxTimestamp() int64 {
	largest := b.timestamp(0)
	for i := range b.records {
		largest = max(largest, b.timestamp(i))
	}
	return largest
}

// modelRecord is a record as it was sent.
type modelRecord struct {
	stamp      int64
	key, value string // an empty key stands for null
}

// outgoingBatch is a batch that is about to be sent.
type outgoingBatch struct {
	modelBatch
	encoded           []byte
	uncompressedBytes int // size of the records without the batch header
}

// timestampOffsets lists the offsets from the current time that records' timestamps may have. Each
// is minutes away from every timestamp limit of the topic, because a request may be delayed.
var timestampOffsets = []time.Duration{0, 0, 0, 0, -10 * time.Minute, 5 * time.Minute, -2 * time.Hour, 2 * time.Hour}

// produce sends a batch with a random codec, size, timestamp and request version, and checks the
// result against the effective configs.
func (s *TopicModel) produce(t *task.Task) {
	w := s.randomBatch()
	request, minVersion, maxVersion := protocoltest.Produce(s.plan.Topic, 0, w.encoded, brokerTimeout), int16(0), int16(12)
	if s.oneIn(4) {
		request, minVersion, maxVersion = protocoltest.Produce(s.topicID, 0, w.encoded, brokerTimeout), 13, latestVersion
	}
	var accepted protocol.PartitionProduceResponse
	var acceptedAt *attempt
	mayBeStored := false // a retry was rejected, but the clock may have jumped since the first attempt
	sendAndCheck(s, t, request, minVersion, maxVersion, func(m *protocol.ProduceResponse, a *attempt) protocol.Error {
		if len(m.Responses) != 1 || len(m.Responses[0].PartitionResponses) != 1 {
			s.failf("got %s, want one partition result", violation.Outline(m.Responses))
			return protocol.ErrNone
		}
		row := &m.Responses[0].PartitionResponses[0]
		want, certain := s.expectedProduceError(w, a.version)
		a.want = want
		switch {
		case row.ErrorCode == protocol.ErrNone && want != protocol.ErrNone && certain:
			s.failf("version %d accepted a batch, want %v: %s", a.version, want, w)
		case row.ErrorCode == protocol.ErrNone:
			accepted, acceptedAt = *row, a
		case row.ErrorCode == want:
			s.checkRejected(w, row, a)
			return protocol.ErrNone
		case !certain && row.ErrorCode == protocol.ErrMessageTooLarge:
			return protocol.ErrNone
		case row.ErrorCode == protocol.ErrInvalidTimestamp && !s.plan.ClocksAccurate && s.configValue("message.timestamp.type") == "CreateTime":
			mayBeStored = a.count > 1
			return protocol.ErrNone // the broker's clock may be wrong
		}
		return row.ErrorCode
	})
	if acceptedAt != nil {
		s.checkAccepted(t, w, &accepted, acceptedAt)
	} else if mayBeStored {
		s.indeterminate = s.logEndOffset(t) != s.end
	}
}

func (w *outgoingBatch) String() string {
	return fmt.Sprintf("%d records of %d bytes, codec %d, %d bytes as sent", len(w.records), w.uncompressedBytes, w.codec, len(w.encoded))
}

func (s *TopicModel) randomBatch() *outgoingBatch {
	w := &outgoingBatch{modelBatch: modelBatch{base: s.end, logAppendTime: -1, leaderEpoch: -1, codec: int(s.random(8))}}
	if w.codec > int(compress.Zstd) {
		w.codec = int(compress.None)
	}
	now := s.client.Hooks().WallClock()
	if s.plan.ClocksAccurate {
		now += timestampOffsets[s.random(uint64(len(timestampOffsets)))].Milliseconds()
	}
	timeless := s.oneIn(12) // some producers send records without timestamps
	compacted, _ := s.isCompacted()
	for i := range 1 + s.random(4) {
		r := modelRecord{stamp: now - int64(s.random(5)), key: fmt.Sprintf("%d-%d", s.step.ID, i)} // keys are unique
		if timeless {
			r.stamp = record.NoTimestamp
		}
		if compacted && s.oneIn(16) {
			r.key = ""
		}
		r.value = strings.Repeat(strconv.Itoa(int(s.step.ID%10)), int(s.random(1<<(3+s.random(8)))))
		if w.codec != int(compress.None) && s.maxDecompressedBytes() < 1<<20 && s.oneIn(20) {
			r.value = strings.Repeat("=", s.maxDecompressedBytes())
		}
		w.records = append(w.records, r)
	}
	if w.encode(s); w.codec == int(compress.None) && s.oneIn(4) { // resize it to within a byte of max.message.bytes
		last := &w.records[len(w.records)-1]
		if more := s.maxMessageBytes() - len(w.encoded) - 1 + int(s.random(3)); more > 0 && more < 20_000 {
			last.value += strings.Repeat("=", more)
		} else if more < 0 && -more <= len(last.value) {
			last.value = last.value[:len(last.value)+more]
		}
		w.encode(s)
	}
	return w
}

// encode encodes and compresses the batch's records.
func (w *outgoingBatch) encode(s *TopicModel) {
	b := record.NewBuilder(nil, 0, -1)
	b.SetProducer(s.producerID, 0, s.sequence)
	for _, r := range w.records {
		var key []byte
		if r.key != "" {
			key = []byte(r.key)
		}
		b.Append(r.stamp, key, []byte(r.value))
	}
	plain := b.Finish(0)
	w.encoded, w.uncompressedBytes, w.lastSequence = plain, len(plain)-record.HeaderBytes, client.SequenceAfter(s.sequence, int32(len(w.records))-1)
	if w.codec == int(compress.None) {
		return
	}
	h, err := record.ParseHeader(plain)
	if err != nil {
		panic(err)
	}
	level := map[compress.Codec]int{compress.Gzip: 1, compress.LZ4: 1, compress.Zstd: 1}[compress.Codec(w.codec)]
	from := strings.NewReader(string(plain[record.HeaderBytes:]))
	packed, err := s.encoder.Append(slices.Clone(plain[:record.HeaderBytes]), compress.Codec(w.codec), level, from, int64(w.uncompressedBytes), 1<<20)
	if err != nil {
		panic(err)
	}
	record.Repack(packed, &h, w.codec)
	w.encoded = packed
}

func (s *TopicModel) maxMessageBytes() int { return s.intConfig("max.message.bytes") }

// intConfig returns the effective value of an integer config.
func (s *TopicModel) intConfig(name string) int {
	n, err := strconv.Atoi(s.configValue(name))
	if err != nil {
		panic(err)
	}
	return n
}

// maxDecompressedBytes returns the limit on the decompressed size of a batch.
func (s *TopicModel) maxDecompressedBytes() int {
	n, err := strconv.Atoi(s.client.Hooks().BrokerConfig("decompressed.max.bytes"))
	if err != nil {
		return 1 << 30 // the default
	}
	return n
}

// storedCodec returns the codec that a batch is stored with.
func (s *TopicModel) storedCodec(w *outgoingBatch) int {
	if codec, ok := compress.ByName(s.configValue("compression.type")); ok {
		return int(codec)
	}
	return w.codec
}

// expectedProduceError returns the error code that the batch must get. certain is false if the
// broker recompresses a batch that is near the size limit, because the resulting size is
// unpredictable.
func (s *TopicModel) expectedProduceError(w *outgoingBatch, version int16) (want protocol.Error, certain bool) {
	compacted, _ := s.isCompacted()
	limit, codec := s.maxMessageBytes(), s.storedCodec(w)
	switch {
	case len(w.encoded) > limit, w.codec != int(compress.None) && w.uncompressedBytes > s.maxDecompressedBytes():
		return protocol.ErrMessageTooLarge, true
	case w.codec == int(compress.Zstd) && version < 7:
		return protocol.ErrUnsupportedCompressionType, true
	case s.configValue("message.timestamp.type") == "CreateTime" && s.hasInvalidTimestamp(w, compacted):
		return protocol.ErrInvalidTimestamp, true
	case compacted && slices.ContainsFunc(w.records, func(r modelRecord) bool { return r.key == "" }):
		return protocol.ErrInvalidRecord, true
	case codec == w.codec:
		return protocol.ErrNone, true
	case codec == int(compress.None) && record.HeaderBytes+w.uncompressedBytes > limit:
		return protocol.ErrMessageTooLarge, true
	}
	return protocol.ErrNone, codec == int(compress.None) || 2*w.uncompressedBytes+200 < limit
}

// hasInvalidTimestamp reports whether a record's timestamp is further from now than the topic
// allows. On a compacted topic, a record without a key is rejected for that reason, so its
// timestamp is ignored.
func (s *TopicModel) hasInvalidTimestamp(w *outgoingBatch, compacted bool) bool {
	now := s.client.Hooks().WallClock()
	for _, r := range w.records {
		before, after := s.intConfig("message.timestamp.before.max.ms"), s.intConfig("message.timestamp.after.max.ms")
		if (r.key != "" || !compacted) && r.stamp >= 0 && (now-r.stamp > int64(before) || r.stamp-now > int64(after)) {
			return true
		}
	}
	return false
}

// checkAccepted checks the response for an accepted batch. There is no other producer, so the base
// offset is known.
func (s *TopicModel) checkAccepted(t *task.Task, w *outgoingBatch, row *protocol.PartitionProduceResponse, a *attempt) {
	// Each attempt after the producer ID expired is stored again. The response names any of the
	// copies, because recovery restores the producer's state from all of them.
	size, copies := int64(len(w.records)), int64(1)
	if a.count > 1 && s.plan.ProducerIDsExpire {
		copies = min(max((s.logEndOffset(t)-s.end)/size, 1), int64(a.count))
	}
	skipped := row.BaseOffset - s.end
	isCopy := skipped >= 0 && skipped < copies*size && skipped%size == 0
	if !isCopy || a.version >= 5 && row.LogStartOffset != s.start || len(row.RecordErrors) > 0 {
		s.failf("version %d: unexpected result with base offset %d and log start %d for batch: %s",
			a.version, row.BaseOffset, row.LogStartOffset, w)
		return
	}
	s.appendToModel(w, row, a)
	s.indeterminate = copies > 1 // the model assumes unique keys and known append times
}

// logEndOffset requests the log end offset, without comparing it with the model.
func (s *TopicModel) logEndOffset(t *task.Task) (end int64) {
	request := protocoltest.ListOffsets(s.plan.Topic, 0, client.LatestTimestamp)
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.ListOffsetsResponse, _ *attempt) protocol.Error {
		end = m.Topics[0].Partitions[0].Offset
		return m.Topics[0].Partitions[0].ErrorCode
	})
	return end
}

// appendToModel checks the batch's append time and appends the batch to the model.
func (s *TopicModel) appendToModel(w *outgoingBatch, row *protocol.PartitionProduceResponse, a *attempt) {
	b := w.modelBatch
	b.base, b.codec = s.end, s.storedCodec(w)
	if s.configValue("message.timestamp.type") == "LogAppendTime" {
		b.logAppendTime = row.LogAppendTimeMs
		if now := s.client.Hooks().WallClock(); b.logAppendTime <= 0 || s.plan.ClocksAccurate && (b.logAppendTime < a.firstSentAt || b.logAppendTime > now) {
			s.failf("version %d: log append time: got %d, want between %d and %d",
				a.version, b.logAppendTime, a.firstSentAt, now)
		}
	} else if row.LogAppendTimeMs != -1 {
		s.failf("version %d: log append time: got %d, want -1 for CreateTime", a.version, row.LogAppendTimeMs)
	}
	s.batches, s.end = append(s.batches, b), b.end()
	s.sequence, s.hasWritten, s.lastBatchTimestamp, s.maxTimestamp = client.SequenceAfter(b.lastSequence, 1), true, b.maxTimestamp(), max(s.maxTimestamp, b.maxTimestamp())
}

// checkRejected checks the response for a rejected batch, including which record it identifies as
// invalid.
func (s *TopicModel) checkRejected(w *outgoingBatch, row *protocol.PartitionProduceResponse, a *attempt) {
	if row.BaseOffset != -1 {
		s.failf("version %d: got base offset %d with %v, want -1", a.version, row.BaseOffset, row.ErrorCode)
	}
	if a.version < 8 || row.ErrorCode != protocol.ErrInvalidRecord && row.ErrorCode != protocol.ErrInvalidTimestamp {
		return
	}
	blamed := -1
	if len(row.RecordErrors) > 0 {
		blamed = int(row.RecordErrors[0].BatchIndex)
	}
	if blamed < 0 || blamed >= len(w.records) || row.ErrorCode == protocol.ErrInvalidRecord && w.records[blamed].key != "" {
		s.failf("version %d wrongly reported record %d of %d as the cause of %v", a.version, blamed, len(w.records), row.ErrorCode)
	}
}
