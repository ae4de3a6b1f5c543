package storage

import (
	"sort"

	"barnabas/core/record"
	"barnabas/core/storage/segment"
)

// endings tell a pass of compaction how transactions ended. Records of an aborted one go, whatever their keys.
//
// A marker stays while a batch of its transaction stands before it. After that it stays as long as a record that deletes a key, since a
// replica may have the batches and lack the marker. An abort marker and its row in the list of aborted transactions go in the same entry
// of the journal: a consumer that is told of the row leaves out what the producer wrote until it meets the marker.
//
// A pass shows them all batches from the log's start on, in order.
type endings struct {
	aborted map[int64][]segment.Aborted // by producer, ascending
	newest  map[int64]lastSign          // of producers of whom no batch is remembered
	begun   map[int64]bool              // producers of whose transaction a batch was seen, and not yet its end
}

// lastSign is what a log knows of a producer whose last sign of life was a marker.
type lastSign struct {
	epoch int16
	time  int64
}

// endingsOf returns how the transactions ended that have batches below the offset. Requires: all of them have.
func (l *Log) endingsOf(end record.Offset) *endings {
	o := &endings{aborted: map[int64][]segment.Aborted{}, newest: map[int64]lastSign{}, begun: map[int64]bool{}}
	for _, a := range l.AbortedIn(l.start, end) {
		o.aborted[a.Producer] = append(o.aborted[a.Producer], a)
	}
	for id, known := range l.producers.All {
		if len(known.Window) == 0 {
			o.newest[id] = lastSign{known.Epoch, known.MarkerTimestamp}
		}
	}
	return o
}

// abortOf returns the aborted transaction whose batches or marker the offset lies in.
func (o *endings) abortOf(producer int64, at record.Offset) (a segment.Aborted, ok bool) {
	all := o.aborted[producer]
	i := sort.Search(len(all), func(i int) bool { return all[i].Marker >= at })
	if i == len(all) || all[i].First > at {
		return a, false
	}
	return all[i], true
}

// take notes a batch of records, and says whether its transaction was aborted.
func (o *endings) take(h *record.Header) (isAborted bool) {
	if !h.Attributes.IsTransactional() {
		return false
	}
	o.begun[h.ProducerID] = true
	_, isAborted = o.abortOf(h.ProducerID, h.BaseOffset)
	return isAborted
}

// needs notes a marker, and says whether it has to stay: for batches before it, or as the last sign of its producer.
func (o *endings) needs(h *record.Header) bool {
	hasBatches := o.begun[h.ProducerID]
	delete(o.begun, h.ProducerID)
	newest, isNewest := o.newest[h.ProducerID]
	return hasBatches || isNewest && newest == lastSign{h.ProducerEpoch, h.MaxTimestamp}
}

// takeMarker handles a control batch. Errors: errUnreadable.
func (s *sieve) takeMarker(w *sieving, p []byte, h *record.Header) error {
	isNeeded := h.Count > 0 && !h.Attributes.IsMarker() || s.endings.needs(h) || h.BaseOffset >= min(s.deletesStay, s.keys.end)
	_, isListed := s.endings.abortOf(h.ProducerID, h.BaseOffset)
	switch {
	case isNeeded || isListed && len(s.forgotten) == s.forgottenMax:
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
		s.forgotten = append(s.forgotten, h.BaseOffset)
	}
	s.changed = true
	s.remove(h.BaseOffset, h.EndOffset(), h.LeaderEpoch)
	return nil
}
