package storage

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
)

// Snapshot is the state of a log at an offset that cannot be derived from the later batches: the
// leader epochs and the producers with their open transactions. It belongs to no log, so it may be
// used off the event loop.
type Snapshot struct{}

// NewSnapshot returns the state of a log that starts at the offset.
func NewSnapshot(start record.Offset) *Snapshot { panic("SKELETON") }

// DecodeSnapshot is the inverse of AppendTo. It accepts any input.
func DecodeSnapshot(p []byte) (*Snapshot, error) { panic("SKELETON") }

// End returns the offset after the last batch that was applied.
func (s *Snapshot) End() record.Offset { panic("SKELETON") }

// Epochs returns the leader epochs below End.
func (s *Snapshot) Epochs() *Epochs { panic("SKELETON") }

// Apply adds one batch that ends above End.
func (s *Snapshot) Apply(batch []byte, h *record.Header) { panic("SKELETON") }

// Trim drops the leader epochs below the log start offset, and the producers that have been idle
// for longer than age.
func (s *Snapshot) Trim(start record.Offset, wall env.Timestamp, age time.Duration) {
	panic("SKELETON")
}

// OpenTransactions yields each producer with an open transaction, its epoch and the first offset.
func (s *Snapshot) OpenTransactions(yield func(OpenTransaction) bool) { panic("SKELETON") }

// OpenTransaction is a transaction without a marker below a snapshot's end.
type OpenTransaction struct {
	Producer int64
	Epoch    int16
	First    record.Offset
}

// AppendTo appends the snapshot's encoding to p.
func (s *Snapshot) AppendTo(p []byte) []byte { panic("SKELETON") }
