package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// TxnProducerPlan is what a transactor does.
type TxnProducerPlan struct {
	plan.Transactor
	StopAt task.Instant
}

// TxnProducer has a transactional id, and goes through its transactions one after the other. Now and then its process forgets everything, sleeps for
// longer than its transaction may take, or is replaced by another one and goes on nevertheless.
type TxnProducer struct {
	client          *Client
	state           *TxnState
	plan            TxnProducerPlan
	id              string
	step            plan.Ask // it is at
	randomCount     uint64   // in this deal
	initCount       int      // how many processes have asked for the id
	input           *txnReader
	idle            bool         // the chain found nothing to work on
	lastError       string       // the last answer that kept it waiting
	concurrentSince task.Instant // since when it has been told that its last transaction has not ended; 0: it was not
	done            bool
}

// StartTxnProducer starts one. The first of a world makes the topics.
func (c *Client) StartTxnProducer(s *TxnState, p TxnProducerPlan, segmentBytes string) *TxnProducer {
	a := &TxnProducer{client: c, state: s, plan: p, id: fmt.Sprintf("transactor-%d-%d", c.options.ID, p.ID)}
	if !p.Chain {
		s.activeWriters++
	}
	c.Go(a.id, func(t *task.Task) {
		if segmentBytes != "" {
			c.createTxnTopics(t, s, segmentBytes)
		}
		a.run(t)
	})
	return a
}

// Done says whether all its transactions have ended, as far as it knows.
func (a *TxnProducer) Done() bool { return a.done }

// Pending describes what it is at.
func (a *TxnProducer) Pending() string {
	text := fmt.Sprintf("%s is at its deal %d (%s)", a.id, a.step.ID, a.step.What)
	if a.lastError != "" {
		text += ", and was last told: " + a.lastError
	}
	return text
}

// random draws a number below n for the present deal.
func (a *TxnProducer) random(n uint64) uint64 {
	a.randomCount++
	return a.client.Random(n, streamTxn, a.plan.ID, a.step.ID, a.randomCount)
}

func (a *TxnProducer) oneIn(n uint64) bool { return a.random(n) == 0 }

func (a *TxnProducer) now() task.Instant { return a.client.Now() }

func (a *TxnProducer) run(t *task.Task) {
	a.client.awaitTxnTopics(t, a.state)
	p := a.startInstance(t)
	for _, step := range a.plan.Deals {
		t.Sleep(task.Instant(0).Add(step.At))
		if a.now() >= a.plan.StopAt {
			break
		}
		a.step, a.randomCount = step, 0
		p = a.runTransaction(t, p)
	}
	if !a.plan.Chain {
		a.done = true
		a.state.activeWriters--
		return
	}
	for !a.done { // work on what is left
		a.step, a.randomCount = plan.Ask{ID: a.step.ID + 1, What: "commit"}, 0
		writersDone := a.state.activeWriters == 0
		p = a.runTransaction(t, p)
		a.done = writersDone && a.idle && a.input.atEnd()
		a.client.BackOff(t)
	}
}

// runTransaction goes through one transaction, and returns the process that goes on.
func (a *TxnProducer) runTransaction(t *task.Task, p *txnInstance) *txnInstance {
	hooks := a.client.Hooks()
	if p.fenced || p.indeterminate && !p.bumpEpoch(t) {
		p = a.startInstance(t)
	}
	if !p.beginAndWrite(t) {
		return a.abortIfOpen(t, p)
	}
	switch a.step.What {
	case "commit", "abort":
		p.endTransaction(t, a.step.What == "commit")
	case "forget": // a new process aborts what this one has open
		hooks.Probe("transaction-forgotten")
		return a.startInstance(t)
	case "oversleep":
		t.Sleep(a.now().Add(a.plan.Timeout/2 + time.Duration(a.random(uint64(a.plan.Timeout)))))
		if p.continueWriting(t) {
			p.endTransaction(t, true)
		}
	case "replace":
		next := a.startInstance(t)
		if next.beginAndWrite(t) {
			next.endTransaction(t, true)
		}
		if p.continueWriting(t) {
			p.endTransaction(t, true)
		}
		return a.abortIfOpen(t, next)
	}
	return a.abortIfOpen(t, p)
}

// abortIfOpen has a process that can't go on with its transaction end it: by an abort, or as one that another process replaces.
func (a *TxnProducer) abortIfOpen(t *task.Task, p *txnInstance) *txnInstance {
	if p.inTxn && !p.fenced {
		p.endTransaction(t, false)
	}
	return p
}

// txnInstance is a client's process with the transactional id, from its InitProducerId on.
type txnInstance struct {
	*TxnProducer
	historyID       uint32 // in the history
	producerID      int64
	epoch           int16
	sequences       map[ledger.Partition]int32 // the next of each partition
	addedPartitions map[ledger.Partition]bool  // partitions that are in the present transaction, as an older client says
	inTxn           bool                       // it is in a transaction
	sentInTxn       bool                       // … and has sent something of it
	txnStartedAt    task.Instant               // that one
	txnID           uint32                     // its number in the history
	inputOffset     int64                      // where a chain begins to read next; -1: it has to ask
	indeterminate   bool                       // something that it sent may arrive yet, and would count for its next transaction
	timedOut        bool                       // a transaction of this epoch took longer than it may
	fenced          bool                       // it was replaced, or believes so
	initNumber      int                        // so many processes had asked for the id when it did so last
}

// startInstance starts a process, which makes itself the only one with the id.
func (a *TxnProducer) startInstance(t *task.Task) *txnInstance {
	p := &txnInstance{TxnProducer: a, producerID: -1, epoch: -1}
	for !p.initProducerID(t) {
		a.client.BackOff(t)
	}
	h := &a.state.History
	p.historyID = uint32(len(h.Producers))
	h.Producers = append(h.Producers, linearizability.TransactionalProducer{ID: a.id, Ready: int64(a.now())})
	return p
}

// bumpEpoch has the process take a new epoch, so that what it sent before can't count any more. It says whether that went well.
func (p *txnInstance) bumpEpoch(t *task.Task) bool {
	p.client.Hooks().Probe("transactor-renewed")
	return p.initProducerID(t)
}

// initProducerID asks for the id until there is an answer that counts, and says whether it is the process's.
func (p *txnInstance) initProducerID(t *task.Task) bool {
	request := protocol.NewInitProducerIdRequest()
	request.TransactionalId, request.TransactionTimeoutMs = protocol.String(p.id), int32(p.plan.Timeout.Milliseconds())
	request.ProducerId, request.ProducerEpoch = p.producerID, p.epoch
	version := int16(p.random(6))
	if p.producerID >= 0 {
		version = 3 + int16(p.random(3)) // older ones have no place for the producer id with which a process comes back
	}
	wasReplaced := p.mayBeFenced()
	p.TxnProducer.initCount++
	p.initNumber = p.TxnProducer.initCount
	code, indeterminate := p.sendToCoordinator(t, TransactionCoordinator, p.id, request, version, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.InitProducerIdResponse)
		if response.ErrorCode == protocol.ErrNone {
			p.producerID, p.epoch = response.ProducerId, response.ProducerEpoch
		}
		return response.ErrorCode
	})
	p.state.maybeFenced[p.id] = p.state.maybeFenced[p.id] || indeterminate
	if code != protocol.ErrNone {
		if p.fenced = true; !wasReplaced && !p.indeterminate {
			p.checkFatalError("InitProducerId", code)
		}
		return false
	}
	p.sequences, p.addedPartitions, p.inTxn, p.indeterminate, p.inputOffset = make(map[ledger.Partition]int32), make(map[ledger.Partition]bool), false, false, -1
	return true
}

// guaranteedTimeout returns how long the current transaction is guaranteed to stay open, in whole milliseconds. A
// coordinator that has loaded the transaction from its log measures its age by the wall clock (C18).
func (p *txnInstance) guaranteedTimeout() time.Duration {
	timeout, o := p.plan.Timeout.Truncate(time.Millisecond), &p.client.options
	stayed := func(address string) bool {
		return o.Hooks.CoordinatorSince(TransactionCoordinator, p.id, address, p.txnStartedAt)
	}
	if skew := o.Hooks.ClockSkew(); skew > 0 && !slices.ContainsFunc(o.Brokers, stayed) {
		return timeout - skew
	}
	return timeout
}

// mayBeFenced says whether another process has asked for the id since, or may have.
func (p *txnInstance) mayBeFenced() bool {
	return p.TxnProducer.initCount > p.initNumber || p.state.maybeFenced[p.id]
}

// checkFatalError notes that the process was told that it can't go on. There has to be a reason for that: another process, or a transaction that took
// too long.
func (p *txnInstance) checkFatalError(request string, code protocol.Error) {
	hooks := p.client.Hooks()
	hooks.CountResponse("transaction", code)
	p.lastError = fmt.Sprintf("%s: %v", request, code)
	if age := p.now().Sub(p.txnStartedAt); !p.mayBeFenced() && !p.timedOut && (!p.inTxn || age < p.guaranteedTimeout()) {
		hooks.Violate("RefusedWithoutReason", fmt.Sprintf("%s of %s, producer %d in epoch %d: %v; nobody else has its id, and its transaction (%t) is %v old, of %v",
			request, p.id, p.producerID, p.epoch, code, p.inTxn, age, p.plan.Timeout))
	}
}
