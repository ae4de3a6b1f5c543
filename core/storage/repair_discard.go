package storage

import (
	"errors"
	"slices"

	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
)

// Once an operator has accepted the loss of corrupt ranges, their segments are rewritten with empty
// batches in their place. Lost transaction markers are written again, because consumers and new
// replicas learn the outcome of the surviving records only from those.

// discardAccepted rewrites those of the segments whose corrupt ranges are all accepted as lost.
func (r *repair) discardAccepted(t *task.Task, segments []*logSegment) error {
	if mutant.On(mutant.AcceptedLossStaysOffline) {
		return nil
	}
	l := r.log
	w := &segmentRewrite{repair: r, sources: []*rewriteSource{{donor: r.localDonor()}}}
	isUnaccepted := func(c corrupt.Range) bool { return !l.repairer().accepted.Covers(c.Base, c.End) }
	for _, s := range segments {
		if ranges := r.corruptIn(s); len(ranges) > 0 && !slices.ContainsFunc(ranges, isUnaccepted) {
			w.segments, w.lost = append(w.segments, s), append(w.lost, ranges...)
		}
	}
	if len(w.segments) == 0 {
		return nil
	}
	defer l.PauseCompaction()()
	if !slices.ContainsFunc(w.segments, r.mayBeCompacted) { // the donors may have parts of a range
		for _, d := range r.donors {
			w.sources = append(w.sources, &rewriteSource{donor: d})
		}
	}
	if err := w.planMarkers(t); err != nil {
		return err
	}
	if err := w.run(t); err != nil {
		return err
	}
	for _, c := range w.lost {
		logAcceptedLoss(l, c.Base, c.End)
	}
	return nil
}

func logAcceptedLoss(l *Log, base, end record.Offset) {
	event.StorageLossAccepted.Logf(l.directory.env.Talk,
		"DATA LOSS: offsets %d to %d of %s are discarded without a copy, as an operator has requested", base, end-1, l.Name)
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

// fillLost covers the offsets up to end with empty batches and the planned markers.
func (w *segmentRewrite) fillLost(out *segmentWriter, end record.Offset, markers map[record.Offset]bool) {
	epochs := &w.log.epochs
	for at, batch := range w.lostMarkers.All {
		if at < out.nextOffset || at >= end {
			continue
		}
		h, _ := record.ParseHeader(batch)
		h.BaseOffset, h.LeaderEpoch = at, epochs.At(at)
		out.fillGap(at, h.LeaderEpoch)
		out.batchFilter.write(&h, h.Append(nil, batch[record.HeaderBytes:]))
		out.nextOffset, markers[at] = at+1, true
	}
	out.fillGap(end, epochs.At(end-1))
}

// markerPlanner finds the transactions that have surviving batches and a lost marker.
type markerPlanner struct {
	*segmentRewrite
	outcomes *txnOutcomes
	reserved map[record.Offset]bool            // the offsets of abort markers and planned ones
	unended  ordered.Map[int64, record.Header] // by producer ID: its last batch, if no marker follows yet
	free     corrupt.Ranges                    // the offsets that no source has
	open     map[int64]record.Offset           // by producer ID: the first offset of its open transaction
}

// planMarkers sets lostMarkers. It reads the whole log if that has transactions.
func (w *segmentRewrite) planMarkers(t *task.Task) error {
	l := w.log
	if !l.producers.HasTransactionState() {
		return nil
	}
	p := &markerPlanner{
		segmentRewrite: w, outcomes: l.compaction.txnOutcomesBelow(l.End()),
		reserved: map[record.Offset]bool{}, open: map[int64]record.Offset{},
	}
	for _, a := range l.producers.Txns.Aborted() {
		p.reserved[a.Marker] = true
		if a.First < l.LocalStart() { // its batches may be remote
			w.lostMarkers.Set(a.Marker, record.AppendMarker(nil, record.Marker{}, a.Producer, 0, l.directory.stampTime()))
		}
	}
	for id, first := range l.producers.Txns.Open {
		p.open[id] = first
	}
	end := l.End()
	if err := w.await(t, "the log to be durable", func() bool { return l.DurableEnd() >= end }); err != nil {
		return err
	}
	if err := p.scan(t, end); err != nil {
		return err
	}
	for _, last := range p.unended.All {
		p.addMarker(&last, end)
	}
	return nil
}

// scan visits the batches that the log will have after the rewrite.
func (p *markerPlanner) scan(t *task.Task, end record.Offset) error {
	var donors []*donor
	for _, source := range p.sources {
		donors = append(donors, source.donor)
	}
	for at := p.log.LocalStart(); at < end; {
		m, err := p.fetch(t, donors, repairRequest{from: at, end: end})
		if err = errors.Join(err, m.unknown); err != nil {
			return err
		}
		if len(m.headers) == 0 {
			if p.lost.At(at) != nil {
				p.free = append(p.free, corrupt.Range{Base: at, End: m.next})
			}
			at = m.next
		}
		for h, batch := range m.each {
			p.visit(h, batch)
			at = h.EndOffset()
		}
	}
	return nil
}

// The outcome of a transaction is the offset of its abort marker, or one of these.
const (
	endsCommitted record.Offset = -1
	staysOpen     record.Offset = -2
)

func (p *markerPlanner) outcomeOf(h *record.Header) record.Offset {
	if a, isAborted := p.outcomes.findAborted(h.ProducerID, h.BaseOffset); isAborted {
		return a.Marker
	}
	if first, isOpen := p.open[h.ProducerID]; isOpen && first <= h.BaseOffset {
		return staysOpen
	}
	return endsCommitted
}

// visit adds a marker where the outcome changes between two batches of a producer. Consecutive
// committed transactions need none, because the later marker commits both.
func (p *markerPlanner) visit(h *record.Header, batch []byte) {
	if !h.Attributes.IsTransactional() {
		return
	}
	if last, ok := p.unended.Get(h.ProducerID); ok {
		outcome := p.outcomeOf(&last)
		if outcome != p.outcomeOf(h) || outcome == endsCommitted && isAbortMarker(h, batch) {
			p.addMarker(&last, h.BaseOffset)
		}
	}
	if h.Attributes.IsControl() {
		p.unended.Delete(h.ProducerID)
	} else {
		p.unended.Set(h.ProducerID, *h)
	}
}

// isAbortMarker also recognizes the abort of a transaction without records, which no log lists.
func isAbortMarker(h *record.Header, batch []byte) bool {
	if !h.Attributes.IsMarker() {
		return false
	}
	m, err := record.ParseMarker(batch, h)
	return err == nil && !m.Committed
}

// addMarker ends the transaction of a batch before the given offset. The log knows the offset of an
// abort marker, and a commit marker takes the first free one.
func (p *markerPlanner) addMarker(last *record.Header, before record.Offset) {
	outcome := p.outcomeOf(last)
	marker := record.Marker{Committed: outcome == endsCommitted}
	batch := record.AppendMarker(nil, marker, last.ProducerID, last.ProducerEpoch, last.MaxTimestamp)
	if outcome >= 0 {
		p.lostMarkers.Set(outcome, batch)
	}
	if !marker.Committed {
		return
	}
	for _, c := range p.free {
		for at := max(c.Base, last.EndOffset()); at < min(c.End, before); at++ {
			if !p.reserved[at] {
				p.reserved[at] = true
				p.lostMarkers.Set(at, batch)
				return
			}
		}
	}
}
