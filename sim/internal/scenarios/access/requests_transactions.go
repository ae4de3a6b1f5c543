package access

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// transactionCases returns the cases that may begin or end a transaction.
func (w *requestsRun) transactionCases() []func() authCase {
	return []func() authCase{w.initTransactional, w.transactionalProduce, w.addPartitions, w.addOffsets, w.txnOffsetCommit, w.endTransaction}
}

// newProducer bumps the transactional ID's epoch, which aborts any open transaction.
func (w *requestsRun) newProducer() {
	w.producers[w.txnID] = ops.InitTransactions(w.r, w.txnID, time.Minute)
}

func (w *requestsRun) txnWriteAction() action { return on(opWrite, resourceTxnID, w.txnID) }

func (w *requestsRun) transaction() protocol.Message {
	return scenario.Call[protocol.Message](w.r.Any(), &protocol.DescribeTransactionsRequest{TransactionalIds: []string{w.txnID}}, scenario.Latest)
}

// isInTransaction describes whether a topic is part of the transaction. It is an authCase.state
// function.
func (w *requestsRun) isInTransaction(name string) string {
	return fmt.Sprint(len(flattenResponse(w.transaction(), nil).forResource(name)) > 0)
}

func (w *requestsRun) initTransactional() authCase {
	return requiring(protocoltest.InitProducerID(w.txnID, time.Minute), w.txnWriteAction())
}

func (w *requestsRun) transactionalProduce() authCase {
	b, producer := w.r.Values("one"), w.producers[w.txnID]
	b.Transactional, b.Producer = true, &producer
	q := w.produce(b)
	q.request.(*protocol.ProduceRequest).TransactionalId, q.required = protocol.String(w.txnID), []action{w.txnWriteAction()}
	end := q.state
	q.state = func(name string) string { return end(name) + " " + w.isInTransaction(name) }
	return q
}

// addedByBrokersSince is the first version of AddPartitionsToTxn that only brokers send.
const addedByBrokersSince = 4

func (w *requestsRun) addRequest(names []string) protocol.Message {
	return &protocol.AddPartitionsToTxnRequest{
		V3AndBelowTransactionalId: w.txnID, V3AndBelowProducerId: w.producers[w.txnID].ID, V3AndBelowProducerEpoch: w.producers[w.txnID].Epoch,
		V3AndBelowTopics: mapSlice(names, func(name string) protocol.AddPartitionsToTxnTopic {
			return protocol.AddPartitionsToTxnTopic{Name: name, Partitions: []int32{0}}
		}),
	}
}

// addAll begins a transaction that includes all permanent topics.
func (w *requestsRun) addAll() {
	w.r.Expect(scenario.Call[protocol.Message](w.r.Any(), w.addRequest(permanentTopics()), addedByBrokersSince-1))
}

func (w *requestsRun) addPartitions() authCase {
	names := w.chooseTopics(w.r.OneIn(2))
	request := w.addRequest(names)
	return authCase{
		request: request, version: w.chooseVersion(request, 0, addedByBrokersSince-1), state: w.isInTransaction,
		required: []action{w.txnWriteAction()}, perResource: onEach(opWrite, resourceTopic, names),
	}
}

func (w *requestsRun) addOffsets() authCase {
	p := w.producers[w.txnID]
	request := &protocol.AddOffsetsToTxnRequest{TransactionalId: w.txnID, ProducerId: p.ID, ProducerEpoch: p.Epoch, GroupId: w.group}
	return requiring(request, w.txnWriteAction(), on(opRead, resourceGroup, w.group))
}

func (w *requestsRun) txnOffsetCommit() authCase {
	const topicIDsSince = 6
	q, p := w.addOffsets(), w.producers[w.txnID]
	w.r.Expect(scenario.Call[protocol.Message](w.r.Any(), q.request, scenario.Latest))
	request := protocol.NewTxnOffsetCommitRequest()
	q.version = w.chooseVersion(request, 0, scenario.Latest)
	names := w.chooseTopics(*q.version >= topicIDsSince)
	request.TransactionalId, request.GroupId, request.ProducerId, request.ProducerEpoch = w.txnID, w.group, p.ID, p.Epoch
	request.Topics = mapSlice(names, func(name string) protocol.TxnOffsetCommitRequestTopic {
		return protocol.TxnOffsetCommitRequestTopic{
			Name: name, TopicId: w.topicID(name),
			Partitions: []protocol.TxnOffsetCommitRequestPartition{{CommittedOffset: w.count, CommittedLeaderEpoch: -1}},
		}
	})
	q.request, q.perResource, q.state = request, onEach(opRead, resourceTopic, names), w.committedOffset
	return q
}

func (w *requestsRun) endTransaction() authCase {
	w.addAll()
	p := w.producers[w.txnID]
	return requiring(&protocol.EndTxnRequest{TransactionalId: w.txnID, ProducerId: p.ID, ProducerEpoch: p.Epoch, Committed: w.r.OneIn(2)}, w.txnWriteAction())
}

func (w *requestsRun) describeTransactions() authCase {
	ids := scenario.Some(w.r, transactionIDs())
	return authCase{request: &protocol.DescribeTransactionsRequest{TransactionalIds: ids}, perResource: onEach(opDescribe, resourceTxnID, ids)}
}
