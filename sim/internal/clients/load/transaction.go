package load

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// transactionTimeout is Java's transaction.timeout.ms.
const transactionTimeout = time.Minute

// transaction is the state of a transactional producer, which uses the protocol of KIP-890.
type transaction struct {
	coordinator
	epoch     int16
	hasFailed bool // the open transaction must be aborted
}

func abortsTransaction(code protocol.Error) bool {
	switch code {
	case protocol.ErrInvalidProducerEpoch, protocol.ErrProducerFenced, protocol.ErrInvalidTxnState,
		protocol.ErrTransactionAbortable, protocol.ErrInvalidProducerIdMapping:
		return true
	}
	return false
}

// transact sends the rows in transactions. The application sends nothing during a commit, and repeats
// the rows of a transaction that has failed.
func (p *producer) transact(t *task.Task, rows []int) {
	dueOf := func(i int) task.Instant { return task.Instant(p.run.Rows[rows[i]].Due) }
	for len(rows) > 0 {
		t.Sleep(dueOf(0))
		end, count := p.now().Add(p.run.clients.TransactionLength), 0
		for ; count < len(rows) && max(p.now(), dueOf(count)) < end; count++ {
			t.Sleep(dueOf(count))
			p.append(t, rows[count])
		}
		t.Sleep(end)
		p.flushUntil(t, func() bool { return p.bufferedRecords == 0 })
		if p.txn.hasFailed || !p.commit(t) {
			p.initTransactions(t)
			continue
		}
		for _, row := range rows[:count] {
			p.run.finish(row)
		}
		rows = rows[count:]
	}
}

// initTransactions gets a new epoch, which aborts an open transaction.
func (p *producer) initTransactions(t *task.Task) {
	request := protocoltest.InitProducerID(p.txn.key, transactionTimeout)
	code := p.txn.ask(t, request, 5, p.run.spec.Timeout, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.InitProducerIdResponse)
		if response.ErrorCode == protocol.ErrNone {
			p.setEpoch(response.ProducerId, response.ProducerEpoch)
		}
		return response.ErrorCode
	})
	if code != protocol.ErrNone {
		p.run.Err = fmt.Errorf("the brokers reject the transactional producer: %v", code)
		t.Sleep(task.Never)
	}
}

// commit reports whether the transaction was committed.
func (p *producer) commit(t *task.Task) bool {
	request := &protocol.EndTxnRequest{TransactionalId: p.txn.key, ProducerId: p.producerID, ProducerEpoch: p.txn.epoch, Committed: true}
	code := p.txn.ask(t, request, 5, p.run.spec.Timeout, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.EndTxnResponse)
		if response.ErrorCode == protocol.ErrNone {
			p.setEpoch(response.ProducerId, response.ProducerEpoch)
		}
		return response.ErrorCode
	})
	return code == protocol.ErrNone
}

func (p *producer) setEpoch(producerID int64, epoch int16) {
	p.producerID, p.txn.epoch, p.txn.hasFailed = producerID, epoch, false
	for i := range p.queues {
		p.queues[i].resetSequences(epoch)
	}
}
