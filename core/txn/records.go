package txn

import (
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// toRecord converts the transaction to its record. The fields that version 0 lacks are not needed
// before transaction.version 2.
func (t *transaction) toRecord(version int16) *protocol.TransactionLogValue {
	v := protocol.NewTransactionLogValue()
	v.ProducerId, v.ProducerEpoch = t.producerID, t.epoch
	v.TransactionTimeoutMs, v.TransactionStatus = int32(t.timeout.Milliseconds()), int8(t.state)
	v.TransactionLastUpdateTimestampMs, v.TransactionStartTimestampMs = t.updateTimestamp, t.startTimestamp
	for name, partitions := range t.topics.All {
		v.TransactionPartitions = append(v.TransactionPartitions, protocol.PartitionsSchema{Topic: name, PartitionIds: partitions})
	}
	if t.state == empty {
		v.TransactionPartitions = nil // as Kafka writes it
	}
	if version > 0 {
		v.PreviousProducerId, v.NextProducerId, v.ClientTransactionVersion = t.previousProducerID, t.nextProducerID, t.clientVersion
	}
	return v
}

// Replay applies a batch from the log.
func (s *Transactions) Replay(batch []byte) error {
	h, err := record.Check(batch)
	if err != nil {
		return err
	}
	if h.Attributes.IsControl() || h.Count == 0 {
		return nil
	}
	var failed error
	err = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		if err := s.apply(r.Key, r.Value); err != nil {
			failed = fmt.Errorf("offset %d: %w", h.BaseOffset+record.Offset(r.OffsetDelta), err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return failed
}

// apply applies a record to the state.
func (s *Transactions) apply(key, value []byte) error {
	k, err := protocol.TransactionState.DecodeKey(key)
	if err != nil {
		return err
	}
	id := k.(*protocol.TransactionLogKey).TransactionalId
	if value == nil {
		s.uncount(id)
		s.byID.Delete(id)
		return nil
	}
	m, _, err := protocol.TransactionState.DecodeValue(k.APIKey(), value)
	if err != nil {
		return err
	}
	v := m.(*protocol.TransactionLogValue)
	if v.TransactionStatus < int8(empty) || v.TransactionStatus > int8(completeAbort) {
		return fmt.Errorf("transactional ID %.100q has unknown state %d", id, v.TransactionStatus)
	}
	t := &transaction{
		id: id, producerID: v.ProducerId, previousProducerID: v.PreviousProducerId, nextProducerID: v.NextProducerId, epoch: v.ProducerEpoch, lastEpoch: noEpoch,
		timeout: time.Duration(v.TransactionTimeoutMs) * time.Millisecond, state: state(v.TransactionStatus),
		startTimestamp: v.TransactionStartTimestampMs, updateTimestamp: v.TransactionLastUpdateTimestampMs, clientVersion: v.ClientTransactionVersion,
	}
	t.lastEpoch = t.epochBeforeEnd()
	for _, topic := range v.TransactionPartitions {
		for _, p := range topic.PartitionIds {
			t.addPartition(topic.Topic, p)
		}
	}
	s.uncount(id)
	s.byID.Set(id, t)
	s.measure(t)
	return nil
}

// epochBeforeEnd returns the producer's epoch before the end of its transaction bumped it, or -1.
// The producer may retry EndTxn with that epoch.
func (t *transaction) epochBeforeEnd() int16 {
	switch {
	case t.clientVersion < epochBumpVersion || t.state == empty || t.state == ongoing:
		return noEpoch
	case t.epoch == 0:
		return maxProducerEpoch // the last epoch of the previous producer ID
	}
	return t.epoch - 1
}

// scheduleExpiry schedules the next check for expired IDs. Checks fall on wall-clock multiples of
// the interval, so that restarts and coordinator changes do not postpone them.
func (s *Transactions) scheduleExpiry() {
	interval := s.options.ExpirationInterval
	delay := interval - time.Duration(int64(s.host.Wall())%interval.Milliseconds())*time.Millisecond
	s.host.At(s.host.Now().Add(delay), func() {
		s.expire(int64(s.ages.ExpiryTime(s.host, s.options.Expiration)))
		s.scheduleExpiry()
	})
}

const (
	// maxExpiredPerBatch limits the IDs that one decision deletes.
	maxExpiredPerBatch = 100
	// expiryBatchDelay separates the decisions of one check.
	expiryBatchDelay = time.Millisecond
)

// expire deletes the IDs that have expired by wall. Those that do not fit into one batch follow in
// further decisions.
func (s *Transactions) expire(wall int64) {
	var expired []string
	bytes := 0
	for id, t := range s.byID.All {
		if t.state == ongoing || t.state.isPrepared() || wall-t.updateTimestamp <= s.options.Expiration.Milliseconds() {
			continue
		}
		if bytes += len(id); len(expired) == maxExpiredPerBatch || len(expired) > 0 && bytes > s.options.MaxPartitionsBytes {
			s.host.At(s.host.Now().Add(expiryBatchDelay), func() { s.expire(wall) })
			break
		}
		expired = append(expired, id)
	}
	for _, id := range expired {
		s.appendTombstone(id)
		s.uncount(id)
		s.byID.Delete(id)
	}
}

func (s *Transactions) appendTombstone(id string) {
	key, err := protocol.AppendKey(nil, &protocol.TransactionLogKey{TransactionalId: id})
	assert.That(err == nil, "encoding a record key must not fail")
	s.host.Append(key, nil)
}
