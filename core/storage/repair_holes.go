package storage

import (
	"slices"

	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
)

// hole is the part of a segment file that belongs to a corrupt range.
type hole struct {
	base, end record.Offset
	from, to  uint32 // file positions
	// isIntact means that the file has valid batches there after all: a read error was transient, or
	// a crash came between a repair and its checkpoint.
	isIntact bool
	newest   newestRecord // only if isIntact
}

// newestRecord is the max timestamp of some batches, and the last offset of the batch that has it.
type newestRecord struct {
	timestamp int64
	offset    record.Offset
	isSet     bool
}

func (n *newestRecord) add(h *record.Header) {
	if h.Count > 0 && (!n.isSet || h.MaxTimestamp > n.timestamp) {
		*n = newestRecord{h.MaxTimestamp, h.LastOffset(), true}
	}
}

// locatedHoles caches the holes of a segment, so that retries do not scan it again.
type locatedHoles struct {
	segment *logSegment
	guard   guard
	corrupt corrupt.Ranges
	expires task.Instant
	holes   []hole
}

// cachedHoles returns the segment's holes, if they were located recently and nothing has changed.
func (lr *logRepairer) cachedHoles(s *logSegment) (holes []hole, ok bool) {
	lr.located = slices.DeleteFunc(lr.located, func(c locatedHoles) bool {
		return c.guard.isStale() || c.expires <= lr.log.directory.env.Loop.Now() || !slices.Equal(c.corrupt, lr.log.corrupt)
	})
	for _, c := range lr.located {
		if c.segment == s {
			return c.holes, true
		}
	}
	return nil, false
}

// locateHoles returns the holes of a segment in ascending order. Requires: its corrupt ranges are
// below the synced end. Errors: errStale, I/O errors.
func (lr *logRepairer) locateHoles(t *task.Task, s *logSegment) ([]hole, error) {
	l := lr.log
	holes, ok := lr.cachedHoles(s)
	if ok {
		return holes, nil
	}
	sc := &scanner{guard: l.guard(), segment: s, readSize: l.scanBytes(), bypassCache: true}
	if err := l.indexer().ensure(t, s); err != nil {
		return nil, err
	}
	before := slices.Clone(l.corrupt)
	first, last := before.Within(s.base, s.end)
	sc.seek(first - 1)
	next := hole{base: s.base} // begins after the last valid batch
	isPlaced := sc.position == 0
	endAt := func(end record.Offset, position uint32) {
		if next.end, next.to = end, position; isPlaced && next.from < next.to && next.base < end {
			holes = append(holes, next)
		}
	}
	err := sc.scan(t, func(h *record.Header, _ []byte) bool {
		endAt(h.BaseOffset, sc.position)
		next, isPlaced = hole{base: h.EndOffset(), from: sc.position + uint32(h.Length)}, true
		if before.At(h.BaseOffset) != nil {
			holes = appendIntact(holes, h)
		}
		return h.EndOffset() < last
	}, nil)
	if err != nil {
		return nil, err
	}
	if sc.checkStale() != nil || !slices.Equal(before, l.corrupt) {
		return nil, errStale
	}
	if next.base < last {
		endAt(sc.nextOffset, sc.position)
	}
	expires := t.Loop().Now().Add(l.directory.env.Knobs.Duration(simhook.KnobHoleRescanInterval))
	lr.located = append(lr.located, locatedHoles{s, sc.guard, before, expires, holes})
	return holes, nil
}

// appendIntact adds a valid batch of a corrupt range.
func appendIntact(holes []hole, h *record.Header) []hole {
	if n := len(holes); n == 0 || !holes[n-1].isIntact {
		holes = append(holes, hole{base: h.BaseOffset, isIntact: true})
	}
	last := &holes[len(holes)-1]
	last.end = h.EndOffset()
	last.newest.add(h)
	return holes
}
