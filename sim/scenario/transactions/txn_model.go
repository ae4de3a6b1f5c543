package transactions

// The model of a transactional id knows which producer has it, which producers had it before, and which of these may repeat a request.
// It knows the state of the transaction, its partitions, when it began, and what its markers must say.

import (
	"math"
	"slices"

	"barnabas/core/protocol"
)

// identity is a producer id with an epoch.
type identity struct {
	id    int64
	epoch int16
}

// noProducer stands in requests and answers that name no producer.
var noProducer = identity{-1, -1}

// maxProducerEpoch is the last epoch that a producer gets. The next one is for markers.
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
	name             string
	current          identity   // nobody: the coordinator does not know the name
	hasProducer      bool       // a producer was told the current identity
	zombies          []identity // what producers were told before
	retrier          identity   // the former one whose own request brought the current one, or nobody
	endBumped        bool       // the last end of a transaction gave its producer a new epoch
	state            string
	timeoutMs        int32
	partitions       []topicPartition // ascending
	startTime        int64            // -1: no transaction has begun
	isStartEstimated bool             // started is only the earliest possible time, until DescribeTransactions tells the true one
	outcome          txnOutcome       // while the state is PrepareCommit or PrepareAbort
}

func newTxnModel(name string) *txnModel {
	return &txnModel{name: name, current: noProducer, retrier: noProducer, startTime: -1}
}

func (t *txnModel) coordinatorPartition() topicPartition { return partitionFor(stateTopic, t.name) }

func (t *txnModel) isPrepared() bool { return t.state == prepareCommit || t.state == prepareAbort }

// hasEnded says whether the last transaction is complete, with this outcome.
func (t *txnModel) hasEnded(commits bool) bool {
	return commits && t.state == completeCommit || !commits && t.state == completeAbort
}

// describedIdentity returns the identity that operators see. A new producer id shows only when the transaction of the old one is complete.
func (t *txnModel) describedIdentity() identity {
	if t.isPrepared() {
		return t.outcome.identity
	}
	return t.current
}

// replace has another identity be the current one.
func (t *txnModel) replace(next, retrier identity) {
	if t.hasProducer {
		t.zombies = append(t.zombies, t.current)
	}
	t.current, t.retrier, t.hasProducer = next, retrier, true
}

// reload notes that the coordinator may have read its log again. The log says only of EndTxn who may repeat it.
// So the answer to any other repeater is open, and that producer sends nothing more.
func (t *txnModel) reload() {
	if !t.endBumped || t.state == ongoing {
		t.zombies = slices.DeleteFunc(t.zombies, func(producer identity) bool { return producer == t.retrier })
		t.retrier = noProducer
	}
}

// validateProducer returns why a producer may not work on the transaction now.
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

// addOrVerify puts a partition into the transaction if adds, and else only says whether the partition is in it.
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

// prepare notes how the transaction ends.
func (t *txnModel) prepare(e txnOutcome, bumped bool, now int64) {
	if t.state != ongoing {
		t.startTime, t.isStartEstimated = now, true
	}
	t.outcome, t.endBumped, t.state = e, bumped, prepareAbort
	if e.commits {
		t.state = prepareCommit
	}
}

// fence aborts the open transaction in a new epoch. Its producer learns that epoch only by a retry.
func (t *txnModel) fence(coordinator int32) {
	t.replace(identity{t.current.id, t.current.epoch + 1}, t.current)
	t.hasProducer = false
	t.prepare(txnOutcome{t.current, false, coordinator}, true, t.startTime)
}
