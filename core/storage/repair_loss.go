package storage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/locate"
	"barnabas/core/task"
)

// A merge that loses offsets waits until an operator has accepted them (rule S32). Once one replica
// has applied the loss, it has a gap there, and the merges of the others need no consent.

// errNoSource means that every replica has responded, and that a merge would lose offsets.
var errNoSource = errors.New("the segments must be rewritten, but no replica has a usable copy")

// blockedMerge is the loss that a merge has found. The merge would find it again until a log changes.
type blockedMerge struct {
	base, end record.Offset // of the merged segments
	states    []donorState
	corrupt   corrupt.Ranges
	lost      corrupt.Ranges
}

// isAccepted reports whether an operator has given up all these offsets.
func (lr *logRepairer) isAccepted(lost corrupt.Ranges) bool {
	if mutant.On(mutant.AcceptedLossStaysOffline) {
		return len(lost) == 0
	}
	return !slices.ContainsFunc(lost, func(c corrupt.Range) bool { return !lr.accepted.Covers(c.Base, c.End) })
}

// corruptIn returns the corrupt ranges of a segment, from the log start offset on.
func (r *repair) corruptIn(s *logSegment) (ranges corrupt.Ranges) {
	for _, c := range r.log.corrupt {
		c.Base, c.End = max(c.Base, s.base, r.log.LocalStart()), min(c.End, s.end)
		if c.Base < c.End {
			ranges = append(ranges, c)
		}
	}
	return ranges
}

// mergeSegment repairs a segment whose holes cannot be patched. With errNoSource, it returns the loss
// that awaits consent.
func (r *repair) mergeSegment(t *task.Task, s *logSegment) (lost corrupt.Ranges, err error) {
	l, lr, m := r.log, r.log.repairer(), &merge{repair: r}
	if err := m.findSources(t); err != nil {
		return nil, err
	}
	var states []donorState
	for _, source := range m.sources {
		states = append(states, source.state)
	}
	lr.blocked = slices.DeleteFunc(lr.blocked, func(b blockedMerge) bool {
		hasChanged := !slices.Equal(b.states, states) || !slices.Equal(b.corrupt, l.corrupt) || b.lost[0].Base < l.LocalStart()
		return hasChanged || m.absent == nil && lr.isAccepted(b.lost)
	})
	for _, b := range lr.blocked {
		if b.base <= s.base && s.base < b.end {
			return m.awaitConsent(b.lost)
		}
	}

	defer l.PauseCompaction()()
	p, err := m.planFor(t, s)
	switch {
	case err != nil:
		return nil, err
	case len(p.lost) > 0 && p.unknown != nil:
		return nil, p.unknown
	case len(p.lost) > 0 && (m.absent != nil || !lr.isAccepted(p.lost)):
		first, last := m.segments[0], m.segments[len(m.segments)-1]
		lr.blocked = append(lr.blocked, blockedMerge{first.base, last.end, states, slices.Clone(l.corrupt), p.lost})
		return m.awaitConsent(p.lost)
	}
	if err := m.rewrite(t, p); err != nil {
		return nil, err
	}
	for _, c := range p.lost {
		logAcceptedLoss(l, c.Base, c.End)
	}
	return nil, nil
}

// awaitConsent returns the result of a blocked merge. Nothing is lost while an absent replica may have it.
func (m *merge) awaitConsent(lost corrupt.Ranges) (corrupt.Ranges, error) {
	if m.absent != nil {
		return nil, m.absent
	}
	if isMetadataTopic(m.log.TopicID) { // the quorum needs no consent, and replaces the range with a snapshot
		return lost, ErrNoCopy
	}
	return lost, fmt.Errorf("%w of offset %d", errNoSource, lost[0].Base)
}

// planFor plans the merge of a segment. It covers the whole log if other segments may depend on this
// one's tombstones or markers.
func (m *merge) planFor(t *task.Task, s *logSegment) (*mergePlan, error) {
	l := m.log
	m.isCompacted = m.mayBeCompacted(s) || slices.ContainsFunc(m.sources, func(source *mergeSource) bool {
		return max(source.state.compactedEnd, source.state.purgedEnd) > max(s.base, l.LocalStart())
	})
	if !m.isCompacted {
		p, err := m.plan(t, []*logSegment{s})
		if err != nil || len(p.vacant) == 0 || !l.producers.HasTransactionState() || !l.repairer().isAccepted(p.lost) {
			return p, err
		}
	}
	p, err := m.plan(t, l.segments)
	if err == nil {
		m.placeMarkers(p)
	}
	return p, err
}

// setAsideUnplaced keeps the batches with a valid CRC that the rewrite of a segment would drop: the
// unconfirmed ones, and those that have become readable in a range that is given up (rules S26, J43).
// Where no offset is vacant, the other replicas' batches replace them.
func (w *segmentRewrite) setAsideUnplaced(t *task.Task, s *logSegment) error {
	l := w.log
	if err := cmp.Or(l.dir.setAsideUnjournaled(t), w.checkStale()); err != nil {
		return err
	}
	isDropped := func(base, end record.Offset) bool {
		return l.corrupt.Overlaps(base, end) && w.planned.vacant.Overlaps(base, end)
	}
	if !isDropped(s.base, s.end) {
		return nil
	}
	a := abandonedTail{log: l}
	sc := &scanner{guard: w.guard, segment: s, readSize: l.scanBytes(), bypassCache: true, skipRetries: true}
	unconfirmed, err := placeBatches(sc.file(t), s, func(span *locate.Span) {
		if h := &span.Header; h.Count > 0 && isDropped(h.BaseOffset, h.EndOffset()) {
			a.batches = append(a.batches, batchInFile(s, h, span.Bytes, span.Position))
		}
	})
	if err != nil {
		return err
	}
	for _, b := range unconfirmed {
		if _, end := b.offsets(); end > l.LocalStart() && b.bytes > record.HeaderBytes {
			a.batches = append(a.batches, b)
		}
	}
	item, err := a.copyIntact(t, QuarantineBatch)
	if err == nil && item.Base >= 0 {
		event.StorageLeftoverSetAside.With(l.Name).Logf(l.directory.env.Log,
			"%s has intact batches within its corrupt offsets, which are set aside as %s", l.dir.segmentPath(s), item.Name)
	}
	return cmp.Or(err, w.checkStale())
}

func logAcceptedLoss(l *Log, base, end record.Offset) {
	event.StorageLossAccepted.Logf(l.directory.env.Log,
		"DATA LOSS: offsets %d to %d of %s are discarded without a copy, as an operator has requested", base, end-1, l.Name)
}
