package record

import (
	"encoding/binary"
	"math"
)

// DeleteHorizon is the attribute of a batch whose base timestamp is the time after which compaction
// may remove its tombstones (KIP-534).
const DeleteHorizon Attributes = 64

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

// Append appends a batch with this header to dst. records is the bytes after the header, compressed
// as the attributes say. The length and the CRC are recomputed.
func (h *Header) Append(dst, records []byte) []byte {
	be := binary.BigEndian
	at := len(dst)
	dst = be.AppendUint64(dst, uint64(h.BaseOffset))
	dst = be.AppendUint32(dst, uint32(HeaderBytes-logOverhead+len(records)))
	dst = be.AppendUint32(dst, uint32(h.LeaderEpoch))
	dst = append(dst, 2, 0, 0, 0, 0)
	dst = be.AppendUint16(dst, uint16(h.Attributes))
	dst = be.AppendUint32(dst, uint32(h.LastOffsetDelta))
	dst = be.AppendUint64(dst, uint64(h.BaseTimestamp))
	dst = be.AppendUint64(dst, uint64(h.MaxTimestamp))
	dst = be.AppendUint64(dst, uint64(h.ProducerID))
	dst = be.AppendUint16(dst, uint16(h.ProducerEpoch))
	dst = be.AppendUint32(dst, uint32(h.BaseSequence))
	dst = be.AppendUint32(dst, uint32(h.Count))
	dst = append(dst, records...)
	be.PutUint32(dst[at+17:], Checksum(dst[at+21:]))
	return dst
}

// AppendEmpty appends empty batches that span the offsets to dst. One is enough unless the range
// exceeds the maximum offset delta.
func AppendEmpty(dst []byte, from, end Offset, epoch LeaderEpoch) []byte {
	for from < end {
		to := min(end, from+math.MaxInt32)
		dst = append(dst, Empty(from, to, epoch)...)
		from = to
	}
	return dst
}
