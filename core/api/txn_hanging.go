package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// A transaction that no coordinator will end holds the last stable offset forever. Apache Kafka may
// have left it, or an unclean election or a restore took its marker or its coordinator's records.
// Leaders look for transactions that are open for longer than any may be, and abort those whose
// partition is in no ongoing or ending transaction of the producer.

const (
	lateInterval = time.Minute     // between two looks
	lateMargin   = time.Minute     // that markers may take when the time of a transaction is over
	latePatience = 5 * time.Second // how long a coordinator may take to answer
)

// lateTransactions is what this broker knows of transactions in partitions that it leads.
type lateTransactions struct {
	handlers *Handlers
	stopped  bool
	open     ordered.Map[storage.LogNumber, []openTransaction]
}

// openTransaction is one that was open at the last look.
type openTransaction struct {
	producer int64
	first    record.Offset
	since    task.Instant // when it was first seen: clocks may be set
	told     bool         // the operator knows of it
}

// most is how long a transaction may be open.
func (l *lateTransactions) most() time.Duration {
	return l.handlers.options.Transactions.Transactions.TimeoutMax + lateMargin
}

// watch looks again and again, until the broker stops.
func (l *lateTransactions) watch(t *task.Task) {
	loop := l.handlers.env.Loop
	for t.Sleep(loop.Now().Add(lateInterval)); !l.stopped; t.Sleep(loop.Now().Add(lateInterval)) {
		for piece := range slices.Chunk(l.handlers.replicas.Numbers(), l.handlers.turns.most) {
			for _, number := range piece {
				l.look(number, l.handlers.replicas.ByNumber(number))
			}
			t.Yield()
		}
		l.endAll(t)
	}
}

// look notes what is open in a partition. Nil: there is none any more.
func (l *lateTransactions) look(number storage.LogNumber, p *replica.Partition) {
	before := l.open.At(number)
	var now []openTransaction
	if p != nil && p.IsLeader() {
		for producer, first := range p.Log.OpenTransactions {
			x := openTransaction{producer: producer, first: first, since: l.handlers.env.Loop.Now()}
			for _, b := range before {
				if b.producer == producer && b.first == first {
					x = b
				}
			}
			now = append(now, x)
		}
	}
	if l.open.Set(number, now); len(now) == 0 {
		l.open.Delete(number)
	}
}

// endAll aborts the late transactions that no coordinator will end.
func (l *lateTransactions) endAll(t *task.Task) {
	for _, number := range slices.Clone(l.open.Keys()) {
		for i, x := range slices.Clone(l.open.At(number)) {
			if l.handlers.env.Loop.Now().Sub(x.since) <= l.most() {
				continue
			}
			known, err := l.handlers.transactionOf(t, x.producer)
			p := l.handlers.replicas.ByNumber(number)
			if err != nil || l.stopped || p == nil || !p.IsLeader() || p.Log.OpenSince(x.producer) != x.first {
				continue // it is asked again at the next look
			}
			what := fmt.Sprintf("%s-%d: a transaction of producer %d has been open from offset %d on for longer than any may be", p.Topic, p.ID, x.producer, x.first)
			if slices.ContainsFunc(known.Topics, func(topic protocol.DescribeTransactionsTopicData) bool {
				return topic.Topic == p.Topic && slices.Contains(topic.Partitions, p.ID)
			}) {
				if !x.told {
					l.open.At(number)[i].told = true
					l.handlers.env.Talk.Say(fmt.Sprintf("%s; its coordinator has it as %s: barnabas transaction describe %s:%d",
						what, known.TransactionState, p.Topic, p.ID))
				}
				continue
			}
			l.handlers.env.Talk.Say(what + "; no coordinator knows it, so it is aborted")
			l.abort(p, x.producer)
		}
	}
}

// abort ends a producer's transaction in one partition. If that fails, the next look finds it again.
func (l *lateTransactions) abort(p *replica.Partition, producer int64) {
	for known := range p.Log.ActiveProducers {
		if known.ID == producer {
			l.handlers.writeMarker(&protocol.WritableTxnMarker{
				ProducerId: producer, ProducerEpoch: known.Epoch, CoordinatorEpoch: max(known.Coordinator, 0),
			}, p.Topic, p.ID, func(error) {})
			return
		}
	}
}

// LateTransaction returns for how long the oldest transaction in a partition has been open, if that is longer than any may be, or 0.
func (h *Handlers) LateTransaction(number storage.LogNumber) (late time.Duration) {
	for _, x := range h.transactions.late.open.At(number) {
		if age := h.env.Loop.Now().Sub(x.since); age > h.transactions.late.most() {
			late = max(late, age)
		}
	}
	return late
}

// describedTransaction is a transactional id as its coordinator describes it.
type describedTransaction = protocol.DescribeTransactionsTransactionState

// transactionOf asks all coordinators for the transactional id of a producer. The result is empty if
// none knows the producer. Errors: a coordinator did not respond.
func (h *Handlers) transactionOf(t *task.Task, producer int64) (known describedTransaction, err error) {
	topic := h.image().Topics.At(transactionsTopic)
	if topic == nil {
		return known, nil
	}
	var coordinators []int32
	for _, p := range topic.Partitions.All {
		if p.Leader == metadata.NoLeader {
			return known, protocol.ErrCoordinatorNotAvailable
		}
		if !slices.Contains(coordinators, p.Leader) {
			coordinators = append(coordinators, p.Leader)
		}
	}
	for _, coordinator := range coordinators {
		id, err := h.transactionalIDAt(t, coordinator, producer)
		if err != nil {
			return known, err
		}
		if id != "" {
			return h.describeAt(t, coordinator, id)
		}
	}
	return known, nil
}

// The versions in which brokers ask each other for transactions.
const (
	listVersion     = 1
	describeVersion = 0
)

// transactionalIDAt asks one coordinator for the transactional id of a producer, or "".
func (h *Handlers) transactionalIDAt(t *task.Task, coordinator int32, producer int64) (string, error) {
	m := protocol.NewListTransactionsRequest()
	m.ProducerIdFilters = []int64{producer}
	var answer *protocol.ListTransactionsResponse
	if coordinator == h.options.Self {
		answer = h.transactionsHere(nil, m)
	} else {
		reply, err := h.askTransactionPeer(t, coordinator, m, listVersion)
		if err != nil {
			return "", err
		}
		defer reply.Release()
		answer = reply.Message.(*protocol.ListTransactionsResponse)
	}
	if answer.ErrorCode != protocol.ErrNone {
		return "", answer.ErrorCode
	}
	if len(answer.TransactionStates) == 0 {
		return "", nil
	}
	return strings.Clone(answer.TransactionStates[0].TransactionalId), nil
}

// describeAt asks a coordinator for the state and the partitions of a transactional id.
func (h *Handlers) describeAt(t *task.Task, coordinator int32, id string) (known describedTransaction, err error) {
	if coordinator == h.options.Self {
		h.transactions.look(nil, OperationDescribe, id,
			func(s *txn.Transactions) { known = s.Describe(id) }, func(refused error) { err = refused })
	} else {
		m := &protocol.DescribeTransactionsRequest{TransactionalIds: []string{id}}
		reply, err := h.askTransactionPeer(t, coordinator, m, describeVersion)
		if err != nil {
			return known, err
		}
		rows := reply.Message.(*protocol.DescribeTransactionsResponse).TransactionStates
		reply.Release()
		if len(rows) != 1 {
			return known, protocol.ErrCoordinatorNotAvailable
		}
		known = rows[0]
	}
	if known.ErrorCode != protocol.ErrNone {
		err = known.ErrorCode
	}
	return known, err
}

func (h *Handlers) askTransactionPeer(t *task.Task, broker int32, m protocol.Message, version int16) (*wire.Reply, error) {
	peer := h.transactions.peers.to(broker)
	if peer == nil {
		return nil, protocol.ErrCoordinatorNotAvailable
	}
	return peer.Ask(m, version, latePatience).Wait(t)
}
