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

// TransactorPlan is what a transactor does.
type TransactorPlan struct {
	plan.Transactor
	StopAt task.Instant
}

// Transactor has a transactional id, and goes through its transactions one after the other. Now and then its process forgets everything, sleeps for
// longer than its transaction may take, or is replaced by another one and goes on nevertheless.
type Transactor struct {
	client *Client
	shared *Transacting
	plan   TransactorPlan
	id     string
	deal   plan.Ask // it is at
	draws  uint64   // in this deal
	begun  int      // how many processes have asked for the id
	input  *committedReader
	idle   bool         // the chain found nothing to work on
	why    string       // the last answer that kept it waiting
	busy   task.Instant // since when it has been told that its last transaction has not ended; 0: it was not
	done   bool
}

// StartTransactor starts one. The first of a world makes the topics.
func (c *Client) StartTransactor(s *Transacting, p TransactorPlan, segmentBytes string) *Transactor {
	a := &Transactor{client: c, shared: s, plan: p, id: fmt.Sprintf("transactor-%d-%d", c.options.ID, p.ID)}
	if !p.Chain {
		s.writers++
	}
	c.env.Loop.Go(a.id, func(t *task.Task) {
		if segmentBytes != "" {
			c.makeTopics(t, s, segmentBytes)
		}
		a.run(t)
	})
	return a
}

// Done says whether all its transactions have ended, as far as it knows.
func (a *Transactor) Done() bool { return a.done }

// Pending describes what it is at.
func (a *Transactor) Pending() string {
	text := fmt.Sprintf("%s is at its deal %d (%s)", a.id, a.deal.ID, a.deal.What)
	if a.why != "" {
		text += ", and was last told: " + a.why
	}
	return text
}

// draw draws a number below n for the present deal.
func (a *Transactor) draw(n uint64) uint64 {
	a.draws++
	return a.client.draw(n, streamTransactor, a.plan.ID, a.deal.ID, a.draws)
}

func (a *Transactor) oneIn(n uint64) bool { return a.draw(n) == 0 }

func (a *Transactor) now() task.Instant { return a.client.env.Loop.Now() }

func (a *Transactor) run(t *task.Task) {
	a.client.awaitTopics(t, a.shared)
	p := a.begin(t)
	for _, deal := range a.plan.Deals {
		t.Sleep(task.Instant(0).Add(deal.At))
		if a.now() >= a.plan.StopAt {
			break
		}
		a.deal, a.draws = deal, 0
		p = a.transact(t, p)
	}
	if !a.plan.Chain {
		a.done = true
		a.shared.writers--
		return
	}
	for !a.done { // work on what is left
		a.deal, a.draws = plan.Ask{ID: a.deal.ID + 1, What: "commit"}, 0
		over := a.shared.writers == 0
		p = a.transact(t, p)
		a.done = over && a.idle && a.input.atEnd()
		a.client.backOff(t)
	}
}

// transact goes through one transaction, and returns the process that goes on.
func (a *Transactor) transact(t *task.Task, p *process) *process {
	hooks := &a.client.options.Hooks
	if p.over || p.unsure && !p.renew(t) {
		p = a.begin(t)
	}
	if !p.work(t) {
		return a.after(t, p)
	}
	switch a.deal.What {
	case "commit", "abort":
		p.end(t, a.deal.What == "commit")
	case "forget": // a new process aborts what this one has open
		hooks.Sometimes("transaction-forgotten")
		return a.begin(t)
	case "oversleep":
		t.Sleep(a.now().Add(a.plan.Timeout/2 + time.Duration(a.draw(uint64(a.plan.Timeout)))))
		if p.goOn(t) {
			p.end(t, true)
		}
	case "replace":
		next := a.begin(t)
		if next.work(t) {
			next.end(t, true)
		}
		if p.goOn(t) {
			p.end(t, true)
		}
		return a.after(t, next)
	}
	return a.after(t, p)
}

// after has a process that can't go on with its transaction end it: by an abort, or as one that another process replaces.
func (a *Transactor) after(t *task.Task, p *process) *process {
	if p.open && !p.over {
		p.end(t, false)
	}
	return p
}

// process is a client's process with the transactional id, from its InitProducerId on.
type process struct {
	*Transactor
	number    uint32 // in the history
	producer  int64
	epoch     int16
	sequences map[ledger.Partition]int32 // the next of each partition
	announced map[ledger.Partition]bool  // partitions that are in the present transaction, as an older client says
	open      bool                       // it is in a transaction
	sent      bool                       // … and has sent something of it
	began     task.Instant               // that one
	present   uint32                     // its number in the history
	committed int64                      // where a chain begins to read next; -1: it has to ask
	unsure    bool                       // something that it sent may arrive yet, and would count for its next transaction
	late      bool                       // a transaction of this epoch took longer than it may
	over      bool                       // it was replaced, or believes so
	begun     int                        // so many processes had asked for the id when it did so last
}

// begin starts a process, which makes itself the only one with the id.
func (a *Transactor) begin(t *task.Task) *process {
	p := &process{Transactor: a, producer: -1, epoch: -1}
	for !p.initialise(t) {
		a.client.backOff(t)
	}
	h := &a.shared.History
	p.number = uint32(len(h.Producers))
	h.Producers = append(h.Producers, linearizability.TransactionalProducer{ID: a.id, Ready: int64(a.now())})
	return p
}

// renew has the process take a new epoch, so that what it sent before can't count any more. It says whether that went well.
func (p *process) renew(t *task.Task) bool {
	p.client.options.Hooks.Sometimes("transactor-renewed")
	return p.initialise(t)
}

// initialise asks for the id until there is an answer that counts, and says whether it is the process's.
func (p *process) initialise(t *task.Task) bool {
	request := protocol.NewInitProducerIdRequest()
	request.TransactionalId, request.TransactionTimeoutMs = protocol.String(p.id), int32(p.plan.Timeout.Milliseconds())
	request.ProducerId, request.ProducerEpoch = p.producer, p.epoch
	version := int16(p.draw(6))
	if p.producer >= 0 {
		version = 3 + int16(p.draw(3)) // older ones have no place for the producer id with which a process comes back
	}
	wasReplaced := p.isReplaced()
	p.Transactor.begun++
	p.begun = p.Transactor.begun
	code, unsure := p.coordinate(t, coordinatesTransaction, p.id, request, version, func(m protocol.Message) protocol.Error {
		answer := m.(*protocol.InitProducerIdResponse)
		if answer.ErrorCode == protocol.ErrNone {
			p.producer, p.epoch = answer.ProducerId, answer.ProducerEpoch
		}
		return answer.ErrorCode
	})
	p.shared.refused[p.id] = p.shared.refused[p.id] || unsure
	if code != protocol.ErrNone {
		if p.over = true; !wasReplaced && !p.unsure {
			p.refuse("InitProducerId", code)
		}
		return false
	}
	p.sequences, p.announced, p.open, p.unsure, p.committed = make(map[ledger.Partition]int32), make(map[ledger.Partition]bool), false, false, -1
	return true
}

// timeout returns how long the current transaction is guaranteed to stay open, in whole milliseconds. A
// coordinator that has loaded the transaction from its log measures its age by the wall clock (C18).
func (p *process) timeout() time.Duration {
	timeout, o := p.plan.Timeout.Truncate(time.Millisecond), &p.client.options
	stayed := func(address string) bool { return o.Hooks.Seated(coordinatesTransaction, p.id, address, p.began) }
	if skew := o.Hooks.ClockSkew(); skew > 0 && !slices.ContainsFunc(o.Brokers, stayed) {
		return timeout - skew
	}
	return timeout
}

// isReplaced says whether another process has asked for the id since, or may have.
func (p *process) isReplaced() bool { return p.Transactor.begun > p.begun || p.shared.refused[p.id] }

// refuse notes that the process was told that it can't go on. There has to be a reason for that: another process, or a transaction that took
// too long.
func (p *process) refuse(request string, code protocol.Error) {
	hooks := &p.client.options.Hooks
	hooks.Answered("transaction", code)
	p.why = fmt.Sprintf("%s: %v", request, code)
	if age := p.now().Sub(p.began); !p.isReplaced() && !p.late && (!p.open || age < p.timeout()) {
		hooks.Violate("RefusedWithoutReason", fmt.Sprintf("%s of %s, producer %d in epoch %d: %v; nobody else has its id, and its transaction (%t) is %v old, of %v",
			request, p.id, p.producer, p.epoch, code, p.open, age, p.plan.Timeout))
	}
}
