package storage

import (
	"barnabas/core/record"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/storage/internal/segment"
)

// Producers is the state of a log's idempotent producers and their transactions.
type Producers = producers.State

// Duplicate identifies the earlier batch that a retried batch repeats.
type Duplicate = producers.Duplicate

// ActiveProducer describes a producer for DescribeProducers.
type ActiveProducer = producers.Description

// CheckProducer validates the batch's producer epoch and sequence without changing any state. See
// producers.State.Check.
func (l *Log) CheckProducer(h *record.Header) (*Duplicate, error) {
	if h.ProducerID == record.NoProducer {
		return nil, nil
	}
	return l.producers.Check(h)
}

// ExpectSequence records that an unknown producer starts its transaction at or below this sequence,
// so that a later batch cannot overtake a first batch that is rejected and retried.
func (l *Log) ExpectSequence(producer int64, epoch int16, sequence int32) {
	l.producers.ExpectSequence(producer, epoch, sequence)
}

// CheckMarker reports whether a transaction marker may be appended. It changes nothing.
// Errors: INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED.
func (l *Log) CheckMarker(producer int64, epoch int16, coordinator int32, version int16) error {
	return l.producers.CheckMarker(producer, epoch, coordinator, version)
}

// CheckProducerEpoch validates the producer epoch of a batch that a coordinator writes on a
// producer's behalf. Errors: INVALID_PRODUCER_EPOCH.
func (l *Log) CheckProducerEpoch(producer int64, epoch int16) error {
	_, err := l.producers.Check(&record.Header{
		ProducerID: producer, ProducerEpoch: epoch, BaseSequence: -1, Attributes: record.TransactionalBatch,
	})
	return err
}

// CompletedTransactions returns a value that changes whenever one of the producer's transactions
// completes in this log.
func (l *Log) CompletedTransactions(producer int64) int {
	return l.producers.CompletedTransactions(producer)
}

// ActiveProducers yields the known producers in ID order.
func (l *Log) ActiveProducers(yield func(ActiveProducer) bool) {
	l.producers.Active(yield)
}

// LastStableOffset returns the last stable offset (LSO) for the given high watermark.
// read_committed consumers read up to it.
func (l *Log) LastStableOffset(highWatermark record.Offset) record.Offset {
	return max(l.producers.Txns.LastStableOffset(highWatermark), min(l.Start(), highWatermark))
}

// AbortedIn returns the aborted transactions that have records in [from, end). read_committed
// consumers skip their records. from must not be below the local start offset.
func (l *Log) AbortedIn(from, end record.Offset) []segment.Aborted {
	return l.producers.Txns.AbortedIn(from, end)
}

// InTransaction reports whether the producer has an open transaction in that producer epoch.
func (l *Log) InTransaction(producer int64, epoch int16) bool {
	return l.producers.InTransaction(producer, epoch)
}

// OpenTransactions yields each producer with an open transaction and that transaction's first
// offset.
func (l *Log) OpenTransactions(yield func(producer int64, first record.Offset) bool) {
	l.producers.Txns.Open(yield)
}

// TransactionStart returns the first offset of the producer's open transaction, or -1.
func (l *Log) TransactionStart(producer int64) record.Offset {
	return l.producers.Txns.FirstOffset(producer)
}

// HasProducer reports whether the log has state for the producer.
func (l *Log) HasProducer(producer int64) bool { return l.producers.Has(producer) }

// ProducerEntries returns the number of producers that the logs have state for, counted once per
// log.
func (d *Directory) ProducerEntries() int { return d.producerEntries }

// countProducers updates ProducerEntries after the log's producers have changed.
func (l *Log) countProducers() {
	l.directory.producerEntries += l.producers.Len() - int(l.countedProducers)
	l.countedProducers = int32(l.producers.Len())
}
