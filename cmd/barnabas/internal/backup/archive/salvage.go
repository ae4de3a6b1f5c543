package archive

import "barnabas/core/record"

// Salvaged is what is left of a damaged chunk. The leader epochs of its batches are unverified, because
// a batch's CRC does not cover them.
type Salvaged struct {
	Before, After     []byte // intact batches
	LostBase, LostEnd int64  // the offsets between them, of which there may be none
	MayLackMarker     bool   // a transaction marker may be among the lost batches
}

// markerBytes is the size of every transaction marker.
var markerBytes = len(record.AppendMarker(nil, record.Marker{}, 0, 0, 0))

// Salvage returns the intact batches at both ends of a damaged chunk. A batch's CRC does not cover its
// base offset either, so only batches that are adjacent to the chunk's bounds can be trusted.
func (p Piece) Salvage() Salvaged {
	s := Salvaged{LostBase: p.Base, LostEnd: p.End}
	if size, base, end := intactRun(p.Batches); size > 0 && base == p.Base && end <= p.End {
		s.Before, s.LostBase = p.Batches[:size], end
	}
	lost := p.Batches[len(s.Before):]
	for at := 0; at < len(lost); {
		size, base, end := intactRun(lost[at:])
		isWholeChunk := size == len(p.Batches) // its first batch may begin below the log's start
		if at+size == len(lost) && end == p.End && (base >= s.LostBase || isWholeChunk) {
			lost, s.After, s.LostEnd = lost[:at], lost[at:], max(base, s.LostBase)
			break
		}
		at += max(size, 1)
	}
	h, err := record.ParseHeader(lost)
	isOneDataBatch := err == nil && h.Length == len(lost) && h.Length != markerBytes && int64(len(p.Batches)) == p.Bytes
	s.MayLackMarker = s.LostBase < s.LostEnd && !isOneDataBatch
	return s
}

// intactRun returns the size and the offsets of the intact, adjacent batches with which data begins.
func intactRun(data []byte) (size int, base, end int64) {
	const magicAt, magic = 16, 2
	for size+magicAt < len(data) && data[size+magicAt] == magic {
		h, err := record.Check(data[size:])
		if err != nil || size > 0 && int64(h.BaseOffset) != end {
			break
		}
		if size == 0 {
			base = int64(h.BaseOffset)
		}
		size, end = size+h.Length, int64(h.EndOffset())
	}
	return size, base, end
}
