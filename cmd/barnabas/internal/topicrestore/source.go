package topicrestore

import (
	"bytes"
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

	predecessorPoint string // a point with an earlier topic of this name, which the user may mean

	offsetLogs, shareLogs []sourceLog // of the internal topics with the groups' positions
}

func (s *source) hasOffsets() bool {
	return slices.ContainsFunc(s.logs, func(l sourceLog) bool { return l.end > l.start })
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
}

// chunk is the unit in which a log is read. Its batches may have records before its range.
type chunk struct {
	offsetRange
	bytes int64
	read  func() ([]byte, error)
}

// batch is a record batch of a source.
type batch struct {
	record.Header
	data []byte
}

// forEachBatch calls visit for the batches that overlap a range.
func forEachBatch(data []byte, in offsetRange, visit func(*batch) error) error {
	for len(data) > 0 {
		h, err := record.ParseHeader(data) // the chunk's checksum was verified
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
