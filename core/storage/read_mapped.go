package storage

import (
	"errors"
	"slices"
	"sort"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/placement"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// mapRange memory-maps a synced range of a segment and verifies it in place. isPositioned means
// that the scanner is at the offset's batch, and previous is the range before it, if any. ok is
// false if the caller must fall back to the scanner, which handles corruption. Errors: errStale.
func (sc *scanner) mapRange(
	t *task.Task, r *cachedRange, offset record.Offset, isPositioned bool, previous loadedRange,
) (ok bool, err error) {
	l, s, d := sc.log, sc.segment, sc.log.directory
	if s.mayHaveGaps || !sc.isSegmentFinal() && s.index == nil {
		return false, nil
	}
	original := *sc
	defer func() {
		if !ok {
			*sc = original
		}
	}()
	ends := previous.nextEnds
	if len(ends) == 0 || previous.readSize != sc.readSize {
		if ends = sc.seekRange(t, offset, isPositioned); len(ends) == 0 {
			return false, sc.checkStale()
		}
	}
	from, to, err := sc.widenRange(t, sc.position, ends[0])
	if err != nil || sc.checkStale() != nil {
		return false, sc.checkStale() // the scanner meets any other error again
	}
	file, err := sc.openSegment(t)
	if err != nil {
		return false, nil //nolint:nilerr // the scanner reads the file next and reports the error
	}
	if l.corrupt.Overlaps(s.base, s.end) { // a repair may write to the file
		d.files.release(file)
		return false, nil
	}
	s.viewsInFlight++
	v, err := file.View(int64(from), int(to-from), sc.verifierAt(from).inspect).Wait(t)
	s.viewsInFlight--
	d.files.release(file)
	if err != nil {
		return false, nil //nolint:nilerr // the scanner reads the file next and reports the error
	}
	found := v.Found().(*verifiedRange)
	batches := batchesIn(found.batches, sc.position-from, ends[0]-from)
	isPlaced, _ := sc.matchesEntries(t, placement.BlockOf(from), found.entries) // the scanner meets an error again
	if sc.guard.isStale() {
		v.Release()
		return false, errStale
	}
	if !isPlaced {
		batches = nil
	}
	first := len(batches)
	for i := range batches {
		b := &batches[i]
		if sc.validatePlacement(b.base, b.end, b.epoch) != nil {
			first = len(batches)
			break
		}
		if b.end > offset {
			first = min(first, i)
		}
		sc.position, sc.nextOffset = from+b.to, b.end
	}
	if first == len(batches) || batches[first].base > offset { // see unverifiedSkip
		v.Release()
		return false, nil
	}
	r.memory, r.batches, r.mapping = v.Bytes(), batches[first:], v
	l.reads.remember(loadedRange{
		base: r.base(), end: r.end(), from: from + r.batches[0].from, to: sc.position,
		readSize: sc.readSize, nextEnds: endsAfter(ends, sc.position),
	})
	return true, nil
}

// batchesIn returns the batches between two positions, or nil unless both are boundaries of batches.
func batchesIn(all []cachedBatch, from, to uint32) []cachedBatch {
	i := sort.Search(len(all), func(i int) bool { return all[i].from >= from })
	j := sort.Search(len(all), func(i int) bool { return all[i].to >= to })
	if i > j || j == len(all) || all[i].from != from || all[j].to != to {
		return nil
	}
	return all[i : j+1]
}

// isSegmentFinal reports whether the segment is closed, and all of it is synced.
func (sc *scanner) isSegmentFinal() bool {
	l, s := sc.log, sc.segment
	return s.sealed && s.end < l.End() && s.end <= l.offsets.SyncedEnd()
}

// settledBytes returns the size of the segment's synced prefix without its last block, which the
// next append writes again.
func (sc *scanner) settledBytes() uint32 {
	l, s := sc.log, sc.segment
	size := s.size
	if synced := l.offsets.SyncedEnd(); synced < s.end {
		size = 0
		if b := l.tail.withBase(synced); b != nil && synced > s.base {
			size = b.position
		}
	}
	return size &^ (env.BlockBytes - 1)
}

// maxRangeBoundaries is the number of range ends that one index lookup collects.
const maxRangeBoundaries = 64

// seekRange positions the scanner at or before the offset, unless it is there already. It returns
// the end positions of the next ranges, so that the index need not stay in memory, or nil if the
// index cannot be used or no range can be mapped.
func (sc *scanner) seekRange(t *task.Task, offset record.Offset, isPositioned bool) (ends []uint32) {
	l, s := sc.log, sc.segment
	// The spacing is slightly less than the read size, because a range starts before a boundary and
	// its memory size is a power of two.
	spacing := uint32(sc.readSize - sc.readSize/8)
	position, nextOffset, size, base := sc.position, sc.nextOffset, s.size, s.base
	var next segment.Entry
	inspect := func(x *segment.Index) { // runs again if the index must be reread
		if !isPositioned {
			position, nextOffset, next = 0, base, entryAfter(x, offset)
			if at, last, ok := x.Lookup(offset); ok && at < size {
				position, nextOffset = at, -1-last
			}
		}
		ends = rangeEnds(x, position, size, spacing)
	}
	if s.index != nil {
		inspect(&s.index.Index)
	} else if !l.indexer().withMapped(t, s, inspect) {
		return nil
	}
	if !sc.isSegmentFinal() {
		settled := sc.settledBytes()
		ends = slices.DeleteFunc(ends, func(end uint32) bool { return end > settled })
	}
	sc.position, sc.nextOffset = position, nextOffset
	if len(ends) == 0 || sc.checkStale() != nil || sc.skipToEntry(t, next, offset) != nil {
		return nil
	}
	return endsAfter(ends, sc.position)
}

// rangeEnds returns the end positions of the ranges from a position on. The segment is divided at
// fixed intervals, and a range ends before the batch that crosses the next division. All readers
// therefore use the same ranges wherever they start, and the disk layer can share its mappings
// among them.
func rangeEnds(x *segment.Index, at, size, spacing uint32) (ends []uint32) {
	for at < size && len(ends) < maxRangeBoundaries {
		end := size
		for border := (at/spacing + 1) * spacing; border < size; border += spacing {
			if position := x.LookupPosition(border); position > at {
				end = position
				break
			}
		}
		ends = append(ends, end)
		at = end
	}
	return ends
}

// endsAfter drops the range ends up to the position.
func endsAfter(ends []uint32, position uint32) []uint32 {
	for len(ends) > 0 && ends[0] <= position {
		ends = ends[1:]
	}
	return ends
}

// withMapped memory-maps the offset index of a closed segment and passes it to the callback,
// off the event loop. It reports whether the index matches its checksum.
func (ix logIndexer) withMapped(t *task.Task, s *logSegment, inspect func(x *segment.Index)) bool {
	if s.indexSums.offsetEntries == 0 {
		x := segment.WrapOffsetIndex(s.base, nil)
		inspect(&x)
		return s.indexSums.offsetSum == 0
	}
	d, want, base := ix.log.directory, s.indexSums.offsetSum, s.base
	file, err := d.files.acquire(t, ix.log.dir.filePath(s, segment.OffsetIndex), env.OpenExisting)
	if err != nil {
		return false
	}
	defer d.files.release(file)
	v, err := file.View(0, int(s.indexSums.offsetEntries)*segment.EntryBytes, func(p []byte) (any, error) {
		x := segment.WrapOffsetIndex(base, p)
		if sum, _ := x.Sums(); sum != want {
			return nil, errCorruptIndex
		}
		inspect(&x)
		return nil, nil
	}).Wait(t)
	if err != nil {
		return false
	}
	v.Release()
	d.env.Probe.Hit(simhook.ProbeIndexLoaded)
	return true
}

// errCorruptIndex aborts a lookup in an index that fails its checksum. The index is then rebuilt.
var errCorruptIndex = errors.New("the index is corrupt")
