package coordinator

import (
	"barnabas/core/record"
	"barnabas/core/replica"
)

// DecideTransactional is DecideBounded for what a producer's transaction writes, or for its end.
func (s *Shard[M]) DecideTransactional(bytes int, decide func(), reject func(error)) {
	s.submit(&decision{bytes: bytes, exact: true, transactional: true, decide: decide, reject: reject})
}

// SetProducer has what the present decision appends belong to a producer's transaction. It comes before the first record.
func (s *Shard[M]) SetProducer(producer int64, epoch int16) {
	s.batch = record.NewBuilder(nil, record.TransactionalBatch, 0)
	s.batch.SetProducer(producer, epoch, -1)
}

// NextOffset returns the offset that the next record gets that the present decision appends.
func (s *Shard[M]) NextOffset() record.Offset {
	next := s.partition.Log.End()
	if s.batch != nil {
		next += record.Offset(s.batch.Count())
	}
	return next
}

// AppendMarker has the present decision append the end of a producer's transaction, and nothing else.
func (s *Shard[M]) AppendMarker(producer int64, epoch int16, m record.Marker) {
	s.marker = record.AppendMarker(nil, m, producer, epoch, int64(s.coordinator.env.Clock.Wall()))
}

// OnCommit has f called when everything that the log holds after this decision is committed, however long that takes. If another leader
// epoch begins before, it is not called: whoever coordinates then finds in the log what follows.
func (s *Shard[M]) OnCommit(f func()) { s.onCommit = append(s.onCommit, f) }

func (s *Shard[M]) runWhenCommitted(end record.Offset, callbacks []func()) {
	wait := replica.NewWait(func(err error) {
		if err != nil || s.resigned {
			return
		}
		for _, f := range callbacks {
			f()
		}
	})
	s.partition.Await(replica.Appended{End: end}, replica.AcksAll, wait)
}

// Epoch returns the leader epoch in which this broker coordinates.
func (s *Shard[M]) Epoch() int32 {
	_, epoch := s.partition.Leader()
	return int32(epoch)
}

// HasResigned says whether this broker has stopped coordinating the partition, or begun another epoch.
func (s *Shard[M]) HasResigned() bool { return s.resigned }

// CheckMarker says whether the end of a producer's transaction may be appended. Errors: as of Log.CheckMarker.
func (s *Shard[M]) CheckMarker(producer int64, epoch int16, coordinator int32, version int16) error {
	return s.partition.Log.CheckMarker(producer, epoch, coordinator, version)
}

// CheckProducer says whether records may be appended for a producer. Errors: INVALID_PRODUCER_EPOCH.
func (s *Shard[M]) CheckProducer(producer int64, epoch int16) error {
	return s.partition.Log.CheckProducerEpoch(producer, epoch)
}

// CompletedTransactions returns a number that changes with each transaction marker of the producer in the log.
func (s *Shard[M]) CompletedTransactions(producer int64) int {
	return s.partition.Log.CompletedTransactions(producer)
}
