package storage

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
)

// A merge takes each batch from the replica that has the most of its records (rule S12). The offsets
// that no replica has are the partition's loss (rule S32). Neither depends on which replica merges,
// so all report the same loss and end with the same records. fuzz/explore/loss_test.go has the model.
//
// A gap replaces records in one case. A source that lacks some offsets may need a tombstone or a
// marker there, which another replica's compaction has dropped together with the older records. The
// source then yields to the others below those offsets. If the others cannot replace it, no source
// yields, and the offsets of the possible tombstones are part of the loss.

// merge combines consecutive segments of the log with the same offsets of the other replicas.
type merge struct {
	*repair
	sources     []*mergeSource // the first is the log itself
	absent      error          // why a replica is not among the sources
	isCompacted bool           // compaction may have made the replicas differ
	nextHold    task.Instant   // when holdSources is due
	scratch     filterScratch

	segments []*logSegment
	logEnd   record.Offset // when planning began
	txns     localTxns     // as of logEnd
}

// mergePlan is the result of one pass over the sources.
type mergePlan struct {
	segments []plannedSegment
	lost     corrupt.Ranges // the offsets that an operator must give up
	vacant   corrupt.Ranges // the offsets that get no batch, and at which some source has no gap
	markers  markerPlanner
	unknown  error // why a source could not tell whether it has an offset

	needsYielding bool // records come from a source that yields
	cleanEnd      record.Offset
}

// plannedSegment describes the merged version of a segment.
type plannedSegment struct {
	*logSegment
	digest    batchDigest
	isChanged bool
}

// batchDigest identifies a sequence of batches.
type batchDigest uint32

func (d *batchDigest) add(h *record.Header) {
	p := binary.BigEndian.AppendUint64(nil, uint64(*d)<<32|uint64(h.CRC))
	*d = batchDigest(record.Checksum(binary.BigEndian.AppendUint64(p, uint64(h.BaseOffset))))
}

// choice is the extent that a merge takes at an offset.
type choice struct {
	extent
	candidates []extent // one for each source that was read, beginning with the log's own
}

// isBetter reports whether a merge prefers e to another extent at the same offset.
func (e *extent) isBetter(other *extent) bool {
	if mutant.On(mutant.LossDecidedPerReplica) && other.kind == extentMissing && e.source.state.isCorrupt {
		return false
	}
	switch {
	case e.kind == extentMissing || other.kind == extentMissing:
		return e.kind > other.kind
	case e.isYielding() != other.isYielding():
		return other.isYielding()
	case e.hasAllRecords() != other.hasAllRecords():
		return e.hasAllRecords()
	}
	// Each of two compacted batches may have records that the other lacks. Only tombstones among those
	// can be the newest of their keys. The checksum makes all replicas break a tie alike.
	return cmp.Or(
		cmp.Compare(e.kind, other.kind),
		cmp.Compare(e.tombstones, other.tombstones),
		cmp.Compare(e.header.Count, other.header.Count),
		cmp.Compare(e.header.CRC, other.header.CRC),
	) > 0
}

// choose sets c to the best extent at an offset. It reads no further source once it has a whole batch.
func (m *merge) choose(t *task.Task, c *choice, at, end record.Offset) error {
	c.candidates = c.candidates[:0]
	next := end // the lowest offset at which a source has another extent
	for i, s := range m.sources {
		e, err := m.read(t, s, at, end)
		if err != nil {
			return err
		}
		c.candidates, next = append(c.candidates, e), min(next, e.end)
		if i == 0 || e.isBetter(&c.extent) {
			c.extent = e
		}
		if c.hasAllRecords() && !c.isYielding() {
			break
		}
	}
	if c.kind != extentBatch {
		c.end = next
	} else if c.end > end || c.header.BaseOffset < at && at > m.log.LocalStart() {
		return fmt.Errorf("another replica has other batch boundaries at offset %d", c.header.BaseOffset)
	}
	return nil
}

// walk visits the merged extents of a range of offsets, from the log start offset on.
func (m *merge) walk(t *task.Task, base, end record.Offset, visit func(*task.Task, *choice) error) error {
	for _, s := range m.sources {
		s.index, s.position = 0, 0
	}
	var c choice
	for at := max(base, m.log.LocalStart()); at < end; at = c.end {
		if t.Loop().Now() >= m.nextHold {
			if err := m.holdSources(t); err != nil {
				return err
			}
		}
		if err := m.choose(t, &c, at, end); err != nil {
			return err
		}
		if err := visit(t, &c); err != nil {
			return err
		}
	}
	return nil
}

// plan decides which sources yield, and returns what the segments then become. It writes nothing.
func (m *merge) plan(t *task.Task, segments []*logSegment) (*mergePlan, error) {
	l := m.log
	m.segments, m.logEnd, m.txns = slices.Clone(segments), l.End(), localTxnsOf(l)
	if err := m.await(t, "the log to be durable", func() bool { return l.DurableEnd() >= m.logEnd }); err != nil {
		return nil, err
	}
	union, err := m.planPass(t)
	var unproven corrupt.Ranges
	for _, s := range m.sources {
		unproven = append(unproven, s.unproven...)
	}
	// A source that yields may have supplied another's tombstone, so that one must yield in turn.
	p := union
	for err == nil && m.advanceYields() {
		p, err = m.planPass(t)
	}
	if err != nil || !p.needsYielding {
		return p, err
	}
	for _, s := range m.sources {
		s.yieldEnd = 0
	}
	union.lost = union.lost.Union(unproven)
	return union, nil
}

// advanceYields applies what the last pass has found, and reports whether a source yields further.
func (m *merge) advanceYields() (hasAdvanced bool) {
	for _, s := range m.sources {
		hasAdvanced = hasAdvanced || s.nextYieldEnd > s.yieldEnd
		s.yieldEnd, s.unproven = s.nextYieldEnd, nil
	}
	return hasAdvanced
}

func (m *merge) planPass(t *task.Task) (*mergePlan, error) {
	l := m.log
	p := &mergePlan{markers: markerPlanner{localTxns: m.txns}, cleanEnd: l.compaction.cleanEnd}
	for _, s := range m.segments {
		p.segments = append(p.segments, plannedSegment{logSegment: s, isChanged: l.corrupt.Overlaps(s.base, s.end)})
		err := m.walk(t, s.base, min(s.end, m.logEnd), func(_ *task.Task, c *choice) error {
			p.add(c)
			m.noteRemoval(c, p.markers.unended.Len() > 0)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return p, m.holdSources(t)
}

// add records the next extent of the last segment.
func (p *mergePlan) add(c *choice) {
	s, own := &p.segments[len(p.segments)-1], &c.candidates[0]
	if own.kind == extentMissing || c.kind != own.kind || c.header.CRC != own.header.CRC {
		s.isChanged, p.cleanEnd = true, min(p.cleanEnd, c.source.state.cleanEnd)
	}
	if !c.hasAllRecords() {
		for _, e := range c.candidates {
			p.unknown = cmp.Or(p.unknown, e.source.response.unknown)
		}
	}
	if c.kind == extentBatch {
		s.digest.add(&c.header)
		p.markers.visit(&c.header, c.batch)
		hasData := c.header.Count > 0 && !c.header.Attributes.IsControl()
		p.needsYielding = p.needsYielding || hasData && c.isYielding()
		return
	}
	if c.kind == extentMissing {
		p.lost = corrupt.Append(p.lost, c.base, c.end)
	}
	if slices.ContainsFunc(c.candidates, func(e extent) bool { return e.kind != extentGap }) {
		p.vacant = corrupt.Append(p.vacant, c.base, c.end)
	}
}

// noteRemoval makes the sources yield that lack the extent, if compaction may have removed a
// tombstone or a marker from it that their earlier records need.
func (m *merge) noteRemoval(c *choice, isInTransaction bool) {
	if !m.isCompacted || c.kind == extentMissing || c.hasAllRecords() {
		return
	}
	for _, e := range c.candidates {
		s, purgedEnd := e.source, record.Offset(0)
		for _, other := range m.sources {
			if other != s {
				purgedEnd = max(purgedEnd, other.state.purgedEnd)
			}
		}
		if e.kind != extentMissing || purgedEnd <= c.base {
			continue
		}
		base, end := max(c.base, s.state.cleanEnd), min(c.end, purgedEnd)
		mayNeedTombstone := base < end
		if mayNeedTombstone {
			s.unproven = corrupt.Append(s.unproven, base, end)
		}
		if mayNeedTombstone || isInTransaction && c.kind == extentGap {
			s.nextYieldEnd = max(s.nextYieldEnd, c.end)
		}
	}
}
