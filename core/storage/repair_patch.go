package storage

import (
	"errors"
	"fmt"

	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// errOtherLayout means that the donors' batches are not known to be the bytes that the hole had.
var errOtherLayout = errors.New("the other replicas have compacted or deleted other records")

// errPartialCopy means that all donors have responded, and that their batches cannot be placed.
var errPartialCopy = errors.New("only part of a range has a copy")

// patchWritesFactor is the size of a patch relative to a write of writeback.
const patchWritesFactor = 4

// patch is consecutive batches, and their place in a segment file.
type patch struct {
	base, end record.Offset
	position  uint32
	bytes     []byte
	headers   []record.Header

	needsConfirmation bool
}

func (p *patch) endPosition() int64 { return int64(p.position) + int64(len(p.bytes)) }

// holePatcher fills one hole from front to back.
type holePatcher struct {
	*repair
	segment     *logSegment
	hole        hole
	pending     patch
	isCompacted bool // the hole must be filled by one patch
	isUnplaced  bool // pending.position is unknown, because no donor has an earlier batch
}

// patchHole writes the batches that the donors have into a hole, for bringOnline. Errors:
// errOtherLayout; errStale; I/O errors; why a batch that may have a copy is still missing.
func (r *repair) patchHole(t *task.Task, s *logSegment, h hole) (unknown error) {
	l := r.log
	if h.isIntact {
		return r.bringOnline(t, s, h)
	}
	if h.end <= l.LocalStart() { // a rewrite drops deleted batches, and needs no donor for that
		return errOtherLayout
	}
	if len(r.donors) == 0 {
		return nil
	}
	p := &holePatcher{repair: r, segment: s, hole: h, isCompacted: r.mayBeCompacted(s)}
	p.pending = patch{base: h.base, end: h.base, position: h.from}
	for p.pending.end < h.end {
		m, err := r.fetchWithStore(t, repairRequest{from: max(p.pending.end, l.LocalStart()), end: h.end})
		switch {
		case err != nil:
		case len(m.headers) > 0:
			err = p.add(t, &m)
		default:
			err = p.skip(t, &m)
		}
		if m.unknown != nil {
			unknown = m.unknown
		}
		if errors.Is(err, errPartialCopy) && unknown != nil {
			return unknown
		}
		if err != nil {
			return err
		}
	}
	return unknown
}

// add takes a donor's batches, and writes them once there are enough.
func (p *holePatcher) add(t *task.Task, m *donation) error {
	next := &p.pending
	if p.isUnplaced {
		return fmt.Errorf("%w: offset %d has a copy, but the batch before it has none", errPartialCopy, next.end)
	}
	for h, batch := range m.each {
		// A gap may be an accepted loss, after which the replicas agree only if each of them merges.
		isGap := h.Count == 0 && h.ProducerID == record.NoProducer
		if h.BaseOffset != next.end || isGap {
			return errOtherLayout
		}
		p.isCompacted = p.isCompacted || !hasAllRecords(h)
		next.needsConfirmation = next.needsConfirmation || p.needsConfirmation(h, &m.donorState)
		next.end, next.bytes, next.headers = h.EndOffset(), append(next.bytes, batch...), append(next.headers, *h)
	}
	switch {
	case p.isCompacted && (next.base != p.hole.base || p.hole.to-p.hole.from > p.maxCompactedBytes()):
		return errOtherLayout
	case next.end == p.hole.end && next.endPosition() == int64(p.hole.to):
		return p.flush(t)
	case next.end >= p.hole.end || next.endPosition() >= int64(p.hole.to):
		return errOtherLayout
	case !p.isCompacted && len(next.bytes) >= patchWritesFactor*p.log.directory.writeback.writeBytes:
		return p.flush(t)
	case !p.isCompacted && p.log.directory.env.Probe.Chance(simhook.BuggifyPatchEarly):
		return p.flush(t)
	}
	return nil
}

// skip continues after batches that no donor has.
func (p *holePatcher) skip(t *task.Task, m *donation) error {
	next := &p.pending
	if p.isCompacted && len(next.bytes) > 0 {
		return fmt.Errorf("%w: offset %d has none, and a compacted range is not repaired in part", errPartialCopy, next.end)
	}
	if err := p.flush(t); err != nil {
		return err
	}
	p.isUnplaced = p.isUnplaced || p.isCompacted || next.end < p.log.LocalStart() ||
		m.holeBytes == 0 || m.holeBytes >= p.hole.to-next.position
	*next = patch{base: m.next, end: m.next, position: next.position + m.holeBytes}
	return nil
}

// flush writes the pending batches, which stay offline.
func (p *holePatcher) flush(t *task.Task) error {
	l, done := p.log, p.pending
	if len(done.bytes) == 0 {
		return nil
	}
	if err := p.await(t, "mapped reads", func() bool { return p.segment.viewsInFlight == 0 }); err != nil {
		return err
	}
	p.pending = patch{base: done.end, end: done.end, position: uint32(done.endPosition())}
	return p.withFiles(t, func(t *task.Task) error {
		if err := p.write(t, p.segment, p.hole, &done); err != nil {
			return err
		}
		var newest newestRecord
		for i := range done.headers {
			h := &done.headers[i]
			if k := l.tail.search(h.BaseOffset); k < len(l.tail) && l.tail[k].base == h.BaseOffset {
				l.tail[k].maxTimestamp = h.MaxTimestamp
			}
			newest.add(h)
		}
		p.patched = append(p.patched, hole{base: done.base, end: done.end, isIntact: true, newest: newest})
		l.dir.exported, l.repairer().located = false, nil
		l.lastBlock.ForgetTrim()
		l.markChanged()
		p.hole.from = p.pending.position
		p.reconcileChecksums(t, p.segment, &done)
		return nil
	})
}

// bringOnline ends the corruption of holes whose batches the segment file has durably. Only the next
// checkpoint records that: if a crash or errStale comes first, the next repair finds them intact.
//
// It aborts the log's reads and drops the segment's index, whose rebuild reads the whole segment. So
// it runs once for all patches of a segment, or no such read would complete during the repair.
func (r *repair) bringOnline(t *task.Task, s *logSegment, holes ...hole) error {
	if len(holes) == 0 {
		return nil
	}
	return r.withFiles(t, func(*task.Task) error {
		l := r.log
		for _, h := range holes {
			r.markRepaired(s, h.base, h.end, h.newest)
		}
		s.index, s.indexSums, s.sealed = nil, indexSums{}, false
		l.invalidate()
		r.guard, l.repairer().located = l.guard(), nil
		return nil
	})
}

func (r *repair) markRepaired(s *logSegment, base, end record.Offset, newest newestRecord) {
	l := r.log
	l.corrupt = l.corrupt.Without(base, end)
	for i := l.tail.search(base); i < len(l.tail) && l.tail[i].end <= end; i++ {
		l.tail[i].lost, l.tail[i].quarantined, l.tail[i].unreadable = false, false, false
	}
	// The timestamps may have been computed without these batches.
	isNewer := func(timestamp int64, offset record.Offset) bool {
		return newest.isSet && (newest.timestamp > timestamp || newest.timestamp == timestamp && newest.offset < offset)
	}
	if isNewer(s.maxTimestamp, s.maxTimestampOffset) {
		s.maxTimestamp, s.maxTimestampOffset = newest.timestamp, newest.offset
	}
	if isNewer(s.syncedMaxTimestamp, s.syncedMaxTimestampOffset) {
		s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = newest.timestamp, newest.offset
	}
}

// maxCompactedBytes limits a hole in a compacted log that is patched. Only its total size shows
// whether the donors' batches fit, so it is collected in memory first.
func (p *holePatcher) maxCompactedBytes() uint32 {
	return uint32(p.log.directory.env.Knobs.Of(simhook.KnobCompactedPatchBytes))
}
