package api

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"strconv"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// deadLetterForm is how a dead letter is encoded. Each form is the fallback for a single record
// that is too large in the previous one.
type deadLetterForm int

const (
	deadLetterPlain      deadLetterForm = iota
	deadLetterCompressed                // with zstd
	deadLetterReference                 // only the __dlq.errors headers, which locate the original record
)

const (
	// maxDeadLetterRecordBytes bounds the memory for one decompressed record. A larger one gets a
	// reference.
	maxDeadLetterRecordBytes = 64 << 20
	deadLetterZstdLevel      = 3
)

// encode builds l.batch from as many dead records of the source batch as fit into l.maxBytes, and
// at least one. It lowers l.last to the last offset that the batch covers. It runs off the event
// loop and streams the source, which may be far larger when decompressed.
func (l *deadLetterBatch) encode(w *workerScratch, source []byte, h *record.Header, now int64) (err error) {
	var stream io.Reader = bytes.NewReader(source[record.HeaderBytes:h.Length])
	if codec := h.Attributes.Codec(); codec != int(compress.None) {
		defer w.decoder.Close()
		if stream, err = w.decoder.Open(codec, source[record.HeaderBytes:h.Length], compress.Unbounded); err != nil {
			return err
		}
	}
	records, b, size := bufio.NewReader(stream), record.NewBuilder(nil, 0, -1), record.HeaderBytes
	l.batch, l.count = nil, 0
	for range h.Count {
		r, length, err := peekRecord(records)
		if err != nil {
			return err
		}
		offset := h.BaseOffset + record.Offset(r.OffsetDelta)
		if offset > l.last {
			break
		}
		if offset < l.first {
			if _, err := records.Discard(length); err != nil {
				return err
			}
			continue
		}
		if l.named != nil && !l.named.CopiesRecord {
			if _, err := records.Discard(length); err != nil {
				return err
			}
			length = 0
		}
		added := l.headers(offset)
		size += length + deadLetterOverhead(added)
		if b.Count() > 0 && (size > l.maxBytes || length > maxDeadLetterRecordBytes) {
			l.last = offset - 1
			break
		}
		if length > maxDeadLetterRecordBytes {
			l.form = deadLetterReference
		}
		switch {
		case length == 0: // only headers
			if l.rules.KeyRequired {
				r.Value = []byte{} // not a tombstone
			}
		case l.form == deadLetterReference:
			r.Value = []byte{} // not null, which would be a tombstone
			added = append(added, deadLetterHeader("omitted.bytes", strconv.Itoa(length)))
		default:
			if r, err = readRecord(records, length); err != nil {
				return err
			}
		}
		timestamp := h.BaseTimestamp + r.TimestampDelta
		if l.named != nil { // Kafka's dead letters keep only the key and the value
			timestamp, r.Headers = now, nil
		} else if skewOf(&l.rules, timestamp, now) != skewNone {
			timestamp = now
		}
		if r.Key == nil && l.rules.KeyRequired {
			r.Key = fmt.Appendf(nil, "%s-%d@%d", l.source.partition.Topic, l.source.partition.ID, offset)
		}
		b.AppendWith(timestamp, r.Key, r.Value, append(r.Headers, added...))
		if l.form != deadLetterPlain {
			l.last = offset
			break
		}
	}
	if l.count = b.Count(); l.count == 0 {
		return nil
	}
	if l.batch = b.Finish(0); l.form == deadLetterCompressed {
		l.batch, err = compressBatch(w, l.batch)
	}
	return err
}

// headers returns the headers that identify the original record and the reason.
func (l *deadLetterBatch) headers(offset record.Offset) []record.RecordHeader {
	return []record.RecordHeader{
		deadLetterHeader("topic", l.source.partition.Topic),
		deadLetterHeader("partition", strconv.Itoa(int(l.source.partition.ID))),
		deadLetterHeader("offset", strconv.FormatInt(int64(offset), 10)),
		deadLetterHeader("group", l.source.key.Group),
		deadLetterHeader("delivery.count", strconv.Itoa(int(l.dead.DeliveryCount))),
		deadLetterHeader("message", fmt.Sprintf("%v; member %.100s had it last", l.dead.Reason, l.dead.Member)),
	}
}

func deadLetterHeader(name, value string) record.RecordHeader {
	return record.RecordHeader{Key: "__dlq.errors." + name, Value: []byte(value)}
}

// deadLetterOverhead estimates by how much a dead letter is larger than its record.
func deadLetterOverhead(added []record.RecordHeader) int {
	n := 2 * binary.MaxVarintLen64
	for _, h := range added {
		n += len(h.Key) + len(h.Value) + 4
	}
	return n
}

// peekRecord returns the deltas of the next record and its encoded length, without consuming it.
func peekRecord(records *bufio.Reader) (r record.Record, length int, err error) {
	p, err := records.Peek(3*binary.MaxVarintLen64 + 1)
	if err != nil && err != io.EOF {
		return r, 0, err
	}
	head := bytes.NewReader(p)
	size, err := binary.ReadVarint(head)
	if err != nil || size < 0 || size > math.MaxInt32 {
		return r, 0, fmt.Errorf("%w: record length %d", record.ErrInvalid, size)
	}
	length = len(p) - head.Len() + int(size)
	_, _ = head.ReadByte() // the attributes; if they are missing, the next read fails
	if r.TimestampDelta, err = binary.ReadVarint(head); err != nil {
		return r, 0, err
	}
	delta, err := binary.ReadVarint(head)
	r.OffsetDelta = int32(delta)
	return r, length, err
}

// readRecord consumes the next record, which has the given encoded length.
func readRecord(records io.Reader, length int) (r record.Record, err error) {
	p := make([]byte, length)
	if _, err = io.ReadFull(records, p); err != nil {
		return r, err
	}
	err = record.Walk(p, 1, func(parsed *record.Record) error {
		r = *parsed
		return nil
	})
	return r, err
}

func compressBatch(w *workerScratch, batch []byte) ([]byte, error) {
	h, err := record.ParseHeader(batch)
	if err != nil {
		return nil, err
	}
	records := batch[record.HeaderBytes:]
	packed, err := w.encoder.Append(bytes.Clone(batch[:record.HeaderBytes]), compress.Zstd, deadLetterZstdLevel,
		bytes.NewReader(records), int64(len(records)), 2*maxDeadLetterRecordBytes)
	if err != nil {
		return nil, err
	}
	record.Repack(packed, &h, int(compress.Zstd))
	return packed, nil
}
