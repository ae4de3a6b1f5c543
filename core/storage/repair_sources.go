package storage

import (
	"cmp"
	"math"
	"slices"

	"barnabas/core/record"
	"barnabas/core/task"
)

// Differently compacted logs cannot be spliced freely: one may have dropped a tombstone or a marker
// whose records the other still has (rule S12). An intact replica therefore supplies the whole log.
// If every replica is corrupt, a source may omit records only where all sources of earlier records
// have been compacted too.

// rewriteSource is a replica from which a rewrite copies batches. It may be the log itself.
type rewriteSource struct {
	*donor
	state      donorState // as of its first batches, once isRead
	isRead     bool
	hasRecords bool // some of its records were copied
	openTxns   int  // its entries in segmentRewrite.openTxns
}

// rankSources returns the replicas that respond, in order of preference, and their states: intact
// ones first, then those that are compacted further. The error is that of a replica that is left
// out, or errStale.
func (r *repair) rankSources(t *task.Task, donors []*donor) (sources []*rewriteSource, states []donorState, unknown error) {
	l := r.log
	q := repairRequest{partitionKey: partitionKey{l.TopicID, l.Partition}, from: l.LocalStart(), end: l.LocalStart()}
	for _, d := range donors {
		m, err := r.ask(t, d, q)
		if stale := r.checkStale(); stale != nil {
			return nil, nil, stale
		}
		if err != nil {
			unknown = err
			continue
		}
		sources, states = append(sources, &rewriteSource{donor: d, state: m.donorState}), append(states, m.donorState)
	}
	slices.SortStableFunc(sources, func(a, b *rewriteSource) int {
		switch {
		case a.state.isCorrupt == b.state.isCorrupt:
			return cmp.Compare(b.state.cleanEnd, a.state.cleanEnd)
		case a.state.isCorrupt:
			return 1
		}
		return -1
	})
	return sources, states, unknown
}

// removalLimits returns the offsets up to which a source may lack records, and whole batches. A
// removed record may be a tombstone, and a removed batch also a marker.
func (w *segmentRewrite) removalLimits(source *rewriteSource) (records, batches record.Offset) {
	records, batches = math.MaxInt64, math.MaxInt64
	for _, other := range w.sources {
		if other != source && other.hasRecords {
			records = min(records, other.state.cleanEnd)
		}
		if other != source && other.openTxns > 0 {
			batches = 0
		}
	}
	return records, min(records, batches)
}

// noteCopied records that a batch of the source is part of a whole new log.
func (w *segmentRewrite) noteCopied(source *rewriteSource, h *record.Header) {
	if !w.isWhole || h.Count == 0 {
		return
	}
	source.hasRecords = source.hasRecords || !h.Attributes.IsControl()
	if !h.Attributes.IsTransactional() {
		return
	}
	if previous := w.openTxns[h.ProducerID]; previous != nil {
		previous.openTxns--
		delete(w.openTxns, h.ProducerID)
	}
	if !h.Attributes.IsControl() {
		w.openTxns[h.ProducerID] = source
		source.openTxns++
	}
}
