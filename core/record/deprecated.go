package record

import "encoding/binary"

// This file keeps former exported names compiling.

// Deprecated: Use DecompressedBytes.
func (in *Inspector) OpenedBytes() int64 { return in.DecompressedBytes() }

// Deprecated: Use Summary.
type Look = Summary

// Deprecated: Use Decompressor.
type Opener = Decompressor

// The broker does not use the rest of this file: compaction streams records instead
// (core/internal/recordstream), and its tests compare the results.

// Retained holds the records of a batch that survive compaction.
type Retained struct {
	Records       []byte // with their original deltas
	Count         int32
	MaxTimestamp  int64 // NoTimestamp if no record is left
	HasTombstones bool
}

// Retain appends the records that keep accepts to dst. records is the bytes after an uncompressed
// batch's header. The Record is reused. Errors: ErrInvalid.
func Retain(dst, records []byte, h *Header, keep func(*Record) bool) (Retained, error) {
	r := Retained{Records: dst, MaxTimestamp: NoTimestamp}
	var one Record
	for range h.Count {
		rest, err := parseRecord(records, &one)
		if err != nil {
			return r, err
		}
		if keep(&one) {
			r.Records = append(r.Records, records[:len(records)-len(rest)]...)
			r.Count++
			r.MaxTimestamp = max(r.MaxTimestamp, h.BaseTimestamp+one.TimestampDelta)
			r.HasTombstones = r.HasTombstones || one.Value == nil
		}
		records = rest
	}
	return r, nil
}

// Rebase appends the records to dst with timestamp deltas adjusted for a base timestamp that has
// increased by greater. Their absolute timestamps are unchanged. Errors: ErrInvalid.
func Rebase(dst, records []byte, count int32, greater int64) ([]byte, error) {
	var one Record
	for range count {
		rest, err := parseRecord(records, &one)
		if err != nil {
			return dst, err
		}
		_, n := binary.Varint(records)
		body := records[n : len(records)-len(rest)]
		_, delta := binary.Varint(body[1:])
		after := body[1+delta:] // the rest of the record is unchanged
		var moved [binary.MaxVarintLen64]byte
		written := binary.PutVarint(moved[:], one.TimestampDelta-greater)
		dst = binary.AppendVarint(dst, int64(1+written+len(after)))
		dst = append(dst, body[0])
		dst = append(dst, moved[:written]...)
		dst = append(dst, after...)
		records = rest
	}
	return dst, nil
}
