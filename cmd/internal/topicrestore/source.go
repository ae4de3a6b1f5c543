package topicrestore

import (
	"bytes"
	"context"
	"slices"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// source is a topic in a restore point.
type source struct {
	point    string
	topic    string
	topicID  protocol.UUID
	replicas int16
	configs  map[string]string
	logs     []sourceLog // by partition

	predecessorPoints []string // one for each earlier topic of this name, which the user may mean; newest first
	gaps              []string // what the topic may have had at the time of --until, and this point lacks

	offsetLogs, shareLogs []sourceLog // of the internal topics with the groups' positions
}

func (s *source) hasOffsets() bool {
	return slices.ContainsFunc(s.logs, func(l sourceLog) bool { return l.end > l.start })
}

// hasSameOffsets reports whether other is the same topic with the same start and end offsets.
func (s *source) hasSameOffsets(other *source) bool {
	isSame := func(a, b sourceLog) bool { return a.offsetRange == b.offsetRange }
	return other != nil && s.topicID == other.topicID && slices.EqualFunc(s.logs, other.logs, isSame)
}

func (s *source) isUnfinishedRestore() bool { return parseStamp(s.configs[stampConfig]) != noStamp }

// offsetRange is the offsets in [start, end).
type offsetRange struct{ start, end int64 }

func (r offsetRange) contains(offset int64) bool { return offset >= r.start && offset < r.end }

// sourceLog is a partition in a restore point.
type sourceLog struct {
	name string
	offsetRange
	chunks []chunk
	open   func() (chunkReader, error) // begins a pass
}

// chunk is the unit in which a log is read. Its batches may have records before its range.
type chunk struct {
	offsetRange
	bytes int64
}

// chunkReader returns the parts of the log's chunk with an index, in order.
type chunkReader func(index int) ([]part, error)

// part is a range of a chunk that is either intact or lost.
type part struct {
	offsetRange
	batches       []byte
	damage        error // not nil if the part is lost
	mayLackMarker bool  // a transaction marker may be among the lost batches
}

// forEachPart calls visit for the parts of the log, limited to the offsets from its start to *end, which
// visit may lower. It calls onRead after each chunk.
func (l sourceLog) forEachPart(ctx context.Context, end *int64, onRead func(bytes int64), visit func(part) error) error {
	read, err := l.open()
	if err != nil {
		return err
	}
	for i, c := range l.chunks {
		if err := ctx.Err(); err != nil || c.start >= *end {
			return err
		}
		if c.start >= c.end {
			continue
		}
		parts, err := read(i)
		if err != nil {
			return err
		}
		for _, p := range parts {
			p.start, p.end = max(p.start, c.start), min(p.end, *end)
			if p.start >= p.end {
				continue
			}
			if err := visit(p); err != nil {
				return err
			}
		}
		onRead(c.bytes)
	}
	return nil
}

// batch is a record batch of a source.
type batch struct {
	record.Header
	data []byte
}

// forEachBatch calls visit for the batches that overlap a range.
func forEachBatch(data []byte, in offsetRange, visit func(*batch) error) error {
	for len(data) > 0 {
		h, err := record.ParseHeader(data) // the chunk's or the batch's checksum was verified
		if err != nil {
			return err
		}
		if int64(h.EndOffset()) > in.start && int64(h.BaseOffset) < in.end {
			if err := visit(&batch{h, data[:h.Length]}); err != nil {
				return err
			}
		}
		data = data[h.Length:]
	}
	return nil
}

// sourceRecord is a record of a source. It is valid only during the call that receives it.
type sourceRecord struct {
	*record.Record
	offset, timestamp int64
	codec             compress.Codec
}

// size returns an upper bound of the record's uncompressed size in a batch.
func (r sourceRecord) size() int {
	size := recordOverhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += recordOverhead + len(h.Key) + len(h.Value)
	}
	return size
}

// decoder reads the records of batches, and reuses its memory.
type decoder struct {
	codecs compress.Decoder
	buffer bytes.Buffer
}

// forEachRecord calls visit for the batch's records in a range.
func (d *decoder) forEachRecord(b *batch, in offsetRange, visit func(sourceRecord) error) error {
	records, codec := b.data[record.HeaderBytes:], compress.Codec(b.Attributes.Codec())
	if b.Count == 0 {
		return nil
	}
	if codec != compress.None {
		stream, err := d.codecs.Open(int(codec), records, compress.Unbounded)
		if err != nil {
			return err
		}
		defer d.codecs.Close()
		d.buffer.Reset()
		if _, err := d.buffer.ReadFrom(stream); err != nil {
			return err
		}
		records = d.buffer.Bytes()
	}
	return record.Walk(records, b.Count, func(r *record.Record) error {
		offset, timestamp := int64(b.BaseOffset)+int64(r.OffsetDelta), b.BaseTimestamp+r.TimestampDelta
		if b.Attributes.IsLogAppendTime() {
			timestamp = b.MaxTimestamp
		}
		if !in.contains(offset) {
			return nil
		}
		return visit(sourceRecord{r, offset, timestamp, codec})
	})
}
