package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// A hanging transaction, which no coordinator will ever complete, blocks the last stable offset
// forever. Apache Kafka may have left it behind, or an unclean election or a restore may have lost
// its marker or its coordinator's records. Leaders look for transactions that are open for longer
// than the maximum timeout, and abort them unless the partition is in an ongoing or completing
// transaction of the producer. A transaction from before a recovery is overdue at once (rule S50).

const (
	hangingTxnMargin       = time.Minute     // time allowed for the markers after a transaction times out
	hangingTxnQueryTimeout = 5 * time.Second // for a coordinator's response

	// The delay between scans while transactions from before a recovery are open. It starts short,
	// because the broker's readiness waits for them.
	minOldTxnInterval = 50 * time.Millisecond
	maxOldTxnInterval = time.Second
)

// hangingTxnDetector tracks the open transactions in the partitions that this broker leads.
type hangingTxnDetector struct {
	handlers *Handlers
	stopped  bool
	open     ordered.Map[storage.LogNumber, []openTransaction]
	// hasOld is set if a replica, which may become the leader, had an open transaction from before a
	// recovery at the last scan.
	hasOld      bool
	oldInterval time.Duration
	scanNow     *task.Signal
}

// openTransaction is a transaction that was open at the last scan.
type openTransaction struct {
	producer    int64
	firstOffset record.Offset
	firstSeen   task.Instant // monotonic time, because the wall clock can jump
	logged      bool         // already reported in the log
}

// maxOpenTime returns the age beyond which a transaction is considered hanging.
func (l *hangingTxnDetector) maxOpenTime() time.Duration {
	return l.handlers.options.Transactions.Transactions.MaxTimeout + hangingTxnMargin
}

// run scans periodically until the broker stops.
func (l *hangingTxnDetector) run(t *task.Task) {
	l.hasOld = l.handlers.firstProducerID() > 0
	for l.awaitScan(t); !l.stopped; l.awaitScan(t) {
		l.hasOld = false
		for piece := range slices.Chunk(l.handlers.replicas.Numbers(), l.handlers.slicer.budget) {
			for _, number := range piece {
				l.scanPartition(number, l.handlers.replicas.ByNumber(number))
			}
			t.Yield()
		}
		l.abortHanging(t)
	}
}

// awaitScan waits for the next scan. One that is requested follows after a short delay, so that it covers
// all leaderships that have changed together.
func (l *hangingTxnDetector) awaitScan(t *task.Task) {
	loop, due := l.handlers.env.Loop, l.nextScan()
	l.scanNow.Wait(t, due)
	if loop.Now() < due {
		t.Sleep(min(due, loop.Now().Add(minOldTxnInterval)))
	}
}

// leaderChanged starts a scan if a new leader has a transaction from before a recovery. The replica
// may have copied that transaction only after the last scan.
func (l *hangingTxnDetector) leaderChanged(p *replica.Partition) {
	if !p.IsLeader() {
		return
	}
	for producer := range p.Log.OpenTransactions {
		if l.isOld(producer) {
			l.scanNow.Raise()
		}
	}
}

func (l *hangingTxnDetector) nextScan() task.Instant {
	e := &l.handlers.env
	if l.hasOld {
		l.oldInterval = min(max(2*l.oldInterval, minOldTxnInterval), maxOldTxnInterval)
		return e.Loop.Now().Add(l.oldInterval)
	}
	return e.Loop.Now().Add(e.Knobs.Duration(simhook.KnobHangingTxnInterval))
}

func (l *hangingTxnDetector) isOld(producer int64) bool {
	return producer < l.handlers.firstProducerID()
}

// scanPartition updates the open transactions of one partition. p is nil if the replica was
// deleted.
func (l *hangingTxnDetector) scanPartition(number storage.LogNumber, p *replica.Partition) {
	before := l.open.At(number)
	var now []openTransaction
	if p != nil {
		for producer, first := range p.Log.OpenTransactions {
			l.hasOld = l.hasOld || l.isOld(producer)
			if !p.IsLeader() {
				continue
			}
			x := openTransaction{producer: producer, firstOffset: first, firstSeen: l.handlers.env.Loop.Now()}
			for _, b := range before {
				if b.producer == producer && b.firstOffset == first {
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

// abortHanging aborts the overdue transactions that no coordinator will complete.
func (l *hangingTxnDetector) abortHanging(t *task.Task) {
	for _, number := range slices.Clone(l.open.Keys()) {
		for i, x := range slices.Clone(l.open.At(number)) {
			isLate := l.handlers.env.Loop.Now().Sub(x.firstSeen) > l.maxOpenTime()
			if !isLate && !l.isOld(x.producer) {
				continue
			}
			known, err := l.handlers.findProducerTxn(t, x.producer)
			p := l.handlers.replicas.ByNumber(number)
			if err != nil || l.stopped || p == nil || !p.IsLeader() || p.Log.TransactionStart(x.producer) != x.firstOffset {
				continue // the next scan checks it again
			}
			reason := "exceeds transaction.max.timeout.ms"
			if !isLate {
				reason = "is from before the cluster's recovery"
			}
			what := fmt.Sprintf("%s-%d: hanging transaction of producer %d, open since offset %d, %s",
				p.Topic, p.ID, x.producer, x.firstOffset, reason)
			if slices.ContainsFunc(known.Topics, func(topic protocol.DescribeTransactionsTopicData) bool {
				return topic.Topic == p.Topic && slices.Contains(topic.Partitions, p.ID)
			}) {
				if isLate && !x.logged {
					l.open.At(number)[i].logged = true
					event.TransactionHanging.With(p.Log.Name, x.producer, x.firstOffset).Logf(l.handlers.env.Log,
						"%s; its state at the coordinator is %s: see barnabas "+
							"transaction describe %s:%d",
						what, known.TransactionState, p.Topic, p.ID)
				}
				continue
			}
			event.TransactionHangingAborted.With(p.Log.Name, x.producer, x.firstOffset).Logf(l.handlers.env.Log,
				"%s; aborting it because no coordinator tracks it", what)
			l.abort(p, x.producer)
		}
	}
}

// abort writes an abort marker to one partition. If that fails, the next scan finds the transaction
// again.
func (l *hangingTxnDetector) abort(p *replica.Partition, producer int64) {
	for known := range p.Log.ActiveProducers {
		if known.ID == producer {
			l.handlers.writeMarker(&protocol.WritableTxnMarker{
				ProducerId: producer, ProducerEpoch: known.Epoch, CoordinatorEpoch: max(known.Coordinator, 0),
			}, p.Topic, p.ID, nil, func(error) {})
			return
		}
	}
}

// HangingTxnAge returns the age of the partition's oldest open transaction if it exceeds
// maxOpenTime, and otherwise 0.
func (h *Handlers) HangingTxnAge(number storage.LogNumber) (late time.Duration) {
	for _, x := range h.transactions.hanging.open.At(number) {
		if age := h.env.Loop.Now().Sub(x.firstSeen); age > h.transactions.hanging.maxOpenTime() {
			late = max(late, age)
		}
	}
	return late
}

// describedTransaction is a coordinator's description of a transactional ID.
type describedTransaction = protocol.DescribeTransactionsTransactionState

// findProducerTxn queries all coordinators for the producer's transaction. The result is empty if
// none knows the producer. It fails if any coordinator does not respond.
func (h *Handlers) findProducerTxn(t *task.Task, producer int64) (known describedTransaction, err error) {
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
		id, err := h.queryTransactionalID(t, coordinator, producer)
		if err != nil {
			return known, err
		}
		if id != "" {
			return h.queryTransaction(t, coordinator, id)
		}
	}
	return known, nil
}

// The request versions used to query other coordinators.
const (
	listTransactionsVersion     = 1
	describeTransactionsVersion = 0
)

// queryTransactionalID returns the producer's transactional ID on one coordinator, or "".
func (h *Handlers) queryTransactionalID(t *task.Task, coordinator int32, producer int64) (string, error) {
	m := protocol.NewListTransactionsRequest()
	m.ProducerIdFilters = []int64{producer}
	var response *protocol.ListTransactionsResponse
	if coordinator == h.options.Self {
		response = h.listLocalTransactions(nil, m)
	} else {
		reply, err := h.sendToTxnCoordinator(t, coordinator, m, listTransactionsVersion)
		if err != nil {
			return "", err
		}
		defer reply.Release()
		response = reply.Message.(*protocol.ListTransactionsResponse)
	}
	if response.ErrorCode != protocol.ErrNone {
		return "", response.ErrorCode
	}
	if len(response.TransactionStates) == 0 {
		return "", nil
	}
	return strings.Clone(response.TransactionStates[0].TransactionalId), nil
}

// queryTransaction returns the state and partitions of a transactional ID from its coordinator.
func (h *Handlers) queryTransaction(t *task.Task, coordinator int32, id string) (known describedTransaction, err error) {
	if coordinator == h.options.Self {
		h.transactions.read(nil, OperationDescribe, id,
			func(s *txn.Transactions) { known = s.Describe(id) }, func(rejected error) { err = rejected })
	} else {
		m := &protocol.DescribeTransactionsRequest{TransactionalIds: []string{id}}
		reply, err := h.sendToTxnCoordinator(t, coordinator, m, describeTransactionsVersion)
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

func (h *Handlers) sendToTxnCoordinator(t *task.Task, broker int32, m protocol.Message, version int16) (*wire.Reply, error) {
	peer := h.transactions.peers.get(broker)
	if peer == nil {
		return nil, protocol.ErrCoordinatorNotAvailable
	}
	return peer.Send(m, version, hangingTxnQueryTimeout).Wait(t)
}
