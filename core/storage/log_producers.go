package storage

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// CheckMarker says whether a transaction of the producer may be ended in the log. Nothing is changed.
//
// Errors: INVALID_PRODUCER_EPOCH, if the producer has written in a later epoch; TRANSACTION_COORDINATOR_FENCED, if a later coordinator has
// ended one. Under transaction.version 2 each end has an epoch of its own, so a marker that comes late can't end the next transaction.
func (l *Log) CheckMarker(producer int64, epoch int16, coordinator int32, version int16) error {
	known, ok := l.producers.byID.Get(producer)
	if !ok {
		return nil
	}
	_, open := l.producers.transactions.open.Get(producer)
	isLate := version >= markersBumpSince && epoch == known.epoch && open
	switch {
	case epoch < known.epoch || isLate:
		return fmt.Errorf("%w: a marker of epoch %d for producer %d, whose newest is %d", protocol.ErrInvalidProducerEpoch, epoch, producer, known.epoch)
	case coordinator >= 0 && coordinator < known.coordinator:
		return fmt.Errorf("%w: coordinator epoch %d, the newest is %d", protocol.ErrTransactionCoordinatorFenced, coordinator, known.coordinator)
	}
	return nil
}

// markersBumpSince is the transaction.version from which on each end of a transaction has a new epoch.
const markersBumpSince = 2

// CheckWriter says whether what a coordinator writes for a producer may be appended. Errors: INVALID_PRODUCER_EPOCH.
func (l *Log) CheckWriter(producer int64, epoch int16) error {
	_, err := l.producers.check(&record.Header{
		ProducerID: producer, ProducerEpoch: epoch, BaseSequence: -1, Attributes: record.TransactionalBatch,
	})
	return err
}

// EndedOf returns a number that is another one after a transaction of the producer has ended in the log.
func (l *Log) EndedOf(producer int64) int {
	if known, ok := l.producers.byID.Get(producer); ok {
		return known.ended
	}
	return 0
}
