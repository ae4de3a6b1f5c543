package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/plan"
)

// TxnProducerPlan configures a TxnProducer.
type TxnProducerPlan struct {
	plan.Transactor
	StopAt task.Instant
}

// TxnProducer runs a sequence of transactions under one transactional ID. Its current instance
// sometimes restarts with a transaction open, sleeps past the transaction timeout, or continues as
// a zombie after another instance has fenced it.
type TxnProducer struct {
	client          *Client
	state           *TxnState
	plan            TxnProducerPlan
	id              string
	step            plan.Action // the current step
	randomCount     uint64      // random choices made in this step
	initCount       int         // number of InitProducerId calls by all instances
	input           *txnReader
	conns           map[string]*txnConn // by address; empty with KIP-890
	idle            bool                // the last transform found no input
	lastError       string              // the last error, for Pending
	concurrentSince task.Instant        // start of the current run of CONCURRENT_TRANSACTIONS errors; 0 if there is none
	done            bool
}

// StartTxnProducer starts a transactional producer. If segmentBytes is not empty, it creates the
// topics first; pass it only for a run's first producer.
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

// Done reports whether the producer has finished all its transactions.
func (a *TxnProducer) Done() bool { return a.done }

// Pending describes the current step and the last error.
func (a *TxnProducer) Pending() string {
	text := fmt.Sprintf("%s is at step %d (%s)", a.id, a.step.ID, a.step.Kind)
	if a.lastError != "" {
		text += ", last error: " + a.lastError
	}
	return text
}

// random returns a random number in [0, n), keyed by the current step.
func (a *TxnProducer) random(n uint64) uint64 {
	a.randomCount++
	return a.client.Random(n, streamTxn, a.plan.ID, a.step.ID, a.randomCount)
}

func (a *TxnProducer) oneIn(n uint64) bool { return a.random(n) == 0 }

func (a *TxnProducer) now() task.Instant { return a.client.Now() }

func (a *TxnProducer) run(t *task.Task) {
	a.client.awaitTxnTopics(t, a.state)
	p := a.startInstance(t)
	for _, step := range a.plan.Transactions {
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
	for !a.done { // transform the remaining input
		a.step, a.randomCount = plan.Action{ID: a.step.ID + 1, Kind: "commit"}, 0
		writersDone := a.state.activeWriters == 0
		p = a.runTransaction(t, p)
		a.done = writersDone && a.idle && a.input.atEnd()
		a.client.BackOff(t)
	}
}

// runTransaction runs one transaction and returns the instance to use for the next.
func (a *TxnProducer) runTransaction(t *task.Task, p *txnInstance) *txnInstance {
	hooks := a.client.Hooks()
	if p.indeterminate && !p.plan.UsesV2 && !p.needsEpoch && !p.oneIn(3) {
		hooks.Probe("transactor-kept-epoch") // as librdkafka does after a timeout
		p.indeterminate = false
	}
	if p.fenced || p.indeterminate && !p.bumpEpoch(t) {
		p = a.startInstance(t)
	}
	if !p.beginAndWrite(t) {
		return a.abortIfOpen(t, p)
	}
	switch a.step.Kind {
	case "commit", "abort":
		a.linger(t)
		p.endTransaction(t, a.step.Kind == "commit")
	case "forget": // a new instance aborts the open transaction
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

// linger keeps the transaction open. A producer that is behind its plan at the end does not wait.
func (a *TxnProducer) linger(t *task.Task) {
	if len(a.plan.Transactions) == 0 { // it only transforms its input
		return
	}
	lastDeal := task.Instant(0).Add(a.plan.Transactions[len(a.plan.Transactions)-1].At)
	if until := min(a.now().Add(a.plan.Linger), lastDeal); until > a.now() {
		t.Sleep(until)
	}
}

// abortIfOpen aborts the instance's open transaction, unless the instance was fenced, and returns
// p.
func (a *TxnProducer) abortIfOpen(t *task.Task, p *txnInstance) *txnInstance {
	if p.inTxn && !p.fenced {
		p.endTransaction(t, false)
	}
	return p
}

// txnInstance is one process that uses the transactional ID, from its first InitProducerId on.
type txnInstance struct {
	*TxnProducer
	historyID       uint32 // index of the producer in the transaction history
	producerID      int64
	epoch           int16
	sequences       map[ledger.Partition]int32        // next sequence for each partition
	lastBatchAt     map[ledger.Partition]task.Instant // when each partition's last acknowledged batch was built
	addedPartitions map[ledger.Partition]bool         // partitions added to the transaction with AddPartitionsToTxn
	inTxn           bool                              // a transaction is open
	sentInTxn       bool                              // a request was sent for the open transaction
	txnStartedAt    task.Instant
	txnID           uint32                    // index of the transaction in the transaction history
	inputOffset     int64                     // next input offset to transform; -1 if it must be fetched
	mayHaveGap      map[ledger.Partition]bool // the partition may lack, or already have, the sequences before the next
	indeterminate   bool                      // a delayed request may still arrive
	needsEpoch      bool                      // with indeterminate: a request has failed, so the producer cannot keep its epoch
	timedOut        bool                      // a transaction exceeded its timeout
	fenced          bool                      // the instance was fenced, or must assume so
	initNumber      int                       // initCount at this instance's last InitProducerId
}

// startInstance starts a new instance, which fences all earlier ones.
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

// bumpEpoch obtains a new producer epoch, so that delayed requests can no longer take effect. It
// reports whether that succeeded.
func (p *txnInstance) bumpEpoch(t *task.Task) bool {
	p.client.Hooks().Probe("transactor-renewed")
	return p.initProducerID(t)
}

// initProducerID sends InitProducerId until it gets a final response, and reports whether the
// instance now owns the transactional ID.
func (p *txnInstance) initProducerID(t *task.Task) bool {
	request := protocoltest.InitProducerID(p.id, p.plan.Timeout)
	request.ProducerId, request.ProducerEpoch = p.producerID, p.epoch
	version := int16(p.random(6))
	if p.producerID >= 0 {
		version = 3 + int16(p.random(3)) // older versions cannot carry the existing producer ID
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
	p.lastBatchAt = make(map[ledger.Partition]task.Instant)
	p.mayHaveGap, p.needsEpoch = make(map[ledger.Partition]bool), false
	p.sequences, p.addedPartitions, p.inTxn, p.indeterminate, p.inputOffset = make(map[ledger.Partition]int32), make(map[ledger.Partition]bool), false, false, -1
	return true
}

// guaranteedTimeout returns how long the current transaction is guaranteed to stay open, in whole
// milliseconds. A coordinator that has loaded the transaction from its log measures its age by the
// wall clock (C18).
func (p *txnInstance) guaranteedTimeout() time.Duration {
	timeout, o := p.plan.Timeout.Truncate(time.Millisecond), &p.client.options
	o.Hooks.Examined(excuse.EarlyExpiry, "", p.txnStartedAt)
	if o.Hooks.Excused(excuse.EarlyExpiry, "", protocol.ErrNone, p.txnStartedAt) {
		return 0
	}
	stayed := func(address string) bool {
		return o.Hooks.CoordinatorSince(TransactionCoordinator, p.id, address, p.txnStartedAt)
	}
	if skew := o.Hooks.ClockSkew(); skew > 0 && !slices.ContainsFunc(o.Brokers, stayed) {
		return timeout - skew
	}
	return timeout
}

// mayBeFenced reports whether another instance has, or may have, initialized the transactional ID
// since this one did, or the cluster has begun a new history.
func (p *txnInstance) mayBeFenced() bool {
	return p.isOfOldHistory() || p.TxnProducer.initCount > p.initNumber || p.state.maybeFenced[p.id]
}

func (p *txnInstance) isOfOldHistory() bool {
	first := p.client.Hooks().FirstProducerID
	return first != nil && p.producerID >= 0 && p.producerID < first()
}

// checkFatalError checks an error that ends the transaction. The only valid causes are fencing by
// another instance and a transaction timeout.
func (p *txnInstance) checkFatalError(request string, code protocol.Error) {
	hooks := p.client.Hooks()
	hooks.CountResponse("transaction", code)
	p.lastError, p.needsEpoch = fmt.Sprintf("%s: %v", request, code), true
	if age := p.now().Sub(p.txnStartedAt); !p.mayBeFenced() && !p.timedOut && (!p.inTxn || age < p.guaranteedTimeout()) {
		hooks.Violate("RefusedWithoutReason", fmt.Sprintf("%s of %s, producer %d in epoch %d: %v, although it is neither fenced nor timed out (transaction open: %t, age %v, timeout %v)",
			request, p.id, p.producerID, p.epoch, code, p.inTxn, age, p.plan.Timeout))
	}
}
