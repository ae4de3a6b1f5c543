package storage

import (
	"encoding/binary"
	"slices"
	"sort"

	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// loadedRange records where a range was in its segment file. A reader that continues after the
// range needs no index, which would point to the previous batch, and after a crash would first have
// to be rebuilt. The record is valid until the log is invalidated.
type loadedRange struct {
	base, end record.Offset
	from, to  uint32   // file positions of base and end
	readSize  int      // the read size that was requested
	nextEnds  []uint32 // if the range was mapped, the end positions of the next ranges of that read size
}

// maxLoadedRanges is the number of loadedRanges that a log keeps, for all of its readers.
const maxLoadedRanges = 32

// remember records a range that was loaded, and forgets the oldest one if there are too many.
func (rd *logReader) remember(r loadedRange) {
	if len(rd.loaded) == maxLoadedRanges {
		rd.loaded = slices.Delete(rd.loaded, 0, 1)
	}
	rd.loaded = append(rd.loaded, r)
}

// rangeBefore returns the newest loadedRange that ends at the offset.
func (rd *logReader) rangeBefore(offset record.Offset) (loadedRange, bool) {
	for _, r := range slices.Backward(rd.loaded) {
		if r.end == offset {
			return r, true
		}
	}
	return loadedRange{}, false
}

// seekBatch positions the scanner at the batch that contains the offset, or shortly before it. It
// returns an I/O error or errStale.
func (sc *scanner) seekBatch(t *task.Task, offset record.Offset) error {
	l, s := sc.log, sc.segment
	// After a crash the active segment has no index, and a rebuild reads up to 1 GiB. Followers
	// fetch near the log end, where the tail has the positions.
	if s.index == nil {
		if b := l.indexer().activeTailBatch(s, offset); b != nil {
			sc.position, sc.nextOffset = b.position, b.base
			return nil
		}
		for _, r := range l.reads.loaded {
			if r.base <= offset && offset < r.end {
				sc.position, sc.nextOffset = r.from, r.base
				return nil
			}
		}
		if err := l.indexer().ensure(t, s); err != nil {
			return err
		}
	}
	sc.seek(offset)
	return sc.skipToEntry(t, entryAfter(&s.index.Index, offset), offset)
}

// entryAfter returns the first index entry whose last offset is above the given one, or the zero
// entry.
func entryAfter(x *segment.Index, offset record.Offset) segment.Entry {
	entries, _ := x.Len()
	if n := sort.Search(entries, func(i int) bool { return x.Entry(i).Last > offset }); n < entries {
		return x.Entry(n)
	}
	return segment.Entry{}
}

// skipToEntry moves the scanner on to an index entry if that entry's batch contains the offset. The
// index lacks base offsets, so a lookup usually returns the batch before, which may be large. It
// returns an I/O error or errStale.
func (sc *scanner) skipToEntry(t *task.Task, e segment.Entry, offset record.Offset) error {
	near := uint32(sc.readSize / wastedReadDivisor)
	if x := sc.segment.index; x != nil && x.isSampled() { // the offset is rarely in the batch of a sampled entry
		near = max(near, sc.log.indexer().sampleSpacing())
	}
	if e.Position <= sc.position+near || e.Position >= sc.limit() {
		return nil
	}
	probe := scanner{guard: sc.guard, segment: sc.segment, position: e.Position}
	defer probe.free()
	if err := probe.refill(t, record.HeaderBytes); err != nil {
		return err
	}
	if p := probe.buffered(); len(p) >= record.HeaderBytes && record.Offset(binary.BigEndian.Uint64(p)) <= offset {
		sc.skip = unverifiedSkip{isPending: true, offset: offset, position: sc.position, nextOffset: sc.nextOffset}
		sc.position, sc.nextOffset = e.Position, -1-e.Last
	}
	return nil
}

// unverifiedSkip is where the scanner was before skipToEntry, which trusts a header that may be
// from a misdirected read.
type unverifiedSkip struct {
	isPending  bool
	offset     record.Offset // the one that is sought
	position   uint32
	nextOffset record.Offset
}

// undoWrongSkip moves the scanner back if the first valid batch after a skip begins above the offset,
// because the scan would pass over the batch that contains it. It reports whether the scanner moved.
func (sc *scanner) undoWrongSkip() bool {
	skip := sc.skip
	sc.skip.isPending = false
	if !skip.isPending || sc.header.BaseOffset <= skip.offset {
		return false
	}
	sc.free()
	sc.position, sc.nextOffset = skip.position, skip.nextOffset
	return true
}
