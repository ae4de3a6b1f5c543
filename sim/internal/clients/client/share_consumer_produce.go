package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/plan"
)

// randomPartition returns a random partition of the share group's topic.
func (w *ShareConsumer) randomPartition() ledger.Partition {
	return w.model.partitions[w.random(uint64(len(w.model.partitions)))].Partition
}

// produce writes one batch to the topic. An unknown outcome is harmless, because the final check
// reads the log.
func (w *ShareConsumer) produce(t *task.Task) {
	c, part, s := w.client, w.randomPartition(), w.model.writes
	address, _ := c.Leader(t, part)
	number := s.beginTransaction(0, w.now())
	// A non-transactional batch is visible at once, like a transaction that commits immediately.
	w.model.observe(c, shareEvent{Kind: linearizability.ShareCommit, Transaction: int64(number)})
	b := record.NewBuilder(nil, 0, -1)
	for i := range 1 + w.random(30) {
		b.Append(c.Hooks().WallClock(), nil, encodeTxnValue(linearizability.TransactionalValue{Transaction: number, Write: uint32(i)}))
	}
	request := protocoltest.Produce(ShareTopic, part.Index, b.Finish(0), time.Second)
	code, ok := c.sendOnce(t, address, request, 9, func(m protocol.Message) protocol.Error {
		return m.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].ErrorCode
	})
	if !ok || code != protocol.ErrNone {
		c.ForgetLeader(part, address)
	}
}

// produceInTransaction writes batches in a transaction, and then commits it, aborts it, or leaves
// it open until it times out or the next one begins.
func (w *ShareConsumer) produceInTransaction(t *task.Task) {
	if w.txnProducer == nil {
		p := plan.Transactor{ID: w.plan.ID, UsesV2: w.random(2) == 0, Timeout: time.Second + time.Duration(w.random(uint64(4*time.Second)))}
		w.txnProducer = &TxnProducer{client: w.client, state: w.model.writes, plan: TxnProducerPlan{Transactor: p}, id: w.name()}
	}
	w.txnProducer.step, w.txnProducer.randomCount = w.step, 0
	p := w.txnInstance
	if p == nil || p.fenced || p.indeterminate && !p.bumpEpoch(t) {
		p = w.txnProducer.startInstance(t)
	}
	p.inTxn, p.sentInTxn, p.txnStartedAt, p.txnID = true, false, p.now(), p.state.beginTransaction(p.historyID, p.now())
	p.addedPartitions = make(map[ledger.Partition]bool)
	all := true
	for range 1 + w.random(3) {
		all = all && p.produce(t, w.randomPartition(), make([]linearizability.TransactionalWrite, 1+w.random(10)))
	}
	switch how := w.random(4); {
	case p.fenced:
		w.txnInstance = nil
	case how == 0:
		w.txnInstance = nil
		w.client.Hooks().Probe("queue-held-by-transaction")
	default:
		commits := all && how > 1
		if commits {
			w.model.observe(w.client, shareEvent{Kind: linearizability.ShareCommit, Transaction: int64(p.txnID)})
		}
		p.endTransaction(t, commits)
		w.txnInstance = p
	}
}

// abortOpenTransaction aborts any transaction that the consumer has left open, by initializing its
// transactional ID again.
func (w *ShareConsumer) abortOpenTransaction(t *task.Task) {
	if w.txnProducer != nil {
		w.txnProducer.startInstance(t)
	}
}
