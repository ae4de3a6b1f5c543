package storage

import (
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/placement"
)

// batchFilter rewrites batches without the records that newer records of the same key supersede. It
// runs off the event loop, so it holds copies of the log state that it needs.
//
// Its output covers every offset: adjacent batches of one leader epoch that lose all their records
// become a single empty batch. Readers and followers therefore see no gaps, and corruption cannot
// be mistaken for one.
type batchFilter struct {
	offsets              *offsetMap
	epochs               Epochs
	producerLastOffsets  map[int64]record.Offset // by producer ID
	now, deleteHorizon   int64                   // see logCompaction.tombstoneTimes
	retainTombstonesFrom record.Offset           // tombstones and markers from this offset on are always kept
	txns                 *txnOutcomes
	maxRemovedAborts     int // simhook.KnobForgottenAborts

	out        []byte // output that has not been written yet
	outBatches []batchInfo
	position   uint32        // the file position of out
	nextOffset record.Offset // the end of the input so far
	emptyRange emptyRange
	changed    bool // the output differs from the input

	removedAborts []record.Offset // offsets of the abort markers that were removed, ascending
	purgedEnd     record.Offset   // the end of the last tombstone or marker that expired, or 0
}

// emptyRange is a range of offsets in one leader epoch that has no records left.
type emptyRange struct {
	from, end record.Offset
	epoch     record.LeaderEpoch
}

// addBatch adds the keys of the batch's records at or above from. It returns false if the map is
// full.
func (k *offsetMap) addBatch(
	w *filterScratch, p []byte, h *record.Header, from record.Offset, o *txnOutcomes,
) (bool, error) {
	if h.EndOffset() <= from {
		return true, nil
	}
	_, isAborted := o.findAborted(h.ProducerID, h.BaseOffset)
	if h.Attributes.IsControl() || h.Attributes.IsTransactional() && isAborted {
		k.end = h.EndOffset()
		return true, nil
	}
	hasRoom := true
	err := w.scan(p, h, k.secret, func(r scannedRecord) bool {
		hasRoom = r.offset < from || r.isKeyless || k.put(r.key, r.offset)
		if !hasRoom {
			k.end = r.offset
		}
		return hasRoom
	})
	if err != nil || !hasRoom {
		return false, err
	}
	k.end = h.EndOffset()
	return true, nil
}

// shouldRetain reports whether a record survives compaction, and notes an expired tombstone.
func (s *batchFilter) shouldRetain(h *record.Header, r scannedRecord, isAborted bool) bool {
	at := r.offset
	switch {
	case at >= s.offsets.end:
		return true // beyond the offset map
	case isAborted:
		return false
	case r.isKeyless:
		return false // as in Kafka: no record could ever supersede it
	case !s.offsets.isLatest(r.key, at):
		return false
	case !r.isTombstone:
		return true
	}
	if mutant.On(mutant.TombstoneTooEarly) {
		return false
	}
	if at >= s.retainTombstonesFrom || !h.Attributes.HasDeleteHorizon() || s.now < h.BaseTimestamp {
		return true
	}
	s.purgedEnd = at + 1
	return false
}

// filterBatch filters the next batch of the input. Errors: errUnreadable.
func (s *batchFilter) filterBatch(w *filterScratch, p []byte, h *record.Header) error {
	if h.BaseOffset > s.nextOffset {
		s.fillGap(h.BaseOffset, h.LeaderEpoch)
	}
	s.nextOffset = h.EndOffset()
	if h.Attributes.IsControl() {
		return s.filterMarker(w, p, h)
	}
	isAborted := s.txns.onBatch(h)
	last, known := s.producerLastOffsets[h.ProducerID]
	isLast := h.ProducerID != record.NoProducer && known && last == h.LastOffset()
	if mutant.On(mutant.ProducersLastRemoved) {
		isLast = false
	}
	if h.Count == 0 {
		if isLast {
			s.write(h, p[:h.Length])
			return nil
		}
		s.changed = s.changed || h.ProducerID != record.NoProducer
		s.remove(h.BaseOffset, h.EndOffset(), h.LeaderEpoch)
		return nil
	}
	left, err := w.selectRecords(p, h, s.offsets.secret, func(r scannedRecord) bool { return s.shouldRetain(h, r, isAborted) })
	if err != nil {
		return err
	}
	// from now on the time runs for records that delete
	setHorizon := left.hasTombstones && !h.Attributes.HasDeleteHorizon()
	if mutant.On(mutant.DeletionsStay) {
		setHorizon = false
	}
	if left.count == h.Count && !setHorizon {
		s.write(h, p[:h.Length])
		return nil
	}
	s.changed = true
	if left.count == 0 && !isLast {
		s.remove(h.BaseOffset, h.EndOffset(), h.LeaderEpoch)
		return nil
	}
	return s.rewrite(w, p, h, left, setHorizon)
}

// rewrite writes a batch with its remaining records. It writes an empty batch too, which preserves
// the producer's state.
func (s *batchFilter) rewrite(w *filterScratch, p []byte, old *record.Header, left selection, setHorizon bool) error {
	h := *old
	h.Count = left.count
	if left.count == 0 {
		h.Attributes, h.BaseTimestamp = h.Attributes&record.TransactionalBatch, record.NoTimestamp
		s.write(&h, h.Append(nil, nil))
		return nil
	}
	if !h.Attributes.IsLogAppendTime() {
		h.MaxTimestamp = left.maxTimestamp
	}
	if setHorizon {
		h.BaseTimestamp, h.Attributes = s.deleteHorizon, h.Attributes|record.DeleteHorizon
	}
	records, err := w.encodeSelected(p, old, left, h.BaseTimestamp)
	if err == nil {
		s.write(&h, h.Append(nil, records))
	}
	return err
}

// fillGap covers the offsets up to end, which Kafka's compaction has left out, with empty batches.
// epoch is that of the following batch, and is used where the log has no leader epoch for them.
func (s *batchFilter) fillGap(end record.Offset, epoch record.LeaderEpoch) {
	s.changed = true
	for s.nextOffset < end {
		of, to := epoch, end
		if e := s.epochs.At(s.nextOffset); e >= 0 {
			of = e
		}
		for _, e := range s.epochs.All() {
			if e.Start > s.nextOffset {
				to = min(to, e.Start)
				break
			}
		}
		s.remove(s.nextOffset, to, of)
		s.nextOffset = to
	}
}

// remove records that the offsets have no records left.
func (s *batchFilter) remove(from, end record.Offset, epoch record.LeaderEpoch) {
	if s.emptyRange.end == from && s.emptyRange.epoch == epoch && s.emptyRange.from < s.emptyRange.end {
		s.emptyRange.end = end
		return
	}
	s.flushEmptyRange()
	s.emptyRange = emptyRange{from, end, epoch}
}

// flushEmptyRange writes the empty batch for the current empty range.
func (s *batchFilter) flushEmptyRange() {
	r := s.emptyRange
	s.emptyRange = emptyRange{}
	for p := record.AppendEmpty(nil, r.from, r.end, r.epoch); len(p) > 0; {
		h, _ := record.ParseHeader(p)
		s.append(&h, p[:h.Length])
		p = p[h.Length:]
	}
}

// write appends a batch to the output, after any pending empty range.
func (s *batchFilter) write(h *record.Header, p []byte) {
	if s.emptyRange.from < s.emptyRange.end {
		s.flushEmptyRange()
	}
	s.append(h, p)
}

func (s *batchFilter) append(h *record.Header, p []byte) {
	stored, _ := placement.BatchAt(0, p)
	s.outBatches = append(s.outBatches, batchInfo{
		base: h.BaseOffset, end: h.EndOffset(), maxTimestamp: h.MaxTimestamp,
		position: s.position + uint32(len(s.out)), bytes: uint32(len(p)), lost: h.Count == 0,
		epoch: stored.Epoch, appendedCRC: stored.CRC,
	})
	s.out = append(s.out, p...)
}

// finish completes the output up to end, the end of the last input segment.
func (s *batchFilter) finish(end record.Offset) {
	if s.nextOffset < end {
		s.fillGap(end, s.epochs.Latest())
	}
	if s.emptyRange.from < s.emptyRange.end {
		s.flushEmptyRange()
	}
}
