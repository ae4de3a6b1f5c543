package archive

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"barnabas/core/record"
)

// This file applies rule J43 to a damaged chunk. A valid CRC does not suffice, because it does not cover
// the base offset, a record can contain a serialized batch, and a misdirected write leaves intact batches
// in the wrong place. So a batch is kept only if the chunk's bounds or a neighbor support its offsets,
// and nothing with more support contradicts them.

// Part is a range of a damaged chunk's offsets, which is either intact or lost.
type Part struct {
	Base, End int64
	// Batches is nil if the offsets are lost. The leader epochs are unverified, because no CRC covers them.
	Batches       []byte
	MayLackMarker bool // a transaction marker may be among the lost batches
}

// IsLost reports whether the part's records cannot be restored.
func (p Part) IsLost() bool { return p.Batches == nil }

// markerBytes is the size of every transaction marker.
var markerBytes = len(record.AppendMarker(nil, record.Marker{}, 0, 0, 0))

// Salvage divides the offsets of a damaged chunk into parts, in order and without gaps. As in an intact
// chunk, the first batch may begin below the chunk's base.
func (p Piece) Salvage() (parts []Part) {
	previous := extent{end: p.Base}
	addLoss := func(next extent) {
		if previous.end < next.base {
			parts = append(parts, Part{Base: previous.end, End: next.base, MayLackMarker: p.mayHoldMarker(previous.to, next.from)})
		}
	}
	for _, r := range confirmRuns(p.findRuns()) {
		addLoss(r.extent)
		parts = append(parts, Part{Base: max(r.base, p.Base), End: r.end, Batches: p.Batches[r.from:r.to:r.to]})
		previous = r.extent
	}
	addLoss(extent{from: int(p.Bytes), base: p.End})
	return parts
}

// extent places the offsets in [base, end) at the bytes in [from, to) of a chunk.
type extent struct {
	from, to  int
	base, end int64
}

// mayPrecede reports whether both extents can be right, if next comes later in the chunk.
func (e extent) mayPrecede(next extent) bool {
	return e.end == next.base || e.end < next.base && e.to < next.from
}

// batchRun is a sequence of batches with valid CRCs, whose bytes and offsets are adjacent.
type batchRun struct {
	extent
	batches int
	support support
}

// support is the evidence for the offsets of a run, in ascending strength.
type support int

const (
	unsupported      support = iota
	supportOfBatches         // its own batches agree
	supportOfHeader          // the headers of damaged neighbors agree with its position and its offsets
	supportOfBound           // it begins or ends the chunk, at the chunk's offset
)

// findRuns returns the runs that have support and are not inside a record.
func (p Piece) findRuns() (runs []batchRun) {
	boundary := 0      // where the headers so far place the next batch
	var damaged extent // what the header of the batch before the boundary claims, if that batch is damaged
	for at := 0; at < len(p.Batches); {
		r := p.runAt(at)
		if r.batches == 0 {
			h, ok := p.headerAt(at)
			if ok && at == boundary {
				damaged, boundary = h, h.to
			}
			at++
			if ok && p.isContinued(h) {
				at = h.to // its length is confirmed, so no batch begins inside it
			}
			continue
		}
		at, r.support = r.to, p.supportOf(r, boundary, damaged)
		// A supported run with the offsets after the damaged batch shows that the damage is in its length.
		isInDamaged := r.to <= damaged.to && r.base != damaged.end && r.support != supportOfBound
		isNested := r.from != boundary && (isInDamaged || p.isRecordField(r.extent))
		isInChunk := (r.base >= p.Base || r.from == 0) && r.end > max(r.base, p.Base) && r.end <= p.End
		isCandidate := r.support != unsupported && isInChunk && !isNested
		if isCandidate {
			runs = append(runs, r)
		}
		if isCandidate || r.from == boundary {
			damaged, boundary = extent{}, r.to
		}
	}
	return runs
}

func (p Piece) supportOf(r batchRun, boundary int, damaged extent) support {
	followsDamaged := damaged.to > 0 && r.base == damaged.end
	switch {
	case r.from == 0 && r.base == p.Base, r.to == int(p.Bytes) && r.end == p.End:
		return supportOfBound
	case r.from == boundary && (followsDamaged || p.isContinued(r.extent)):
		return supportOfHeader
	case r.batches > 1:
		return supportOfBatches
	}
	return unsupported
}

// confirmRuns returns, in order, the runs that contradict none with more support, or with as much
// support and more bytes.
func confirmRuns(runs []batchRun) (confirmed []batchRun) {
	slices.SortStableFunc(runs, func(a, b batchRun) int {
		return cmp.Or(cmp.Compare(b.support, a.support), cmp.Compare(b.to-b.from, a.to-a.from))
	})
	for _, r := range runs {
		i, _ := slices.BinarySearchFunc(confirmed, r.from, func(c batchRun, from int) int { return cmp.Compare(c.from, from) })
		fitsPrevious := i == 0 || confirmed[i-1].mayPrecede(r.extent)
		fitsNext := i == len(confirmed) || r.mayPrecede(confirmed[i].extent)
		if fitsPrevious && fitsNext {
			confirmed = slices.Insert(confirmed, i, r)
		}
	}
	return confirmed
}

// runAt returns the longest run that begins at a position. It may have no batches.
func (p Piece) runAt(at int) batchRun {
	r := batchRun{extent: extent{from: at, to: at}}
	for {
		h, ok := p.headerAt(r.to)
		if !ok || r.batches > 0 && h.base != r.end {
			return r
		}
		if _, err := record.Check(p.Batches[r.to:]); err != nil {
			return r
		}
		if r.batches == 0 {
			r.base = h.base
		}
		r.to, r.end, r.batches = h.to, h.end, r.batches+1
	}
}

// The positions of fields in a batch's header.
const (
	lengthAt          = 8
	leaderEpochAt     = 12
	magicAt           = 16
	lastOffsetDeltaAt = 23
)

// headerAt returns what the header at a position claims, if a batch of the chunk could have that header.
// Unlike record.ParseHeader, it accepts a batch that is truncated or has other invalid fields.
func (p Piece) headerAt(at int) (h extent, ok bool) {
	const magic = 2
	if at+record.HeaderBytes > len(p.Batches) || p.Batches[at+magicAt] != magic {
		return extent{}, false
	}
	header := p.Batches[at:]
	length := leaderEpochAt + int64(binary.BigEndian.Uint32(header[lengthAt:]))
	base := int64(binary.BigEndian.Uint64(header))
	end := base + int64(binary.BigEndian.Uint32(header[lastOffsetDeltaAt:])) + 1
	return extent{at, at + int(length), base, end}, length >= record.HeaderBytes && int64(at)+length <= p.Bytes
}

// isContinued reports whether the next header, or else the chunk's end, has the extent's end offset.
func (p Piece) isContinued(e extent) bool {
	if e.to == int(p.Bytes) {
		return e.end == p.End
	}
	hasOffset := e.to+lengthAt <= len(p.Batches) && e.end > p.Base && e.end < p.End
	return hasOffset && int64(binary.BigEndian.Uint64(p.Batches[e.to:])) == e.end
}

// isRecordField reports whether the extent's size precedes it, as for a record's key, value or header.
func (p Piece) isRecordField(e extent) bool {
	return bytes.HasSuffix(p.Batches[:e.from], binary.AppendVarint(nil, int64(e.to-e.from)))
}

// mayHoldMarker reports whether a transaction marker may have been among the bytes in [from, to). None
// was if their headers divide them into batches of other sizes.
func (p Piece) mayHoldMarker(from, to int) bool {
	for at := from; ; {
		h, ok := p.headerAt(at)
		if !ok || h.to > min(to, len(p.Batches)) || h.to-h.from == markerBytes {
			return true
		}
		if h.to == to {
			return false
		}
		at = h.to
	}
}
