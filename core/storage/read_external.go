package storage

import (
	"encoding/binary"

	"barnabas/core/record"
)

// AddExternal adds batches that are not in a log's memory, with the limits of Log.Read, starting
// with the first that ends above from. p holds whole, verified batches and must never change. It
// returns the position of the first batch that exceeds a limit, or len(p). Call Flush after the
// last call.
func (s *Slice) AddExternal(p []byte, from, limit record.Offset, bytesMax int, whole bool) int {
	const lengthAt, lastOffsetDeltaAt = 8, 23
	owner := &noopPin{}
	for at := 0; at < len(p); {
		batch := p[at : at+12+int(binary.BigEndian.Uint32(p[at+lengthAt:]))]
		base := record.Offset(binary.BigEndian.Uint64(batch))
		end := base + record.Offset(binary.BigEndian.Uint32(batch[lastOffsetDeltaAt:])) + 1
		v := batchView{base: base, end: end, bytes: batch, from: uint32(at), pin: owner}
		switch {
		case end <= from:
		case end > limit:
			return at
		case s.Bytes+len(batch) > bytesMax && !(whole && len(s.pins) == 0):
			s.More = true
			return at
		case s.MergesEmpty:
			s.merge(v)
		default:
			s.add(v)
		}
		at += len(batch)
	}
	return len(p)
}

// Flush adds the empty batch that MergesEmpty has held back, if there is one.
func (s *Slice) Flush() {
	if s.pendingEmpty.pin != nil {
		s.add(s.pendingEmpty)
		s.pendingEmpty = batchView{}
	}
}
