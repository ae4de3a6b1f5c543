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

// nobody stands in requests and answers that name no producer.
var nobody = identity{-1, -1}

// epochLast is the last epoch that a producer gets. The next one is for markers.
const epochLast = math.MaxInt16 - 1

// The states of a transaction, as DescribeTransactions names them.
const (
	empty          = "Empty"
	ongoing        = "Ongoing"
	prepareCommit  = "PrepareCommit"
	prepareAbort   = "PrepareAbort"
	completeCommit = "CompleteCommit"
	completeAbort  = "CompleteAbort"
)

type transactor struct {
	name      string
	current   identity   // nobody: the coordinator does not know the name
	isHeld    bool       // a producer was told the current identity
	former    []identity // what producers were told before
	repeater  identity   // the former one whose own request brought the current one, or nobody
	endBumped bool       // the last end of a transaction gave its producer a new epoch
	state     string
	timeoutMs int32
	places    []place // ascending
	started   int64   // -1: no transaction has begun
	isGuess   bool    // started is only the earliest possible time, until DescribeTransactions tells the true one
	ending    ending  // while the state is PrepareCommit or PrepareAbort
}

func newTransactor(name string) *transactor {
	return &transactor{name: name, current: nobody, repeater: nobody, started: -1}
}

func (t *transactor) home() place { return placeOf(stateTopic, t.name) }

func (t *transactor) isEnding() bool { return t.state == prepareCommit || t.state == prepareAbort }

// hasEnded says whether the last transaction is complete, with this outcome.
func (t *transactor) hasEnded(commits bool) bool {
	return commits && t.state == completeCommit || !commits && t.state == completeAbort
}

// shown returns the identity that operators see. A new producer id shows only when the transaction of the old one is complete.
func (t *transactor) shown() identity {
	if t.isEnding() {
		return t.ending.identity
	}
	return t.current
}

// replace has another identity be the current one.
func (t *transactor) replace(next, repeater identity) {
	if t.isHeld {
		t.former = append(t.former, t.current)
	}
	t.current, t.repeater, t.isHeld = next, repeater, true
}

// reload notes that the coordinator may have read its log again. The log says only of EndTxn who may repeat it.
// So the answer to any other repeater is open, and that producer sends nothing more.
func (t *transactor) reload() {
	if !t.endBumped || t.state == ongoing {
		t.former = slices.DeleteFunc(t.former, func(who identity) bool { return who == t.repeater })
		t.repeater = nobody
	}
}

// judge returns why a producer may not work on the transaction now.
func (t *transactor) judge(who identity) protocol.Error {
	switch {
	case t.current == nobody || who.id != t.current.id:
		return protocol.ErrInvalidProducerIdMapping
	case who.epoch != t.current.epoch:
		return protocol.ErrProducerFenced
	case t.isEnding():
		return protocol.ErrConcurrentTransactions
	}
	return protocol.ErrNone
}

// enlist puts a partition into the transaction if adds, and else only says whether the partition is in it.
func (t *transactor) enlist(who identity, p place, adds bool, now int64) protocol.Error {
	if code := t.judge(who); code != protocol.ErrNone {
		return code
	}
	at, has := slices.BinarySearchFunc(t.places, p, comparePlaces)
	switch {
	case has:
		return protocol.ErrNone
	case !adds:
		return protocol.ErrTransactionAbortable
	case t.state != ongoing:
		t.state, t.started, t.isGuess = ongoing, now, true
	}
	t.places = slices.Insert(t.places, at, p)
	return protocol.ErrNone
}

// decide notes how the transaction ends.
func (t *transactor) decide(e ending, bumped bool, now int64) {
	if t.state != ongoing {
		t.started, t.isGuess = now, true
	}
	t.ending, t.endBumped, t.state = e, bumped, prepareAbort
	if e.commits {
		t.state = prepareCommit
	}
}

// fence aborts the open transaction in a new epoch. Its producer learns that epoch only by a retry.
func (t *transactor) fence(coordinator int32) {
	t.replace(identity{t.current.id, t.current.epoch + 1}, t.current)
	t.isHeld = false
	t.decide(ending{t.current, false, coordinator}, true, t.started)
}
