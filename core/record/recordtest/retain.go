// Package recordtest rewrites batches in memory, for tests. It is the reference for compaction, which
// streams records instead (core/internal/recordstream).
package recordtest

import (
	"encoding/binary"

	"barnabas/core/record"
)

// Retained holds the records of a batch that survive compaction.
type Retained struct {
	Records      []byte // with their original deltas
	Count        int32
	MaxTimestamp int64 // record.NoTimestamp if no record is left
}

// walk is record.Walk, and also passes each record's encoding, including its length.
func walk(records []byte, count int32, visit func(r *record.Record, encoded []byte)) error {
	return record.Walk(records, count, func(r *record.Record) error {
		length, n := binary.Varint(records)
		visit(r, records[:n+int(length)])
		records = records[n+int(length):]
		return nil
	})
}

// Retain appends the records that keep accepts to dst. records is the bytes after an uncompressed
// batch's header. The Record is reused.
func Retain(dst, records []byte, h *record.Header, keep func(*record.Record) bool) (Retained, error) {
	left := Retained{Records: dst, MaxTimestamp: record.NoTimestamp}
	err := walk(records, h.Count, func(r *record.Record, encoded []byte) {
		if keep(r) {
			left.Records = append(left.Records, encoded...)
			left.Count++
			left.MaxTimestamp = max(left.MaxTimestamp, h.BaseTimestamp+r.TimestampDelta)
		}
	})
	return left, err
}

// Rebase appends the records to dst with timestamp deltas for a base timestamp that has increased by
// shift. Their absolute timestamps are unchanged.
func Rebase(dst, records []byte, count int32, shift int64) ([]byte, error) {
	err := walk(records, count, func(r *record.Record, encoded []byte) {
		_, lengthBytes := binary.Varint(encoded)
		attributes, fields := encoded[lengthBytes], encoded[lengthBytes+1:]
		_, deltaBytes := binary.Varint(fields)
		body := binary.AppendVarint([]byte{attributes}, r.TimestampDelta-shift)
		body = append(body, fields[deltaBytes:]...)
		dst = append(binary.AppendVarint(dst, int64(len(body))), body...)
	})
	return dst, err
}
