package storage

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"time"

	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
)

// mustHold reports a violation as a panic, which also leaves a task. rapid and the sweep recover it.
func mustHold(condition bool, format string, values ...any) {
	if !condition {
		panic(fmt.Errorf(format, values...))
	}
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// offsetBetween returns an offset in [from, to].
func offsetBetween(r *rand.Rand, from, to record.Offset) record.Offset {
	return from + record.Offset(r.IntN(int(to-from)+1))
}

// appendedBatch is a batch as it was appended.
type appendedBatch struct {
	record.Header
	bytes   []byte
	records []keyedRecord // none for a marker
	isAbort bool

	// These fields say what the high watermark has ever passed: the batch, and a marker for it. They
	// stay set if a truncation removes that marker, because compaction may have acted on it.
	wasReplicated, wasCommitted, wasAborted bool
}

// logModel is what a log must contain. Later changes of the model do not affect a copy.
type logModel struct {
	start, localStart, end record.Offset
	batches                []*appendedBatch // since the log was last emptied, including deleted ones
	config                 LogConfig

	// hasInexactProducers is set by a truncation below the high watermark, after which a log may have
	// forgotten sequences.
	hasInexactProducers bool

	// These fields are set only for a diskCopy.
	lost            corrupt.Ranges  // the offsets that were reported as lost
	purged          corrupt.Ranges  // the offsets at which a report may mean only purged tombstones
	hasAcceptedLoss bool            // even if only of purged tombstones
	forcedAborts    []record.Offset // the first offsets of the transactions that a rebuild has aborted
}

// index returns the position of the first batch that ends above the offset.
func (m *logModel) index(at record.Offset) int {
	return sort.Search(len(m.batches), func(i int) bool { return m.batches[i].EndOffset() > at })
}

// boundary returns the greatest offset up to at where the local log can end.
func (m *logModel) boundary(at record.Offset) record.Offset {
	if i := m.index(at); i < len(m.batches) {
		return max(m.batches[i].BaseOffset, m.localStart)
	}
	return m.end
}

func (m *logModel) highWatermark() record.Offset {
	for _, b := range slices.Backward(m.batches) {
		if b.wasReplicated {
			return b.EndOffset()
		}
	}
	return m.localStart
}

// marker returns the marker that ends the transaction of the ith batch, or nil.
func (m *logModel) marker(i int) *appendedBatch {
	for _, b := range m.batches[i:] {
		if b.Attributes.IsControl() && b.ProducerID == m.batches[i].ProducerID {
			return b
		}
	}
	return nil
}

// outcome returns the outcome of the records in the batch that contains the offset.
func (m *logModel) outcome(at record.Offset) txnOutcome {
	i := m.index(at)
	if !m.batches[i].Attributes.IsTransactional() {
		return outcomeCommitted
	}
	switch marker := m.marker(i); {
	case marker == nil:
		return outcomeOpen
	case marker.isAbort:
		return outcomeAborted
	}
	return outcomeCommitted
}

func (m *logModel) record(at record.Offset) keyedRecord {
	b := m.batches[m.index(at)]
	return b.records[at-b.BaseOffset]
}

func (m *logModel) lastStableOffset(highWatermark record.Offset) record.Offset {
	for i, b := range m.batches[:m.index(highWatermark)] {
		if !b.Attributes.IsTransactional() {
			continue
		}
		if marker := m.marker(i); marker == nil || marker.BaseOffset >= highWatermark {
			return max(b.BaseOffset, m.start)
		}
	}
	return highWatermark
}

// mayBeCompacted reports whether compaction may have removed the offset.
func (m *logModel) mayBeCompacted(at record.Offset) bool {
	i := m.index(at)
	switch b := m.batches[i]; {
	case !m.config.Compact || !b.wasCommitted && !b.wasAborted:
		return false
	case b.wasAborted || b.Attributes.IsControl():
		return true
	}
	x := m.record(at)
	if x.value == "" && m.config.DeleteRetention < time.Hour {
		return true
	}
	supersedes := func(y keyedRecord) bool { return y.key == x.key && y.offset > at }
	return slices.ContainsFunc(m.batches[i:], func(b *appendedBatch) bool {
		return b.wasCommitted && slices.ContainsFunc(b.records, supersedes)
	})
}

// lastKeptTimestamp returns the timestamp of the last batch below an offset or, in a compacted log, of
// the last record that compaction must have kept. Removed records do not count for retention. It
// returns 0 if there is none.
func (m *logModel) lastKeptTimestamp(end record.Offset) int64 {
	for at := end - 1; at >= m.start; at-- {
		switch b := m.batches[m.index(at)]; {
		case m.mayBeCompacted(at):
		case m.config.Compact && len(b.records) > 0:
			return m.record(at).time
		default:
			return b.MaxTimestamp
		}
	}
	return 0
}

func (m *logModel) add(b *appendedBatch) {
	m.batches, m.end = append(slices.Clip(m.batches), b), b.EndOffset()
}

// replicate advances the high watermark past the batches that end at or below the offset.
func (m *logModel) replicate(to record.Offset) {
	for i, b := range m.batches[:m.index(to)] {
		b.wasReplicated = true
		if !b.Attributes.IsTransactional() {
			b.wasCommitted = true
		} else if marker := m.marker(i); marker != nil && marker.BaseOffset < to {
			b.wasCommitted, b.wasAborted = b.wasCommitted || !marker.isAbort, b.wasAborted || marker.isAbort
		}
	}
}

func (m *logModel) advanceStart(to record.Offset) {
	m.start, m.localStart = max(m.start, to), max(m.localStart, to)
}

func (m *logModel) reset(start record.Offset) {
	*m = logModel{start: start, localStart: start, end: start, config: m.config}
}

// truncateLike ends the model where a truncation has ended the log.
func (m *logModel) truncateLike(l *Log) {
	if l.End() < m.end && l.Segments()+l.producers.Len() == 0 && !l.HasRemote() {
		m.reset(m.start)
		return
	}
	m.hasInexactProducers = m.hasInexactProducers || l.End() < m.highWatermark()
	m.truncate(l.End())
}

func (m *logModel) truncate(end record.Offset) {
	m.batches, m.end = m.batches[:m.index(end)], m.boundary(end)
}

// Producers below firstTransactional are idempotent.
const (
	firstTransactional  = 3
	fencedProducer      = 4 // each of its markers bumps its epoch
	coordinatorProducer = 5 // has no sequences, like the offsets that a coordinator writes
)

// producer returns a producer's epoch, and its last batch with a sequence in that epoch or nil.
func (m *logModel) producer(id int64) (epoch int16, last *appendedBatch) {
	for _, b := range m.batches {
		if b.ProducerID == id && b.ProducerEpoch != epoch {
			epoch, last = b.ProducerEpoch, nil
		}
		if b.ProducerID == id && b.BaseSequence >= 0 {
			last = b
		}
	}
	return epoch, last
}

// batchShape describes the batches of a workload.
type batchShape struct {
	valueBytes      []int
	codec           compress.Codec
	hasTransactions bool
}

// nextBatch returns a marker, or a few records and tombstones over few keys, to continue the log.
// Their timestamps are shortly before now, and out of order.
func (m *logModel) nextBatch(r *rand.Rand, shape batchShape, leaderEpoch record.LeaderEpoch, now int64) *appendedBatch {
	b, id, attributes := &appendedBatch{}, r.Int64N(firstTransactional+1)-1, record.Attributes(shape.codec)
	if shape.hasTransactions && r.IntN(5) < 3 {
		id, attributes = firstTransactional+r.Int64N(3), attributes|record.TransactionalBatch
	}
	epoch, last := m.producer(id)
	if attributes.IsTransactional() && r.IntN(5) < 3 {
		if id == fencedProducer {
			epoch++
		}
		b.isAbort = r.IntN(2) == 0
		b.bytes = record.AppendMarker(nil, record.Marker{Committed: !b.isAbort}, id, epoch, now)
	} else {
		builder := record.NewBuilder(nil, attributes, 0)
		switch {
		case id == coordinatorProducer:
			builder.SetProducer(id, epoch, -1)
		case last != nil:
			builder.SetProducer(id, epoch, last.LastSequence()+1)
		case id != record.NoProducer:
			builder.SetProducer(id, epoch, 0)
		}
		for i := range record.Offset(1 + r.IntN(4)) {
			key, value, timestamp := fmt.Sprint("k", r.IntN(6)), []byte(nil), now-r.Int64N(30)
			if r.IntN(4) > 0 {
				value = fmt.Append(nil, m.end+i, leaderEpoch, strings.Repeat("v", oneOf(r, shape.valueBytes...)))
			}
			builder.Append(timestamp, []byte(key), value)
			b.records = append(b.records, keyedRecord{keyValue{key, string(value)}, m.end + i, timestamp})
		}
		b.bytes = compressRecords(builder.Finish(0), shape.codec)
	}
	record.Patch(b.bytes, m.end, leaderEpoch)
	b.Header = mustParseHeader(b.bytes)
	return b
}

// batchEncoder is shared because its state is large. No parallel test compresses batches.
var batchEncoder compress.Encoder

func compressRecords(p []byte, codec compress.Codec) []byte {
	if codec == compress.None {
		return p
	}
	h, header, records := mustParseHeader(p), bytes.Clone(p[:record.HeaderBytes]), bytes.NewReader(p[record.HeaderBytes:])
	packed, err := batchEncoder.Append(header, codec, defaultCompressionLevels[codec], records, int64(len(p)), 1<<20)
	mustHold(err == nil, "compression: %v", err)
	record.Repack(packed, &h, int(codec))
	return packed
}
