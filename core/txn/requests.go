package txn

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"barnabas/core/internal/clientstate"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// ErrNeedsID tells the caller to retry with a fresh producer ID, because the transactional ID has
// none of the current history, or its producer epochs are exhausted.
var ErrNeedsID = errors.New("a fresh producer ID is required")

// InitProducerID makes a producer the only owner of a transactional ID, fencing earlier ones.
// freshID is an unused producer ID, or -1.
//
// Errors: INVALID_TRANSACTION_TIMEOUT; CONCURRENT_TRANSACTIONS while the previous transaction is
// completing, including when this call aborts it; PRODUCER_FENCED for a producer that has been
// replaced; POLICY_VIOLATION for a new ID at the memory limit; those of RejectAhead.
func (s *Transactions) InitProducerID(m *protocol.InitProducerIdRequest, freshID int64, reply func(producer int64, epoch int16, err error)) {
	reject := func(err error) { reply(noProducer, noEpoch, err) }
	fail := func(err error) { s.respond(m.TransactionalId.Value, err, reject) }
	timeout := time.Duration(m.TransactionTimeoutMs) * time.Millisecond
	if timeout <= 0 || timeout > s.options.MaxTimeout {
		fail(fmt.Errorf("%w: the producer's transaction.timeout.ms is %d, but must be from 1 to the broker's "+
			"transaction.max.timeout.ms, which is %d",
			protocol.ErrInvalidTransactionTimeout, m.TransactionTimeoutMs, s.options.MaxTimeout.Milliseconds()))
		return
	}
	if s.RejectAhead(m.TransactionalId.Value, m.ProducerId, m.ProducerEpoch, reject) {
		return
	}
	t := s.byID.At(m.TransactionalId.Value)
	if t == nil {
		if err := s.options.Budget.Admit(clientstate.TransactionalIDs); err != nil {
			fail(err)
			return
		}
		if freshID < 0 {
			reply(noProducer, noEpoch, ErrNeedsID)
			return
		}
		t = &transaction{id: m.TransactionalId.Value, producerID: freshID, previousProducerID: noProducer, nextProducerID: noProducer, epoch: noEpoch, lastEpoch: noEpoch}
		s.byID.Set(t.id, t)
		m.ProducerId = noProducer // the coordinator has no record of it, so it gets a new ID
	}
	hasProducerID, isRetry := m.ProducerId != noProducer, t.isRetry(m.ProducerId, m.ProducerEpoch)
	switch isPrevious := m.ProducerId == t.previousProducerID && m.ProducerEpoch >= maxProducerEpoch; {
	case hasProducerID && m.ProducerId != t.producerID && m.ProducerId != t.nextProducerID && !isPrevious:
		fail(protocol.ErrProducerFenced)
		return
	case t.state.isPrepared():
		fail(protocol.ErrConcurrentTransactions)
		return
	case t.state == ongoing && hasProducerID && m.ProducerEpoch != t.epoch:
		fail(protocol.ErrProducerFenced)
		return
	case t.state == ongoing:
		s.fenceAndAbort(t)
		fail(protocol.ErrConcurrentTransactions)
		return
	case s.isOfOldHistory(t.producerID),
		t.epoch >= maxProducerEpoch && (!hasProducerID || m.ProducerEpoch == t.epoch), t.epoch > maxProducerEpoch && isRetry:
		if freshID < 0 {
			reply(noProducer, noEpoch, ErrNeedsID)
			return
		}
		last := noEpoch
		if hasProducerID {
			last = m.ProducerEpoch
		}
		t.previousProducerID, t.producerID, t.epoch, t.lastEpoch = t.producerID, freshID, 0, last
	case !hasProducerID:
		t.epoch, t.lastEpoch = t.epoch+1, noEpoch
		if mutant.On(mutant.ZombieMayRetry) {
			t.lastEpoch = t.epoch - 1
		}
	case m.ProducerEpoch == t.epoch:
		t.epoch, t.lastEpoch = t.epoch+1, t.epoch
	case !isRetry:
		fail(protocol.ErrProducerFenced)
		return
	} // otherwise this is a retry after a lost response
	t.timeout, t.startTimestamp, t.clientVersion = timeout, -1, 0
	s.transitionTo(t, empty)
	producer, epoch := t.producerID, t.epoch
	s.host.Respond(func(err error) { reply(producer, epoch, err) })
}

// isRetry reports whether the producer ID and epoch are those that the last epoch bump replaced,
// and that their producer may still retry with.
func (t *transaction) isRetry(producer int64, epoch int16) bool {
	if t.lastEpoch == noEpoch || epoch != t.lastEpoch {
		return false
	}
	if t.lastEpoch > t.epoch { // the producer epochs were exhausted, and the producer ID changed
		return producer == t.previousProducerID
	}
	return producer == t.producerID
}

// isOfOldHistory reports whether the producer ID was issued before the latest recovery (rule S50).
func (s *Transactions) isOfOldHistory(producer int64) bool {
	return producer >= 0 && s.options.FirstProducerID != nil && producer < s.options.FirstProducerID()
}

// RejectAhead rejects a producer whose epoch is newer than the stored one, and reports whether it
// did. Either another coordinator has replaced this one and issued the epoch, or the log has lost
// records. A producer of an earlier history may always be ahead of the log, and is rejected too.
// Errors: PRODUCER_FENCED, as for RejectIfFatal.
func (s *Transactions) RejectAhead(id string, producer int64, epoch int16, reply func(error)) bool {
	if s.isOfOldHistory(producer) {
		err := fmt.Errorf("%w: producer %d is from before the cluster's recovery", protocol.ErrProducerFenced, producer)
		return s.RejectIfFatal(id, err, reply)
	}
	t := s.byID.At(id)
	if t == nil || t.producerID != producer || epoch <= t.epoch {
		return false
	}
	return s.RejectIfFatal(id, fmt.Errorf("%w: producer %d has epoch %d, but the coordinator's newest is %d",
		protocol.ErrProducerFenced, producer, epoch, t.epoch), reply)
}

// RejectIfFatal replies with err if it would end the producer or its transaction, and reports
// whether it does. A deposed coordinator derives such errors from stale state. So the coordinator
// first rewrites the ID's record or tombstone, which a deposed one cannot commit, and replies with
// the retriable error of the commit if that fails.
func (s *Transactions) RejectIfFatal(id string, err error, reply func(error)) bool {
	if !errors.Is(err, protocol.ErrProducerFenced) && !errors.Is(err, protocol.ErrInvalidProducerIdMapping) &&
		!errors.Is(err, protocol.ErrInvalidTxnState) && !errors.Is(err, protocol.ErrTransactionAbortable) {
		return false
	}
	if t := s.byID.At(id); t != nil {
		s.appendRecord(t)
	} else {
		s.appendTombstone(id)
	}
	s.host.Respond(func(commitErr error) { reply(cmp.Or(commitErr, err)) })
	return true
}

// validateProducer returns the producer's transaction. Errors: INVALID_PRODUCER_ID_MAPPING,
// PRODUCER_FENCED; CONCURRENT_TRANSACTIONS for the new ID that EndTxn gave a producer with
// exhausted epochs, until that transaction is complete. Requires: RejectAhead has returned false.
func (s *Transactions) validateProducer(id string, producer int64, epoch int16) (*transaction, error) {
	t := s.byID.At(id)
	switch {
	case t == nil:
		return nil, fmt.Errorf("%w: transactional ID %.100q is unknown", protocol.ErrInvalidProducerIdMapping, id)
	case t.nextProducerID != noProducer && t.nextProducerID == producer:
		return nil, protocol.ErrConcurrentTransactions
	case t.producerID != producer:
		return nil, fmt.Errorf("%w: transactional ID %.100q belongs to producer %d", protocol.ErrInvalidProducerIdMapping, id, t.producerID)
	case t.epoch != epoch, epoch > maxProducerEpoch:
		return nil, fmt.Errorf("%w: epoch %d of producer %d is fenced; the current epoch is %d", protocol.ErrProducerFenced, epoch, producer, t.epoch)
	}
	return t, nil
}

// AddPartitions adds partitions to the transaction, starting it if necessary. Errors: those of
// validateProducer; CONCURRENT_TRANSACTIONS while the previous transaction is completing;
// INVALID_REQUEST if the transaction would have too many partitions.
func (s *Transactions) AddPartitions(id string, producer int64, epoch int16, topics []protocol.AddPartitionsToTxnTopic, reply func(error)) {
	if s.RejectAhead(id, producer, epoch, reply) {
		return
	}
	t, err := s.validateProducer(id, producer, epoch)
	if err == nil && t.state.isPrepared() {
		err = protocol.ErrConcurrentTransactions
	}
	if limit := s.options.MaxPartitionsBytes; err == nil && t.partitionsBytes()+partitionsBytes(topics) > limit {
		err = fmt.Errorf("%w: the partitions of a transaction may take at most %d bytes", protocol.ErrInvalidRequest, limit)
	}
	// The record is written even if it adds nothing. A deposed coordinator may still have the
	// producer's previous transaction open, and only a failed write reveals that.
	if err == nil {
		if t.state != ongoing {
			t.startTimestamp = int64(s.host.Wall())
		}
		for _, topic := range topics {
			for _, p := range topic.Partitions {
				t.addPartition(topic.Name, p)
			}
		}
		s.transitionTo(t, ongoing)
	}
	s.respond(id, err, reply)
}

// respond replies when the decision is committed. Unless err is fatal, it takes precedence over an
// error from the commit.
func (s *Transactions) respond(id string, err error, reply func(error)) {
	if !s.RejectIfFatal(id, err, reply) {
		s.host.Respond(func(commitErr error) { reply(cmp.Or(err, commitErr)) })
	}
}

// partitionsBytes estimates the size of the transaction's partitions in its record.
func (t *transaction) partitionsBytes() (n int) {
	for name, partitions := range t.topics.All {
		n += topicBytes(name, partitions)
	}
	return n
}

func topicBytes(name string, partitions []int32) int { return len(name) + 8 + 4*len(partitions) }

func partitionsBytes(topics []protocol.AddPartitionsToTxnTopic) (n int) {
	for _, topic := range topics {
		n += topicBytes(topic.Name, topic.Partitions)
	}
	return n
}

// VerifyPartition checks that a partition is in the producer's open transaction. Errors: those of
// validateProducer; TRANSACTION_ABORTABLE if it is not; CONCURRENT_TRANSACTIONS while the
// transaction is completing. Requires: RejectAhead has returned false, and the caller passes the
// result to RejectIfFatal.
func (s *Transactions) VerifyPartition(id string, producer int64, epoch int16, topic string, partition int32) error {
	t, err := s.validateProducer(id, producer, epoch)
	switch {
	case err != nil:
		return err
	case t.state.isPrepared():
		return protocol.ErrConcurrentTransactions
	case t.state != ongoing || !t.hasPartition(topic, partition):
		return protocol.ErrTransactionAbortable
	}
	return nil
}

// epochBumpVersion is the transaction.version that bumps the producer epoch at the end of every
// transaction (KIP-890).
const epochBumpVersion = 2

// EndTxn commits or aborts a transaction. bumpsEpoch is set if the client's protocol version bumps
// the producer epoch at the end of every transaction; the response carries the new epoch. freshID
// is an unused producer ID, or -1.
//
// Errors: those of validateProducer; ErrNeedsID; CONCURRENT_TRANSACTIONS while the transaction is
// completing; INVALID_TXN_STATE if it had the opposite outcome, or if there is none.
func (s *Transactions) EndTxn(
	m *protocol.EndTxnRequest, bumpsEpoch bool, freshID int64, reply func(producer int64, epoch int16, err error),
) {
	done := func(producer int64, epoch int16, err error) {
		s.respond(m.TransactionalId, err, func(err error) { reply(producer, epoch, err) })
	}
	t := s.byID.At(m.TransactionalId)
	if mutant.On(mutant.CommitRetryRejected) && t != nil && t.state == completeCommit && m.Committed {
		done(noProducer, noEpoch, protocol.ErrInvalidTxnState)
		return
	}
	if bumpsEpoch && t != nil && t.state != empty && t.state != ongoing && t.isRetry(m.ProducerId, m.ProducerEpoch) {
		s.retryEnd(t, m.Committed, freshID, reply)
		return
	}
	if s.RejectAhead(m.TransactionalId, m.ProducerId, m.ProducerEpoch, func(err error) { reply(noProducer, noEpoch, err) }) {
		return
	}
	t, err := s.validateProducer(m.TransactionalId, m.ProducerId, m.ProducerEpoch)
	if mutant.On(mutant.FencedCommitConfirmed) && errors.Is(err, protocol.ErrProducerFenced) {
		done(m.ProducerId, m.ProducerEpoch, nil)
		return
	}
	switch {
	case err != nil:
	case t.state.isPrepared():
		err = protocol.ErrConcurrentTransactions
	case t.state == ongoing, bumpsEpoch && !m.Committed: // an abort without a transaction requests a new producer epoch
	case !bumpsEpoch && (t.state == completeCommit && m.Committed || t.state == completeAbort && !m.Committed):
		done(t.producerID, t.epoch, nil)
		return
	default:
		err = fmt.Errorf("%w: transactional ID %.100q is in state %s", protocol.ErrInvalidTxnState, t.id, t.state)
	}
	if err == nil && bumpsEpoch && t.epoch >= maxProducerEpoch && freshID < 0 {
		reply(noProducer, noEpoch, ErrNeedsID)
		return
	}
	if err != nil {
		done(noProducer, noEpoch, err)
		return
	}
	producer, epoch := t.producerID, t.epoch // what the client continues with
	t.clientVersion = 0
	if bumpsEpoch {
		t.clientVersion, t.lastEpoch = epochBumpVersion, t.epoch
		t.epoch++
		if epoch = t.epoch; t.lastEpoch >= maxProducerEpoch {
			t.nextProducerID, producer, epoch = freshID, freshID, 0
		}
	}
	if t.state != ongoing {
		t.startTimestamp = int64(s.host.Wall())
	}
	to := prepareAbort
	if m.Committed {
		to = prepareCommit
	}
	s.transitionTo(t, to)
	s.sendMarkers(t)
	done(producer, epoch, nil)
}

// retryEnd responds to an EndTxn with the producer epoch that the end of the last transaction
// replaced: the response was lost, or the coordinator aborted the transaction.
func (s *Transactions) retryEnd(t *transaction, commit bool, freshID int64, reply func(int64, int16, error)) {
	var err error
	switch {
	case t.state.isPrepared():
		err = protocol.ErrConcurrentTransactions
	case commit != (t.state == completeCommit):
		err = fmt.Errorf("%w: transactional ID %.100q is in state %s", protocol.ErrInvalidTxnState, t.id, t.state)
	case t.epoch > maxProducerEpoch && freshID < 0:
		reply(noProducer, noEpoch, ErrNeedsID)
		return
	case t.epoch > maxProducerEpoch: // the coordinator's abort used the producer epoch that is reserved for fencing
		t.previousProducerID, t.producerID, t.epoch = t.producerID, freshID, 0
		s.transitionTo(t, t.state)
	}
	producer, epoch := t.producerID, t.epoch
	s.respond(t.id, err, func(err error) { reply(producer, epoch, err) })
}
