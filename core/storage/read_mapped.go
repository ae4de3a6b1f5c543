package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// mapRange memory-maps a range of a closed segment and verifies it in place. known means that the
// offset's batch starts where the previous range ended. ok is false if the caller must fall back to
// the scanner, which handles corruption. Errors: errStale.
func (sc *scanner) mapRange(t *task.Task, r *cachedRange, offset record.Offset, known bool) (ok bool, err error) {
	l, s, d := sc.log, sc.segment, sc.log.directory
	if !s.sealed || s.mayHaveGaps || s.end >= l.end || s.end > l.writeback.syncedEnd {
		return false, nil
	}
	original := *sc
	defer func() {
		if !ok {
			*sc = original
		}
	}()
	end, ok := sc.seekRange(t, offset, known)
	if !ok {
		return false, nil
	}
	file, err := d.files.acquire(t, l.path(s), env.OpenExisting)
	if err != nil {
		return false, nil //nolint:nilerr // the scanner reads the file next and reports the error
	}
	v, err := file.View(int64(sc.position), int(end-sc.position), verifyBatches).Wait(t)
	d.files.release(file)
	if err != nil {
		return false, nil //nolint:nilerr // the scanner reads the file next and reports the error
	}
	if l.version != sc.version || d.logs.At(l.Number) != l {
		v.Release()
		return false, errStale
	}
	batches := v.Found().([]cachedBatch)
	from, first := sc.position, len(batches)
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
	if first == len(batches) {
		v.Release()
		return false, nil
	}
	r.memory, r.batches, r.mapping = v.Bytes(), batches[first:], v
	l.reads.nextOffset, l.reads.nextPosition = r.end(), filePosition{s, sc.position, sc.version}
	d.readCache.add(r)
	l.readAhead(r)
	return true, nil
}

// rangeBoundaries caches the result of one lookup in a closed segment's index: a start position and
// the ends of the ranges after it. The index itself then need not be in memory.
type rangeBoundaries struct {
	segment *logSegment
	version uint64
	spacing uint32 // the distance between boundaries that the lookup used, in bytes

	position   uint32
	nextOffset record.Offset // same encoding as scanner.nextOffset
	ends       []uint32
}

// maxRangeBoundaries is the number of range ends that one index lookup collects.
const maxRangeBoundaries = 64

// seekRange positions the scanner at or before the offset and returns the end position of the range
// that starts there.
func (sc *scanner) seekRange(t *task.Task, offset record.Offset, known bool) (end uint32, ok bool) {
	l, s := sc.log, sc.segment
	g := &l.reads.boundaries
	// The spacing is slightly less than the read size, because a range starts before a boundary and
	// its memory size is a power of two.
	spacing := uint32(sc.readSize - sc.readSize/8)
	if known {
		sc.position, sc.nextOffset = l.reads.nextPosition.position, offset
		if g.segment == s && g.version == sc.version && g.spacing == spacing {
			for _, end := range g.ends {
				if end > sc.position {
					return end, true
				}
			}
		}
	}
	fresh := rangeBoundaries{
		segment: s, version: sc.version, spacing: spacing, position: sc.position,
		nextOffset: sc.nextOffset,
	}
	size, base := s.size, s.base
	inspect := func(x *segment.Index) {
		fresh.ends = nil // the callback runs again if the index must be reread
		if !known {
			fresh.position, fresh.nextOffset = 0, base
			if position, last, ok := x.Lookup(offset); ok && position < size {
				fresh.position, fresh.nextOffset = position, -1-last
			}
		}
		fresh.add(x, size)
	}
	if s.index != nil {
		inspect(s.index)
	} else if !l.withMappedIndex(t, s, inspect) {
		return 0, false
	}
	if len(fresh.ends) == 0 {
		return 0, false
	}
	sc.position, sc.nextOffset, l.reads.boundaries = fresh.position, fresh.nextOffset, fresh
	return fresh.ends[0], true
}

// add records range ends. The segment is divided at fixed intervals, and a range ends before the
// batch that crosses the next division. All readers therefore use the same ranges wherever they
// start, and the disk layer can share its mappings among them.
func (g *rangeBoundaries) add(x *segment.Index, size uint32) {
	for at := g.position; at < size && len(g.ends) < maxRangeBoundaries; {
		end := size
		for border := (at/g.spacing + 1) * g.spacing; border < size; border += g.spacing {
			if position := x.LookupPosition(border); position > at {
				end = position
				break
			}
		}
		g.ends = append(g.ends, end)
		at = end
	}
}

// withMappedIndex memory-maps the offset index of a closed segment and passes it to the callback,
// off the event loop. It reports whether the index matches its checksum.
func (l *Log) withMappedIndex(t *task.Task, s *logSegment, inspect func(x *segment.Index)) bool {
	if s.indexSums.offsetEntries == 0 {
		x := segment.WrapOffsetIndex(s.base, nil)
		inspect(&x)
		return s.indexSums.offsetSum == 0
	}
	d, want, base := l.directory, s.indexSums.offsetSum, s.base
	file, err := d.files.acquire(t, l.filePath(s, segment.OffsetIndex), env.OpenExisting)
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
	d.env.Probe.Sometimes(env.ProbeIndexLoaded)
	return true
}

// errCorruptIndex aborts a lookup in an index that fails its checksum. The index is then rebuilt.
var errCorruptIndex = errors.New("the index is corrupt")

// verifyBatches verifies consecutive batches (rule A4) and lists them.
func verifyBatches(p []byte) (any, error) {
	var found []cachedBatch
	for at := 0; at < len(p); {
		h, err := record.Check(p[at:])
		if err != nil {
			return nil, err
		}
		end := at + int(h.Length)
		found = append(found, cachedBatch{h.BaseOffset, h.EndOffset(), uint32(at), uint32(end), h.LeaderEpoch})
		at = end
	}
	return found, nil
}
