package coordinator

import (
	"barnabas/core/internal/txnfence"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/replica"
)

// DecideTransactional submits a decision that appends transactional records or a transaction
// marker, of at most bytes regardless of the machine's state. See DecideBounded.
func (s *Shard[M]) DecideTransactional(bytes int, decide func(), reject func(error)) {
	s.submit(&decision{bytes: bytes, exact: true, transactional: true, decide: decide, reject: reject})
}

// SetProducer makes the current decision's records part of a producer's transaction. It must be
// called before the first Append.
func (s *Shard[M]) SetProducer(producer int64, epoch int16) {
	s.batch = record.NewBuilder(nil, record.TransactionalBatch, 0)
	s.batch.SetProducer(producer, epoch, -1)
}

// NextOffset returns the offset that the next appended record will get.
func (s *Shard[M]) NextOffset() record.Offset {
	next := s.partition.Log.End()
	if s.batch != nil {
		next += record.Offset(s.batch.Count())
	}
	return next
}

// AppendMarker makes the current decision append a transaction marker. The decision must append
// nothing else.
func (s *Shard[M]) AppendMarker(producer int64, epoch int16, m record.Marker) {
	s.marker = record.AppendMarker(nil, m, producer, epoch, int64(s.coordinator.env.Clock.Wall()))
}

// OnCommit calls f when the log is committed up to the end of the current decision, without a
// timeout. If a new leader epoch starts first, f is not called, and the next coordinator resumes
// the work from the log.
func (s *Shard[M]) OnCommit(f func()) { s.onCommit = append(s.onCommit, f) }

func (s *Shard[M]) runWhenCommitted(end record.Offset, callbacks []func()) {
	awaited := replica.Appended{End: end}
	if mutant.On(mutant.MarkersBeforeDecision) {
		awaited.End = 0
	}
	wait := replica.NewWait(func(err error) {
		if err != nil || s.resigned {
			return
		}
		s.assertCommitted(end)
		for _, f := range callbacks {
			f()
		}
	})
	s.partition.Await(awaited, replica.AcksAll, wait)
	if mutant.On(mutant.MarkersGivenUp) {
		s.coordinator.env.Loop.At(s.Now().Add(s.coordinator.options.CommitTimeout), wait.Cancel)
	}
}

// Epoch returns the coordinator epoch, which is the shard's leader epoch.
func (s *Shard[M]) Epoch() int32 {
	_, epoch := s.partition.Leader()
	return int32(epoch)
}

// HasResigned reports whether the shard has stopped, because the leader or the leader epoch
// changed.
func (s *Shard[M]) HasResigned() bool { return s.resigned }

// CheckMarker checks that a transaction marker may be appended. Errors: those of Log.CheckMarker.
func (s *Shard[M]) CheckMarker(producer int64, epoch int16, coordinator int32, version int16) error {
	return s.partition.Log.CheckMarker(producer, epoch, coordinator, version)
}

// CheckProducer checks that records may be appended for a producer. Errors: INVALID_PRODUCER_EPOCH.
func (s *Shard[M]) CheckProducer(producer int64, epoch int16) error {
	return s.partition.Log.CheckProducerEpoch(producer, epoch)
}

// AdmitRequest reports whether a producer's request may take effect in this decision (rule S35), and
// if so records that it does.
func (s *Shard[M]) AdmitRequest(producer int64, r *txnfence.Request) bool {
	if !s.partition.AdmitRequest(producer, r) {
		return false
	}
	s.partition.AcceptRequest(producer, r)
	return true
}

// CompletedTransactions returns a number that changes with each transaction marker of the producer
// in the log.
func (s *Shard[M]) CompletedTransactions(producer int64) int {
	return s.partition.Log.CompletedTransactions(producer)
}
