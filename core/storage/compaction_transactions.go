package storage

import (
	"sort"

	"barnabas/core/record"
	"barnabas/core/storage/segment"
)

// txnOutcomes tell a pass of compaction how transactions ended. Records of an aborted one go, whatever their keys.
//
// A marker stays while a batch of its transaction stands before it. After that it stays as long as a record that deletes a key, since a
// replica may have the batches and lack the marker. An abort marker and its row in the list of aborted transactions go in the same entry
// of the journal: a consumer that is told of the row leaves out what the producer wrote until it meets the marker.
//
// A pass shows them all batches from the log's start on, in order.
type txnOutcomes struct {
	aborted     map[int64][]segment.Aborted // by producer, ascending
	lastMarkers map[int64]markerStamp       // of producers of whom no batch is remembered
	ongoing     map[int64]bool              // producers of whose transaction a batch was seen, and not yet its end
}

// markerStamp is what a log knows of a producer whose last sign of life was a marker.
type markerStamp struct {
	epoch int16
	time  int64
}

// txnOutcomesBelow returns how the transactions ended that have batches below the offset. Requires: all of them have.
func (l *Log) txnOutcomesBelow(end record.Offset) *txnOutcomes {
	o := &txnOutcomes{
		aborted: map[int64][]segment.Aborted{}, lastMarkers: map[int64]markerStamp{},
		ongoing: map[int64]bool{},
	}
	for _, a := range l.AbortedIn(l.start, end) {
		o.aborted[a.Producer] = append(o.aborted[a.Producer], a)
	}
	for id, known := range l.producers.All {
		if len(known.Window) == 0 {
			o.lastMarkers[id] = markerStamp{known.Epoch, known.MarkerTimestamp}
		}
	}
	return o
}

// findAborted returns the aborted transaction whose batches or marker the offset lies in.
func (o *txnOutcomes) findAborted(producer int64, at record.Offset) (a segment.Aborted, ok bool) {
	all := o.aborted[producer]
	i := sort.Search(len(all), func(i int) bool { return all[i].Marker >= at })
	if i == len(all) || all[i].First > at {
		return a, false
	}
	return all[i], true
}

// onBatch notes a batch of records, and says whether its transaction was aborted.
func (o *txnOutcomes) onBatch(h *record.Header) (isAborted bool) {
	if !h.Attributes.IsTransactional() {
		return false
	}
	o.ongoing[h.ProducerID] = true
	_, isAborted = o.findAborted(h.ProducerID, h.BaseOffset)
	return isAborted
}

// onMarker notes a marker, and says whether it has to stay: for batches before it, or as the last sign of its producer.
func (o *txnOutcomes) onMarker(h *record.Header) bool {
	hasBatches := o.ongoing[h.ProducerID]
	delete(o.ongoing, h.ProducerID)
	newest, isNewest := o.lastMarkers[h.ProducerID]
	return hasBatches || isNewest && newest == markerStamp{h.ProducerEpoch, h.MaxTimestamp}
}

// filterMarker handles a control batch. Errors: errUnreadable.
func (s *batchFilter) filterMarker(w *filterScratch, p []byte, h *record.Header) error {
	isNeeded := h.Count > 0 && !h.Attributes.IsMarker() || s.txns.onMarker(h) ||
		h.BaseOffset >= min(s.retainTombstonesFrom, s.offsets.end)
	_, isListed := s.txns.findAborted(h.ProducerID, h.BaseOffset)
	switch {
	case isNeeded || isListed && len(s.removedAborts) == s.maxRemovedAborts:
		s.write(h, p[:h.Length])
		return nil
	case h.Count == 0: // Apache Kafka leaves that of some markers
	case !h.Attributes.HasDeleteHorizon():
		s.changed = true
		all := record.Retained{Records: p[record.HeaderBytes:h.Length], Count: h.Count, MaxTimestamp: h.MaxTimestamp}
		return s.rewrite(w, *h, all, true)
	case s.now < h.BaseTimestamp:
		s.write(h, p[:h.Length])
		return nil
	}
	if isListed {
		s.removedAborts = append(s.removedAborts, h.BaseOffset)
	}
	s.changed = true
	s.remove(h.BaseOffset, h.EndOffset(), h.LeaderEpoch)
	return nil
}
