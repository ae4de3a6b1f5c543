package record

import (
	"encoding/binary"
	"math"
)

// DeleteHorizon is the attribute of a batch whose base timestamp is the time after which compaction
// may remove its tombstones (KIP-534).
const DeleteHorizon Attributes = 64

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
