package records

// The model tracks each topic's configs and, for each partition, the log start and end offsets, the
// batches as a consumer must receive them, the segment boundaries and the transactions. Every write
// is committed before the next step, so the log end offset is also the high watermark.

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	noTimestamp = -1 // the timestamp of a record that has none
	headerBytes = 61 // size of a batch header
)

type topic struct {
	name       string
	id         protocol.UUID
	deleted    bool // deleted or never created
	configs    map[string]string
	partitions []*partition
}

// intConfig returns a numeric config, or math.MaxInt64 (no limit) if it is not set.
func (t *topic) intConfig(name string) int64 {
	n, err := strconv.ParseInt(t.configs[name], 10, 64)
	if err != nil {
		return math.MaxInt64
	}
	return n
}

func (t *topic) isCompacted() bool { return strings.Contains(t.configs["cleanup.policy"], "compact") }

func (t *topic) hasDeletePolicy() bool {
	return strings.Contains(t.configs["cleanup.policy"], "delete")
}

func (t *topic) usesLogAppendTime() bool {
	return t.configs["message.timestamp.type"] == "LogAppendTime"
}

// codecFor returns the codec in which the topic stores a batch that was produced with sent.
func (t *topic) codecFor(sent scenario.Codec) scenario.Codec {
	for c := scenario.Uncompressed; c <= scenario.Zstd; c++ {
		if t.configs["compression.type"] == c.String() {
			return c
		}
	}
	return sent
}

type partition struct {
	*topic
	index         int32
	start, end    int64
	batches       []scenario.Batch // the batches that end at or after start; a Size of 0 means unknown
	segments      []segment
	epochs        []epochStart // only epochs that have batches
	transactions  []*transaction
	producerSlots [producersPerPartition]producerModel
	compacted     bool // compaction may have removed records
	lacksIndex    bool // modifyAsKafka has deleted one of its indexes
}

type segment struct {
	base, end, size int64
	first, newest   int64 // maximum timestamp of the first batch and of all batches
}

type transaction struct {
	producer      int64
	first, marker int64 // offsets; marker is noMarker while the transaction is open
	aborted       bool
	stable        int64 // the last stable offset after the marker
}

const noMarker = math.MaxInt64

func (p *partition) String() string { return p.name + "-" + strconv.Itoa(int(p.index)) }

// appendBatch appends a batch to the model and sets its offsets and maximum timestamp. All other
// fields must be final.
func (p *partition) appendBatch(b scenario.Batch) {
	b.First, b.Last, b.MaxTime = p.end, p.end+int64(len(b.Records))-1, maxTimestampOf(&b)
	b.Records = slices.Clone(b.Records)
	for i := range b.Records {
		b.Records[i].Offset = b.First + int64(i)
	}
	if p.shouldRoll(int64(b.Size), b.MaxTime) {
		p.segments = append(p.segments, segment{base: b.First, first: b.MaxTime, newest: noTimestamp})
	}
	p.recordEpoch(b.LeaderEpoch)
	s := p.activeSegment()
	s.end, s.size, s.newest = b.Last+1, s.size+int64(b.Size), max(s.newest, b.MaxTime)
	p.batches, p.end = append(p.batches, b), b.Last+1
}

func maxTimestampOf(b *scenario.Batch) int64 {
	greatest := int64(noTimestamp)
	for _, one := range b.Records {
		greatest = max(greatest, one.Time)
	}
	return greatest
}

// activeSegment returns the last segment, or nil.
func (p *partition) activeSegment() *segment {
	if len(p.segments) == 0 {
		return nil
	}
	return &p.segments[len(p.segments)-1]
}

// shouldRoll reports whether a batch with this size and maximum timestamp starts a new segment.
func (p *partition) shouldRoll(size, time int64) bool {
	s, age := p.activeSegment(), p.intConfig("segment.ms")
	if p.isCompacted() {
		age = min(age, p.intConfig("max.compaction.lag.ms"))
	}
	return s == nil || s.size+size > p.intConfig("internal.segment.bytes") || s.first != noTimestamp && time-s.first > age
}

func (p *partition) advanceStart(to int64) {
	p.start = max(p.start, to)
	p.segments = slices.DeleteFunc(p.segments, func(s segment) bool { return s.end <= p.start })
	p.batches = p.batchesBetween(p.start, p.end)
}

// batchesBetween returns the batches whose last offset is in [from, limit).
func (p *partition) batchesBetween(from, limit int64) []scenario.Batch {
	return slices.DeleteFunc(slices.Clone(p.batches), func(b scenario.Batch) bool { return b.Last < from || b.Last >= limit })
}

// readLimit returns the last stable offset for read_committed, and the log end offset otherwise.
func (p *partition) readLimit(readCommitted bool) int64 {
	for _, t := range p.transactions {
		if readCommitted && t.marker == noMarker {
			return t.first
		}
	}
	return p.end
}

// transactionOf returns the transaction that a batch belongs to, or nil.
func (p *partition) transactionOf(b *scenario.Batch) *transaction {
	for _, t := range p.transactions {
		if b.Transactional && b.Producer.ID == t.producer && t.first <= b.First && b.First < t.marker {
			return t
		}
	}
	return nil
}

func (p *partition) isAborted(b *scenario.Batch) bool {
	t := p.transactionOf(b)
	return t != nil && t.aborted
}

// bytesFrom returns the total size of the segments that end after offset.
func (p *partition) bytesFrom(offset int64) (size int64) {
	for _, s := range p.segments {
		if s.end > offset {
			size += s.size
		}
	}
	return size
}
