package coordinator

import (
	"barnabas/core/record"
)

// This file keeps former exported names compiling.

// Deprecated: Use Respond.
func (s *Shard[M]) Answer(f func(error)) { s.Respond(f) }

// Deprecated: Use CheckMarker.
func (s *Shard[M]) CheckEnd(producer int64, epoch int16, coordinator int32, version int16) error {
	return s.CheckMarker(producer, epoch, coordinator, version)
}

// Deprecated: Use OnCommit.
func (s *Shard[M]) Committed(f func()) { s.OnCommit(f) }

// Deprecated: Use DecideBounded.
func (s *Shard[M]) DecideExactly(bytes int, decide func(), reject func(error)) {
	s.DecideBounded(bytes, decide, reject)
}

// Deprecated: Use DecideTransactional.
func (s *Shard[M]) DecideWithin(bytes int, decide func(), reject func(error)) {
	s.DecideTransactional(bytes, decide, reject)
}

// Deprecated: Use AppendMarker.
func (s *Shard[M]) End(producer int64, epoch int16, m record.Marker) {
	s.AppendMarker(producer, epoch, m)
}

// Deprecated: Use CompletedTransactions.
func (s *Shard[M]) EndedOf(producer int64) int { return s.CompletedTransactions(producer) }

// Deprecated: Use HasResigned.
func (s *Shard[M]) IsOver() bool { return s.HasResigned() }

// Deprecated: Use Read.
func (s *Shard[M]) Look(decide func()) { s.Read(decide) }

// Deprecated: Use NextOffset.
func (s *Shard[M]) Next() record.Offset { return s.NextOffset() }

// Deprecated: Use SetProducer.
func (s *Shard[M]) Within(producer int64, epoch int16) { s.SetProducer(producer, epoch) }
