package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/epochs"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/producers"
)

// Snapshot is the state of a log at an offset that cannot be derived from the later batches: the
// leader epochs and the producers with their open transactions. It belongs to no log, so it may be
// used off the event loop, by one thread at a time.
//
// Its encoding is stored in journals and in the object store:
//
//	version uint16 = 1, start int64, end int64
//	leader epochs, as in a checkpoint
//	producers, as in the first section of a checkpoint of version 5, without aborted transactions
type Snapshot struct {
	start, end record.Offset
	epochs     epochs.Cache
	producers  producers.State // only the state at the anchor is kept current
}

const snapshotVersion = 1

// NewSnapshot returns the state of a log that starts at the offset.
func NewSnapshot(start record.Offset) *Snapshot { return &Snapshot{start: start, end: start} }

// ApproximateSnapshot derives the state at the local start offset from the log's later state. The
// leader epochs are exact. The producers become so as the local batches are applied; see
// producers.State.CopyBelow.
func (l *Log) ApproximateSnapshot() *Snapshot {
	s := &Snapshot{start: l.Start(), end: l.LocalStart(), producers: l.producers.CopyBelow(l.LocalStart())}
	s.epochs.History = l.epochs.Clone()
	s.epochs.TruncateEnd(s.end)
	return s
}

// DecodeSnapshot is the inverse of AppendTo. It accepts any input, and does not retain it.
func DecodeSnapshot(p []byte) (*Snapshot, error) {
	r := &stateReader{}
	r.in.Reset(p, len(p))
	if v := r.Int16(); v != snapshotVersion && r.in.Err() == nil {
		return nil, fmt.Errorf("the log snapshot has version %d, but this broker supports only %d", v, snapshotVersion)
	}
	s := &Snapshot{start: readOffset(r), end: readOffset(r)}
	s.epochs, _ = decodeEpochs(r, s.start, new(logProgress))
	if !s.producers.DecodePacked(r, true) {
		r.in.Fail(stateField, "malformed producer entry")
	}
	err := r.in.Done()
	if err == nil {
		err = s.validate()
	}
	if err != nil {
		return nil, fmt.Errorf("malformed log snapshot: %w", err)
	}
	return s, nil
}

// validate checks that a log with the snapshot's state would be consistent.
func (s *Snapshot) validate() error {
	s.producers.Rewind()
	var a assert.Audit
	s.epochs.Audit(a.For("leader epochs"), "the log", s.end)
	s.producers.Audit(a.For("producers"), "the log")
	switch all := s.epochs.All(); {
	case s.start < 0 || s.start > s.end:
		return fmt.Errorf("it starts at offset %d and ends at %d", s.start, s.end)
	case len(a.Found) > 0:
		return errors.New(a.Found[0])
	case len(all) > 0 && all[0].Epoch < 0 || s.epochs.Before() < -1:
		return errors.New("a leader epoch is negative")
	case len(s.producers.Txns.Aborted()) > 0:
		return errors.New("it has aborted transactions")
	}
	for id, first := range s.producers.Txns.Open {
		if first < 0 || first >= s.end {
			return fmt.Errorf("it ends at offset %d, but the transaction of producer %d begins at %d", s.end, id, first)
		}
	}
	return nil
}

// Start returns the offset from which the leader epochs are known. It was a log start offset.
func (s *Snapshot) Start() record.Offset { return s.start }

// End returns the offset after the last batch that was applied.
func (s *Snapshot) End() record.Offset { return s.end }

// Epochs returns the leader epochs below End.
func (s *Snapshot) Epochs() *Epochs { return &s.epochs.History }

// Apply adds one batch that ends above End.
func (s *Snapshot) Apply(batch []byte, h *record.Header) {
	assert.That(h.EndOffset() > s.end, "batches are applied to a snapshot in order")
	if h.LeaderEpoch > s.epochs.Latest() {
		s.epochs.Begin(h.LeaderEpoch, max(h.BaseOffset, s.end))
	}
	b := newBatchInfo(batch, h, journal.Location{})
	s.end = b.end
	s.producers.AdvanceAnchor(b.producerBatch())
	s.producers.AnchorTxns.AdvanceHighWatermark(s.end)
	s.producers.AnchorTxns.AdvanceStart(s.end)
}

// Trim drops the leader epochs below the log start offset, and the producers that have been idle
// for longer than age.
func (s *Snapshot) Trim(start record.Offset, wall env.Timestamp, age time.Duration) {
	s.advanceStart(min(start, s.end))
	s.producers.Rewind()
	s.producers.Expire(int64(wall), int64(wall), age.Milliseconds())
}

func (s *Snapshot) advanceStart(start record.Offset) {
	if start > s.start {
		s.start = start
		s.epochs.TruncateStart(start)
	}
}

// DropProducers removes all producers and their transactions.
func (s *Snapshot) DropProducers() { s.producers = producers.State{} }

func (s *Snapshot) producerCount() int {
	s.producers.Rewind()
	return s.producers.Len()
}

// OpenTransactions yields each producer with an open transaction, its epoch and the first offset.
func (s *Snapshot) OpenTransactions(yield func(OpenTransaction) bool) {
	s.producers.Rewind()
	for id, first := range s.producers.Txns.Open {
		if known, _ := s.producers.Get(id); !yield(OpenTransaction{id, known.Epoch, first}) {
			return
		}
	}
}

// OpenTransaction is a transaction without a marker below a snapshot's end.
type OpenTransaction struct {
	Producer int64
	Epoch    int16
	First    record.Offset
}

// AppendTo appends the snapshot's encoding to p.
func (s *Snapshot) AppendTo(p []byte) []byte {
	be := binary.BigEndian
	p = be.AppendUint16(p, snapshotVersion)
	p = be.AppendUint64(be.AppendUint64(p, uint64(s.start)), uint64(s.end))
	p = appendEpochs(p, &s.epochs.History, s.start)
	p, _ = s.producers.EncodePacked(p, false, true, func(to, page []byte) []byte { return append(to, page...) })
	return p
}
