package storage

import (
	"bytes"
	"errors"
	"io"
	"math"

	"barnabas/core/compress"
	"barnabas/core/mutant"
	"barnabas/core/record"
)

// sieve writes batches anew without the records that newer ones of the same key have replaced. It runs apart from the loop, so it has
// copies of all it needs to know.
//
// What it writes covers every offset: where nothing is left of neighbouring batches of one leader epoch, one empty batch stands for
// them. So readers and followers see no gap, and damage can't pass for one.
type sieve struct {
	keys         *keyTable
	epochs       Epochs
	lasts        map[int64]record.Offset // the last offset that each producer has in the log
	now          int64                   // by the wall clock, in milliseconds
	retention    int64                   // how long a record that deletes a key stays after the first pass over it
	deletesStay  record.Offset           // such records stay in any case from here on, and so do markers
	endings      *endings
	forgottenMax int // env.LimitForgottenAborts

	out     []byte // what is to be written next
	written []batch
	at      uint32        // where out goes
	next    record.Offset // the end of what was handled
	run     emptyRun
	changed bool // it is worth to put what is written in the place of what was read

	forgotten []record.Offset // abort markers that went, ascending
}

// emptyRun is a row of offsets of one epoch of which nothing is left.
type emptyRun struct {
	from, end record.Offset
	epoch     record.LeaderEpoch
}

// sieving is what the places of work keep for it.
type sieving struct {
	decoder compress.Decoder
	encoder compress.Encoder
	opened  bytes.Buffer
	records []byte
	rebased []byte
	packed  []byte
}

// errUnreadable says that a pass must leave a segment alone.
var errUnreadable = errors.New("a batch can't be opened")

// open returns the records of a batch, uncompressed.
func (w *sieving) open(p []byte, h *record.Header) ([]byte, error) {
	records := p[record.HeaderBytes:h.Length]
	if h.Attributes.Codec() == 0 || h.Count == 0 {
		return records, nil
	}
	w.opened.Reset()
	stream, err := w.decoder.Open(h.Attributes.Codec(), records, compress.Unbounded)
	if err == nil {
		_, err = io.Copy(&w.opened, stream)
	}
	w.decoder.Close()
	if err != nil {
		return nil, errors.Join(errUnreadable, err)
	}
	return w.opened.Bytes(), nil
}

// learn has the table know the keys of a batch's records from an offset on. It says false when the table is full.
func (k *keyTable) learn(w *sieving, p []byte, h *record.Header, from record.Offset, o *endings) (bool, error) {
	if h.EndOffset() <= from {
		return true, nil
	}
	_, isAborted := o.abortOf(h.ProducerID, h.BaseOffset)
	if h.Attributes.IsControl() || h.Attributes.IsTransactional() && isAborted {
		k.end = h.EndOffset()
		return true, nil
	}
	records, err := w.open(p, h)
	if err != nil {
		return false, err
	}
	errFull := error(nil)
	err = record.Walk(records, h.Count, func(r *record.Record) error {
		at := h.BaseOffset + record.Offset(r.OffsetDelta)
		if at < from || r.Key == nil || k.put(r.Key, at) {
			return nil
		}
		k.end, errFull = at, io.ErrShortBuffer
		return errFull
	})
	switch {
	case errFull != nil:
		return false, nil
	case err != nil:
		return false, errors.Join(errUnreadable, err)
	}
	k.end = h.EndOffset()
	return true, nil
}

// keeps says whether a record stays.
func (s *sieve) keeps(h *record.Header, r *record.Record, isAborted bool) bool {
	at := h.BaseOffset + record.Offset(r.OffsetDelta)
	switch {
	case at >= s.keys.end:
		return true // what is newer was not looked at
	case isAborted:
		return false
	case r.Key == nil:
		return false // as in Kafka: nothing could ever replace it
	case !s.keys.newest(r.Key, at):
		return false
	case r.Value != nil:
		return true
	}
	if mutant.On(mutant.TombstoneTooEarly) {
		return false
	}
	return at >= s.deletesStay || !h.Attributes.HasDeleteHorizon() || s.now < h.BaseTimestamp
}

// take handles the next batch. Errors: errUnreadable.
func (s *sieve) take(w *sieving, p []byte, h *record.Header) error {
	if h.BaseOffset > s.next {
		s.missing(h.BaseOffset, h.LeaderEpoch)
	}
	s.next = h.EndOffset()
	if h.Attributes.IsControl() {
		return s.takeMarker(w, p, h)
	}
	isAborted := s.endings.take(h)
	last, known := s.lasts[h.ProducerID]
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
	records, err := w.open(p, h)
	if err != nil {
		return err
	}
	left, err := record.Retain(w.records[:0], records, h, func(r *record.Record) bool { return s.keeps(h, r, isAborted) })
	w.records = left.Records
	if err != nil {
		return errors.Join(errUnreadable, err)
	}
	begins := left.Deletes && !h.Attributes.HasDeleteHorizon() // from now on the time runs for records that delete
	if mutant.On(mutant.DeletionsStay) {
		begins = false
	}
	if left.Count == h.Count && !begins {
		s.write(h, p[:h.Length])
		return nil
	}
	s.changed = true
	if left.Count == 0 && !isLast {
		s.remove(h.BaseOffset, h.EndOffset(), h.LeaderEpoch)
		return nil
	}
	return s.rewrite(w, *h, left, begins)
}

// rewrite writes a batch with what is left of its records, if only to remember its producer.
func (s *sieve) rewrite(w *sieving, h record.Header, left record.Retained, begins bool) error {
	h.Count = left.Count
	if left.Count == 0 {
		h.Attributes, h.BaseTimestamp = h.Attributes&record.TransactionalBatch, record.NoTimestamp
		w.packed = h.Append(w.packed[:0], nil)
		s.write(&h, w.packed)
		return nil
	}
	if !h.Attributes.IsLogAppendTime() {
		h.MaxTimestamp = left.MaxTimestamp
	}
	records := left.Records
	if begins {
		horizon := s.now + s.retention
		var err error
		if w.rebased, err = record.Rebase(w.rebased[:0], records, left.Count, horizon-h.BaseTimestamp); err != nil {
			return errors.Join(errUnreadable, err)
		}
		records = w.rebased
		h.BaseTimestamp, h.Attributes = horizon, h.Attributes|record.DeleteHorizon
	}
	if codec := compress.Codec(h.Attributes.Codec()); codec != compress.None {
		packed, err := w.encoder.Append(nil, codec, levels[codec], bytes.NewReader(records), int64(len(records)), math.MaxInt32)
		if err != nil {
			return errors.Join(errUnreadable, err)
		}
		records = packed
	}
	w.packed = h.Append(w.packed[:0], records)
	s.write(&h, w.packed)
	return nil
}

// levels are those that Kafka compresses with unless it is told otherwise.
var levels = [...]int{compress.Gzip: -1, compress.Snappy: 0, compress.LZ4: 9, compress.Zstd: 3}

// missing takes account of offsets up to end that another program's compaction has left out. The epoch is that of what follows, for
// where the log knows of none.
func (s *sieve) missing(end record.Offset, epoch record.LeaderEpoch) {
	s.changed = true
	for s.next < end {
		of, to := epoch, end
		if e := s.epochs.At(s.next); e >= 0 {
			of = e
		}
		for _, e := range s.epochs.All() {
			if e.Start > s.next {
				to = min(to, e.Start)
				break
			}
		}
		s.remove(s.next, to, of)
		s.next = to
	}
}

// remove notes that nothing is left of the offsets.
func (s *sieve) remove(from, end record.Offset, epoch record.LeaderEpoch) {
	if s.run.end == from && s.run.epoch == epoch && s.run.from < s.run.end {
		s.run.end = end
		return
	}
	s.flush()
	s.run = emptyRun{from, end, epoch}
}

// flush writes the empty batch of the present run.
func (s *sieve) flush() {
	r := s.run
	s.run = emptyRun{}
	for p := record.AppendEmpty(nil, r.from, r.end, r.epoch); len(p) > 0; {
		h, _ := record.ParseHeader(p)
		s.append(&h, p[:h.Length])
		p = p[h.Length:]
	}
}

// write writes a batch behind the run before it.
func (s *sieve) write(h *record.Header, p []byte) {
	if s.run.from < s.run.end {
		s.flush()
	}
	s.append(h, p)
}

func (s *sieve) append(h *record.Header, p []byte) {
	s.written = append(s.written, batch{base: h.BaseOffset, end: h.EndOffset(), maxTimestamp: h.MaxTimestamp, position: s.at + uint32(len(s.out)), bytes: uint32(len(p)), gap: h.Count == 0})
	s.out = append(s.out, p...)
}

// finish writes what is left up to the end of the last segment that was read.
func (s *sieve) finish(end record.Offset) {
	if s.next < end {
		s.missing(end, s.epochs.Latest())
	}
	if s.run.from < s.run.end {
		s.flush()
	}
}
