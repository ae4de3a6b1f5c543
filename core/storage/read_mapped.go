package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// show has the disk show a run of a closed segment, and check it there. known says that the offset's batch stands where the last run
// ended. ok is false where the scanner has to read it: it knows what to do about damage. Errors: errChanged.
func (sc *scanner) show(t *task.Task, r *run, offset record.Offset, known bool) (ok bool, err error) {
	l, s, d := sc.log, sc.segment, sc.log.directory
	if !s.sealed || s.gaps || s.end >= l.end || s.end > l.saved {
		return false, nil
	}
	begun := *sc
	defer func() {
		if !ok {
			*sc = begun
		}
	}()
	end, ok := sc.guided(t, offset, known)
	if !ok {
		return false, nil
	}
	file, err := d.files.take(t, l.path(s), env.OpenExisting)
	if err != nil {
		return false, nil //nolint:nilerr // the scanner reads the file next, and reports what is wrong with it
	}
	v, err := file.View(int64(sc.at), int(end-sc.at), lookAtBatches).Wait(t)
	d.files.release(file)
	if err != nil {
		return false, nil //nolint:nilerr // the scanner reads the file next, and reports what is wrong with it
	}
	if l.cuts != sc.cuts || d.logs.At(l.Number) != l {
		v.Release()
		return false, errChanged
	}
	batches := v.Found().([]coldBatch)
	from, first := sc.at, len(batches)
	for i := range batches {
		b := &batches[i]
		if sc.belongs(b.base, b.end, b.epoch) != nil {
			first = len(batches)
			break
		}
		if b.end > offset {
			first = min(first, i)
		}
		sc.at, sc.next = from+b.to, b.end
	}
	if first == len(batches) {
		v.Release()
		return false, nil
	}
	r.memory, r.batches, r.view = v.Bytes(), batches[first:], v
	l.reading.next, l.reading.place = r.end(), place{s, sc.at, sc.cuts}
	d.cold.add(r)
	l.readAhead(r)
	return true, nil
}

// guide is what a look into the index of a closed segment has told: where to begin, and where the runs from there on end. So the index
// itself need not be in memory.
type guide struct {
	segment *logSegment
	cuts    uint64
	apart   uint32 // see add

	at   uint32
	next record.Offset // as a scanner's
	ends []uint32
}

// guideRuns is for how many runs one look is enough.
const guideRuns = 64

// guided moves to where the offset is to be looked for, and returns where the run from there on ends.
func (sc *scanner) guided(t *task.Task, offset record.Offset, known bool) (end uint32, ok bool) {
	l, s := sc.log, sc.segment
	g := &l.reading.guide
	// The ends are a little closer to each other than what is wanted at once: a run begins before one, and its memory is a power of two.
	apart := uint32(sc.want - sc.want/8)
	if known {
		sc.at, sc.next = l.reading.place.at, offset
		if g.segment == s && g.cuts == sc.cuts && g.apart == apart {
			for _, end := range g.ends {
				if end > sc.at {
					return end, true
				}
			}
		}
	}
	fresh := guide{segment: s, cuts: sc.cuts, apart: apart, at: sc.at, next: sc.next}
	size, base := s.size, s.base
	look := func(x *segment.Index) {
		fresh.ends = nil // it may be called again, when the index has to be read anew
		if !known {
			fresh.at, fresh.next = 0, base
			if position, last, ok := x.Lookup(offset); ok && position < size {
				fresh.at, fresh.next = position, -1-last
			}
		}
		fresh.add(x, size)
	}
	if s.index != nil {
		look(s.index)
	} else if !l.lookIntoIndex(t, s, look) {
		return 0, false
	}
	if len(fresh.ends) == 0 {
		return 0, false
	}
	sc.at, sc.next, l.reading.guide = fresh.at, fresh.next, fresh
	return fresh.ends[0], true
}

// add notes where runs end: before the batch that goes beyond the next of the borders that divide a segment. So whoever reads the
// segment comes to the same runs, wherever he began, and the disk can keep them for all.
func (g *guide) add(x *segment.Index, size uint32) {
	for at := g.at; at < size && len(g.ends) < guideRuns; {
		end := size
		for border := (at/g.apart + 1) * g.apart; border < size; border += g.apart {
			if position := x.LookupPosition(border); position > at {
				end = position
				break
			}
		}
		g.ends = append(g.ends, end)
		at = end
	}
}

// lookIntoIndex has the disk show the offset index of a closed segment to look, apart from the loop. It says whether the index is what
// was written.
func (l *Log) lookIntoIndex(t *task.Task, s *logSegment, look func(x *segment.Index)) bool {
	if s.indexes.offsetEntries == 0 {
		x := segment.LookInto(s.base, nil)
		look(&x)
		return s.indexes.offsetSum == 0
	}
	d, want, base := l.directory, s.indexes.offsetSum, s.base
	file, err := d.files.take(t, l.fileOf(s, segment.OffsetIndex), env.OpenExisting)
	if err != nil {
		return false
	}
	defer d.files.release(file)
	v, err := file.View(0, int(s.indexes.offsetEntries)*segment.EntryBytes, func(p []byte) (any, error) {
		x := segment.LookInto(base, p)
		if sum, _ := x.Sums(); sum != want {
			return nil, errIndex
		}
		look(&x)
		return nil, nil
	}).Wait(t)
	if err != nil {
		return false
	}
	v.Release()
	d.env.Probe.Sometimes(env.MarkIndexLoaded)
	return true
}

// errIndex ends a look into an index that is not what was written: it is built anew.
var errIndex = errors.New("the index is damaged")

// lookAtBatches checks batches that lie one behind the other (rule A4), and lists them.
func lookAtBatches(p []byte) (any, error) {
	var found []coldBatch
	for at := 0; at < len(p); {
		h, err := record.Check(p[at:])
		if err != nil {
			return nil, err
		}
		end := at + int(h.Length)
		found = append(found, coldBatch{h.BaseOffset, h.EndOffset(), uint32(at), uint32(end), h.LeaderEpoch})
		at = end
	}
	return found, nil
}
