package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// mapRange has the disk show a run of a closed segment, and check it there. known says that the offset's batch stands where the last run
// ended. ok is false where the scanner has to read it: it knows what to do about damage. Errors: errStale.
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
		return false, nil //nolint:nilerr // the scanner reads the file next, and reports what is wrong with it
	}
	v, err := file.View(int64(sc.position), int(end-sc.position), verifyBatches).Wait(t)
	d.files.release(file)
	if err != nil {
		return false, nil //nolint:nilerr // the scanner reads the file next, and reports what is wrong with it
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

// rangeBoundaries is what a look into the index of a closed segment has told: where to begin, and where the runs from there on end. So the index
// itself need not be in memory.
type rangeBoundaries struct {
	segment *logSegment
	version uint64
	spacing uint32 // see add

	position   uint32
	nextOffset record.Offset // as a scanner's
	ends       []uint32
}

// maxRangeBoundaries is for how many runs one look is enough.
const maxRangeBoundaries = 64

// seekRange moves to where the offset is to be looked for, and returns where the run from there on ends.
func (sc *scanner) seekRange(t *task.Task, offset record.Offset, known bool) (end uint32, ok bool) {
	l, s := sc.log, sc.segment
	g := &l.reads.boundaries
	// The ends are a little closer to each other than what is wanted at once: a run begins before one, and its memory is a power of two.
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
		fresh.ends = nil // it may be called again, when the index has to be read anew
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

// add notes where runs end: before the batch that goes beyond the next of the borders that divide a segment. So whoever reads the
// segment comes to the same runs, wherever he began, and the disk can keep them for all.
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

// withMappedIndex has the disk show the offset index of a closed segment to look, apart from the loop. It says whether the index is what
// was written.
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

// errCorruptIndex ends a look into an index that is not what was written: it is built anew.
var errCorruptIndex = errors.New("the index is damaged")

// verifyBatches checks batches that lie one behind the other (rule A4), and lists them.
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
