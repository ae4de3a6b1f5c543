package storage

import (
	"sort"

	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// txnOutcomes tells a compaction pass how transactions ended. Records of aborted transactions are
// removed regardless of their keys.
//
// A marker is kept while any batch of its transaction precedes it. After that it is kept as long as
// a tombstone would be, because a consumer may have the batches and lack the marker. An abort marker
// and its entry in the list of aborted transactions are removed by the same journal entry, because
// a consumer that receives the list skips the producer's records until it sees the marker.
//
// The pass must present all batches in order, from the log start on.
type txnOutcomes struct {
	aborted     map[int64][]segment.Aborted // by producer, ascending
	lastMarkers map[int64]markerStamp       // for producers with an empty deduplication window
	ongoing     map[int64]bool              // producers with a batch whose marker has not been seen yet
}

// markerStamp identifies the marker that is a producer's last write.
type markerStamp struct {
	epoch int16
	time  int64
}

// txnOutcomesBelow returns the outcomes of the transactions that have batches below end. Requires:
// all of them have ended.
func (lc *logCompaction) txnOutcomesBelow(end record.Offset) *txnOutcomes {
	l := lc.log
	o := &txnOutcomes{
		aborted: map[int64][]segment.Aborted{}, lastMarkers: map[int64]markerStamp{},
		ongoing: map[int64]bool{},
	}
	for _, a := range l.AbortedIn(l.LocalStart(), end) {
		o.aborted[a.Producer] = append(o.aborted[a.Producer], a)
	}
	for id, known := range l.producers.All {
		if len(known.Window()) == 0 {
			o.lastMarkers[id] = markerStamp{known.Epoch, known.MarkerTimestamp}
		}
	}
	return o
}

// findAborted returns the producer's aborted transaction that spans the offset, including its
// marker.
func (o *txnOutcomes) findAborted(producer int64, at record.Offset) (a segment.Aborted, ok bool) {
	all := o.aborted[producer]
	i := sort.Search(len(all), func(i int) bool { return all[i].Marker >= at })
	if i == len(all) || all[i].First > at {
		return a, false
	}
	return all[i], true
}

// onBatch records a data batch and reports whether its transaction was aborted.
func (o *txnOutcomes) onBatch(h *record.Header) (isAborted bool) {
	if !h.Attributes.IsTransactional() {
		return false
	}
	o.ongoing[h.ProducerID] = true
	_, isAborted = o.findAborted(h.ProducerID, h.BaseOffset)
	return isAborted
}

// onMarker records a marker and reports whether it must be kept, because batches of its transaction
// precede it or because it is the producer's last write.
func (o *txnOutcomes) onMarker(h *record.Header) bool {
	hasBatches := o.ongoing[h.ProducerID]
	delete(o.ongoing, h.ProducerID)
	newest, isNewest := o.lastMarkers[h.ProducerID]
	return hasBatches || isNewest && newest == markerStamp{h.ProducerEpoch, h.MaxTimestamp}
}

// filterMarker filters a control batch. Errors: errUnreadable.
func (s *batchFilter) filterMarker(w *filterScratch, p []byte, h *record.Header) error {
	isNeeded := h.Count > 0 && !h.Attributes.IsMarker() || s.txns.onMarker(h) ||
		h.BaseOffset >= min(s.retainTombstonesFrom, s.offsets.end)
	_, isListed := s.txns.findAborted(h.ProducerID, h.BaseOffset)
	switch {
	case isNeeded || isListed && len(s.removedAborts) == s.maxRemovedAborts:
		s.write(h, p[:h.Length])
		return nil
	case h.Count == 0: // Apache Kafka's cleaner leaves some markers as empty batches
	case !h.Attributes.HasDeleteHorizon():
		s.changed = true
		all, err := w.selectRecords(p, h, s.offsets.secret, func(scannedRecord) bool { return true })
		if err != nil {
			return err
		}
		all.maxTimestamp = h.MaxTimestamp
		return s.rewrite(w, p, h, all, true)
	case s.now < h.BaseTimestamp:
		s.write(h, p[:h.Length])
		return nil
	}
	if isListed {
		s.removedAborts = append(s.removedAborts, h.BaseOffset)
	}
	s.changed, s.purgedEnd = true, h.EndOffset()
	s.remove(h.BaseOffset, h.EndOffset(), h.LeaderEpoch)
	return nil
}
