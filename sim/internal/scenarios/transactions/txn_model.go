package transactions

// The model of a transactional ID tracks its current producer, its earlier producers, and which of
// those may retry a request. It also tracks the transaction's state, partitions and start time, and
// the expected markers.

import (
	"math"
	"slices"

	"barnabas/core/protocol"
)

// identity is a producer ID with an epoch.
type identity struct {
	id    int64
	epoch int16
}

// noProducer is the identity in requests and responses that have no producer.
var noProducer = identity{-1, -1}

// maxProducerEpoch is the highest epoch that a producer gets. The next one is reserved for markers.
const maxProducerEpoch = math.MaxInt16 - 1

// The states of a transaction, as DescribeTransactions names them.
const (
	empty          = "Empty"
	ongoing        = "Ongoing"
	prepareCommit  = "PrepareCommit"
	prepareAbort   = "PrepareAbort"
	completeCommit = "CompleteCommit"
	completeAbort  = "CompleteAbort"
)

type txnModel struct {
	name        string
	current     identity   // noProducer if the coordinator does not know the ID
	hasProducer bool       // a producer has received the current identity
	zombies     []identity // identities that producers received earlier
	retrier     identity   // the previous identity, if its own request caused the bump; else noProducer
	endBumped   bool       // the end of the last transaction bumped the producer epoch
	state       string
	timeoutMs   int32
	partitions  []topicPartition // sorted
	startTime   int64            // -1 if no transaction has started
	// startTime is only a lower bound, until DescribeTransactions returns the actual time
	isStartEstimated bool
	outcome          txnOutcome // while the state is PrepareCommit or PrepareAbort
}

func newTxnModel(name string) *txnModel {
	return &txnModel{name: name, current: noProducer, retrier: noProducer, startTime: -1}
}

func (t *txnModel) coordinatorPartition() topicPartition { return partitionFor(stateTopic, t.name) }

func (t *txnModel) isPrepared() bool { return t.state == prepareCommit || t.state == prepareAbort }

// hasEnded reports whether the last transaction is complete with this outcome.
func (t *txnModel) hasEnded(commits bool) bool {
	return commits && t.state == completeCommit || !commits && t.state == completeAbort
}

// describedIdentity returns the identity that DescribeTransactions shows. A new producer ID appears
// only once the old one's transaction is complete.
func (t *txnModel) describedIdentity() identity {
	if t.isPrepared() {
		return t.outcome.identity
	}
	return t.current
}

// replace makes next the current identity.
func (t *txnModel) replace(next, retrier identity) {
	if t.hasProducer {
		t.zombies = append(t.zombies, t.current)
	}
	t.current, t.retrier, t.hasProducer = next, retrier, true
}

// reload records that the coordinator may have reloaded its log. The log identifies the retrier
// only for EndTxn, so the response to any other retry is unspecified, and that producer sends
// nothing more.
func (t *txnModel) reload() {
	if !t.endBumped || t.state == ongoing {
		t.zombies = slices.DeleteFunc(t.zombies, func(producer identity) bool { return producer == t.retrier })
		t.retrier = noProducer
	}
}

// validateProducer returns the expected error for a producer's request on the transaction.
func (t *txnModel) validateProducer(producer identity) protocol.Error {
	switch {
	case t.current == noProducer || producer.id != t.current.id:
		return protocol.ErrInvalidProducerIdMapping
	case producer.epoch != t.current.epoch:
		return protocol.ErrProducerFenced
	case t.isPrepared():
		return protocol.ErrConcurrentTransactions
	}
	return protocol.ErrNone
}

// addOrVerify adds a partition to the transaction if adds is set, and otherwise only verifies that
// it is included.
func (t *txnModel) addOrVerify(producer identity, p topicPartition, adds bool, now int64) protocol.Error {
	if code := t.validateProducer(producer); code != protocol.ErrNone {
		return code
	}
	at, has := slices.BinarySearchFunc(t.partitions, p, comparePartitions)
	switch {
	case has:
		return protocol.ErrNone
	case !adds:
		return protocol.ErrTransactionAbortable
	case t.state != ongoing:
		t.state, t.startTime, t.isStartEstimated = ongoing, now, true
	}
	t.partitions = slices.Insert(t.partitions, at, p)
	return protocol.ErrNone
}

// prepare records the transaction's outcome.
func (t *txnModel) prepare(e txnOutcome, bumped bool, now int64) {
	if t.state != ongoing {
		t.startTime, t.isStartEstimated = now, true
	}
	t.outcome, t.endBumped, t.state = e, bumped, prepareAbort
	if e.commits {
		t.state = prepareCommit
	}
}

// fence aborts the open transaction in a new producer epoch. Its producer learns that epoch only by
// a retry.
func (t *txnModel) fence(coordinator int32) {
	t.replace(identity{t.current.id, t.current.epoch + 1}, t.current)
	t.hasProducer = false
	t.prepare(txnOutcome{t.current, false, coordinator}, true, t.startTime)
}
