package api

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"barnabas/core/compress"
	"barnabas/core/internal/recordstream"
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

const deadLetterZstdLevel = 3

// deadLetterLayout describes a batch of dead letters as pieces of the source batch.
type deadLetterLayout struct {
	header record.Header
	pieces []recordstream.Piece
	bytes  int64 // of all pieces
}

// encode builds l.batch from as many dead records of the source batch as fit into l.maxBytes, and
// at least one. It lowers l.last to the last offset that the batch covers. It runs off the event
// loop and streams the records (rule A8). Errors: compress.ErrOutput if the batch would exceed limit.
func (l *deadLetterBatch) encode(w *workerScratch, source []byte, h *record.Header, now int64, limit int) error {
	defer w.decoder.Close()
	w.reader.Open(&w.decoder, source, h)
	layout := l.layOut(&w.reader, h, now)
	l.batch, l.count = nil, int(layout.header.Count)
	if l.count == 0 || w.reader.Err() != nil {
		return w.reader.Err()
	}
	codec := compress.None
	if l.form == deadLetterCompressed {
		codec = compress.Zstd
	}
	w.reader.Open(&w.decoder, source, h)
	stream := w.reader.Splice(layout.nextPiece)
	records, err := w.encoder.Append(nil, codec, deadLetterZstdLevel, stream, layout.bytes, limit-record.HeaderBytes)
	if err == nil {
		layout.header.Attributes = record.Attributes(codec)
		l.batch = layout.header.Append(nil, records)
	}
	return err
}

func (y *deadLetterLayout) nextPiece() (next recordstream.Piece, ok bool) {
	if len(y.pieces) == 0 {
		return next, false
	}
	next, y.pieces = y.pieces[0], y.pieces[1:]
	return next, true
}

// layOut chooses the records of the batch.
func (l *deadLetterBatch) layOut(records *recordstream.Reader, h *record.Header, now int64) (y deadLetterLayout) {
	y.header = record.Header{LeaderEpoch: -1, ProducerID: record.NoProducer, ProducerEpoch: -1, BaseSequence: -1}
	for r := (recordstream.Head{}); records.Next(&r); {
		offset := h.BaseOffset + record.Offset(r.OffsetDelta)
		if offset > l.last {
			break
		}
		if offset < l.first {
			continue
		}
		timestamp := h.BaseTimestamp + r.TimestampDelta
		if l.named != nil || skewOf(&l.rules, timestamp, now) != skewNone {
			timestamp = now
		}
		if !y.add(timestamp, l.fields(records, &r, offset), l.maxBytes) {
			l.last = offset - 1
			break
		}
		if l.form != deadLetterPlain {
			l.last = offset
			break
		}
	}
	return y
}

// add adds a record, unless it is not the first and the batch would exceed maxBytes.
func (y *deadLetterLayout) add(timestamp int64, fields []recordstream.Piece, maxBytes int) bool {
	h, size := &y.header, int64(0)
	if h.Count == 0 {
		h.BaseTimestamp, h.MaxTimestamp = timestamp, timestamp
	}
	for _, f := range fields {
		size += f.Len()
	}
	head := recordstream.Head{TimestampDelta: timestamp - h.BaseTimestamp, OffsetDelta: h.Count}
	first := recordstream.Piece{Prefix: head.Append(nil, size)}
	total := y.bytes + first.Len() + size
	if h.Count > 0 && record.HeaderBytes+total > int64(maxBytes) {
		return false
	}
	y.pieces, y.bytes = append(append(y.pieces, first), fields...), total
	h.LastOffsetDelta, h.Count, h.MaxTimestamp = h.Count, h.Count+1, max(h.MaxTimestamp, timestamp)
	return true
}

// fields reads the current record, and returns the key, value and headers of its dead letter.
func (l *deadLetterBatch) fields(records *recordstream.Reader, r *recordstream.Head, offset record.Offset) []recordstream.Piece {
	isKeyless := records.Field(nil)
	key := recordstream.Piece{From: r.KeyAt, To: records.Position()}
	records.Field(nil)
	value := recordstream.Piece{From: key.To, To: records.Position()}
	headerCount := records.Varint()
	headers, added := recordstream.Piece{From: records.Position(), To: r.End}, l.headers(offset)

	literal := func(p []byte) recordstream.Piece { return recordstream.Piece{Prefix: appendRecordField(nil, p)} }
	null, empty := literal(nil), literal([]byte{})
	switch hasOnlyHeaders := l.named != nil && !l.named.CopiesRecord; {
	case hasOnlyHeaders && l.rules.KeyRequired:
		isKeyless, value = true, empty // null would be a tombstone
	case hasOnlyHeaders:
		key, value = null, null
	case l.form == deadLetterReference:
		isKeyless, key, value = true, null, empty
		added = append(added, deadLetterHeader("omitted.bytes", strconv.FormatInt(r.End-r.Start, 10)))
	}
	if l.named != nil || l.form == deadLetterReference { // Kafka's dead letters keep only the key and the value
		headers, headerCount = recordstream.Piece{}, 0
	}
	if isKeyless && l.rules.KeyRequired {
		key = literal(fmt.Appendf(nil, "%s-%d@%d", l.source.partition.Topic, l.source.partition.ID, offset))
	}
	headers.Prefix = binary.AppendVarint(nil, headerCount+int64(len(added)))
	var suffix []byte
	for _, h := range added {
		suffix = appendRecordField(appendRecordField(suffix, []byte(h.Key)), h.Value)
	}
	return []recordstream.Piece{key, value, headers, {Prefix: suffix}}
}

// appendRecordField appends a key or a value, which is null if it is nil.
func appendRecordField(dst, p []byte) []byte {
	if p == nil {
		return binary.AppendVarint(dst, -1)
	}
	return append(binary.AppendVarint(dst, int64(len(p))), p...)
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
