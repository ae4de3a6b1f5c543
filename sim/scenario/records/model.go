package records

// The model knows the settings of each topic. Of each partition it knows the start, the end, the batches as a consumer must get them, the
// segments that these fall into, and the transactions. Every write is committed before the next step, so the end is the high watermark.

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
	headerBytes = 61 // of a batch
)

type topic struct {
	name       string
	id         protocol.UUID
	deleted    bool // it was deleted, or never made
	configs    map[string]string
	partitions []*partition
}

// intConfig returns a setting. One that is not set bounds nothing.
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

// codecFor returns the codec in which the topic keeps a batch that came in this one.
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
	batches       []scenario.Batch // that reach beyond the start; a Size of 0 is not known
	segments      []segment
	epochs        []epochStart // that have batches
	transactions  []*transaction
	producerSlots [producersPerPartition]producerModel
	compacted     bool // compaction may have been at work here
	lacksIndex    bool // Apache Kafka has left it without one of its indexes
}

type segment struct {
	base, end, size int64
	first, newest   int64 // the greatest timestamp of its first batch, and of all
}

type transaction struct {
	producer      int64
	first, marker int64 // offsets; the marker is open until there is one
	aborted       bool
	stable        int64 // the last stable offset after the marker
}

const noMarker = math.MaxInt64

func (p *partition) String() string { return p.name + "-" + strconv.Itoa(int(p.index)) }

// appendBatch appends a batch whose fields are right, but for its offsets and its greatest timestamp.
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

// activeSegment returns the segment that takes appends, or nil.
func (p *partition) activeSegment() *segment {
	if len(p.segments) == 0 {
		return nil
	}
	return &p.segments[len(p.segments)-1]
}

// shouldRoll says whether a batch of this size and greatest timestamp begins a segment.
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

// batchesBetween returns the batches from the one that holds an offset on, as far as they end below the limit.
func (p *partition) batchesBetween(from, limit int64) []scenario.Batch {
	return slices.DeleteFunc(slices.Clone(p.batches), func(b scenario.Batch) bool { return b.Last < from || b.Last >= limit })
}

// readLimit returns the last stable offset for a consumer of committed records, and the end for any other.
func (p *partition) readLimit(readCommitted bool) int64 {
	for _, t := range p.transactions {
		if readCommitted && t.marker == noMarker {
			return t.first
		}
	}
	return p.end
}

// transactionOf returns the transaction whose records a batch holds, or nil.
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

// bytesFrom returns the size of the segments that end beyond an offset.
func (p *partition) bytesFrom(offset int64) (size int64) {
	for _, s := range p.segments {
		if s.end > offset {
			size += s.size
		}
	}
	return size
}
