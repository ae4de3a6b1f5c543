package storage

import (
	"cmp"
	"maps"
	"slices"

	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/segment"
)

// A merge writes lost transaction markers again, because consumers and new replicas learn the outcome
// of the surviving records only from those. The log's producer state has the outcomes.

// The outcome of a transaction is the offset of its abort marker, or one of these.
const (
	endsCommitted record.Offset = -1
	staysOpen     record.Offset = -2
)

// localTxns is a snapshot of what a log knows about its transactions.
type localTxns struct {
	*txnOutcomes
	open map[int64]record.Offset // by producer ID: the first offset of its open transaction
}

func localTxnsOf(l *Log) localTxns {
	txns := localTxns{l.compaction.txnOutcomesBelow(l.End()), map[int64]record.Offset{}}
	for id, first := range l.producers.Txns.Open {
		txns.open[id] = first
	}
	return txns
}

func (x localTxns) outcomeOf(h *record.Header) record.Offset {
	if a, isAborted := x.findAborted(h.ProducerID, h.BaseOffset); isAborted {
		return a.Marker
	}
	if first, isOpen := x.open[h.ProducerID]; isOpen && first <= h.BaseOffset {
		return staysOpen
	}
	return endsCommitted
}

// markerPlanner finds the transactions that have surviving batches and no marker.
type markerPlanner struct {
	localTxns
	unended ordered.Map[int64, record.Header] // by producer ID: its last batch, if no marker follows yet
	missing []missingMarker
	placed  ordered.Map[record.Offset, []byte] // the markers to write
}

// missingMarker belongs between the last batch of a transaction and an offset.
type missingMarker struct {
	last   record.Header
	before record.Offset
}

// visit notes a missing marker where the outcome changes between two batches of a producer.
// Consecutive committed transactions need none, because the later marker commits both.
func (p *markerPlanner) visit(h *record.Header, batch []byte) {
	if !h.Attributes.IsTransactional() {
		return
	}
	if last, ok := p.unended.Get(h.ProducerID); ok {
		outcome := p.outcomeOf(&last)
		if outcome != p.outcomeOf(h) || outcome == endsCommitted && isAbortMarker(h, batch) {
			p.missing = append(p.missing, missingMarker{last, h.BaseOffset})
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

// placeMarkers gives the missing markers their offsets. The log knows that of an abort marker. A commit
// marker takes a vacant offset, which may not be its original one. Requires: the plan covers the
// whole log.
func (m *merge) placeMarkers(plan *mergePlan) {
	l, p := m.log, &plan.markers
	reserved := map[record.Offset]bool{}
	for _, a := range l.producers.Txns.Aborted() {
		reserved[a.Marker] = true
		if a.First < l.LocalStart() && plan.lost.At(a.Marker) != nil { // its batches may be remote
			p.placed.Set(a.Marker, record.AppendMarker(nil, record.Marker{}, a.Producer, 0, l.directory.stampTime()))
		}
	}
	for _, last := range p.unended.All {
		p.missing = append(p.missing, missingMarker{last, m.logEnd})
	}
	// The markers with the lowest upper bounds choose first, and take the lowest offsets. That finds an
	// offset for each, because each had one.
	slices.SortStableFunc(p.missing, func(a, b missingMarker) int { return cmp.Compare(p.bound(&a), p.bound(&b)) })
	candidates := plan.commitOffsets(reserved)
	for _, x := range p.missing {
		at := p.outcomeOf(&x.last)
		marker := record.Marker{Committed: at == endsCommitted}
		if marker.Committed {
			at = p.findCommitOffset(&x, candidates, reserved)
		}
		if plan.vacant.At(at) == nil {
			continue
		}
		reserved[at] = true
		p.placed.Set(at, record.AppendMarker(nil, marker, x.last.ProducerID, x.last.ProducerEpoch, x.last.MaxTimestamp))
		i := slices.IndexFunc(plan.segments, func(s plannedSegment) bool { return at < s.end })
		plan.segments[i].isChanged = true
	}
}

// commitOffsets returns the offsets that commit markers may take. The lost ones are preferred, because
// which others are vacant depends on how far a replica lags. They do not suffice if another replica's
// compaction has purged a marker. Requires: the missing markers are sorted.
func (plan *mergePlan) commitOffsets(reserved map[record.Offset]bool) corrupt.Ranges {
	var lost corrupt.Ranges // without the offsets of possible tombstones that keep a batch
	vacant := plan.vacant
	for _, c := range plan.lost {
		for len(vacant) > 0 && vacant[0].End <= c.Base {
			vacant = vacant[1:]
		}
		for i := 0; i < len(vacant) && vacant[i].Base < c.End; i++ {
			lost = corrupt.Append(lost, max(c.Base, vacant[i].Base), min(c.End, vacant[i].End))
		}
	}
	p, taken := &plan.markers, maps.Clone(reserved)
	for _, x := range p.missing {
		if p.outcomeOf(&x.last) != endsCommitted {
			continue
		}
		at := p.findCommitOffset(&x, lost, taken)
		if at < 0 || at >= p.bound(&x) {
			return plan.vacant
		}
		taken[at] = true
	}
	return lost
}

// bound returns the offset at which the producer's next known transaction begins.
func (p *markerPlanner) bound(x *missingMarker) record.Offset {
	id, bound := x.last.ProducerID, x.before
	if i := slices.IndexFunc(p.aborted[id], func(a segment.Aborted) bool { return a.First > x.last.BaseOffset }); i >= 0 {
		bound = min(bound, p.aborted[id][i].First)
	}
	if first, isOpen := p.open[id]; isOpen {
		bound = min(bound, first)
	}
	return bound
}

// findCommitOffset returns the first vacant offset that can take a commit marker, or -1.
func (p *markerPlanner) findCommitOffset(x *missingMarker, vacant corrupt.Ranges, reserved map[record.Offset]bool) record.Offset {
	for _, c := range vacant {
		for at := max(c.Base, x.last.EndOffset()); at < min(c.End, x.before); at++ {
			if !reserved[at] {
				return at
			}
		}
	}
	return -1
}
