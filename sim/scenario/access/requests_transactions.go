package access

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// transactionQuestions may begin or end a transaction.
func (w *table) transactionQuestions() []func() question {
	return []func() question{w.initTransactional, w.produceWithin, w.addPartitions, w.addOffsets, w.commitWithin, w.endTransaction}
}

func (w *table) initRequest() protocol.Message {
	request := protocol.NewInitProducerIdRequest()
	request.TransactionalId, request.TransactionTimeoutMs = protocol.String(w.id), 60_000
	return request
}

// newProducer gives the transactional id a new epoch, which aborts what is open.
func (w *table) newProducer() {
	answer := scenario.AskCoordinator[*protocol.InitProducerIdResponse](w.r, scenario.OfTransaction, w.id, w.initRequest(), scenario.Latest)
	w.r.Expect(answer)
	w.producers[w.id] = scenario.Producer{ID: answer.ProducerId, Epoch: answer.ProducerEpoch}
}

func (w *table) writesID() right { return on(opWrite, ofTransaction, w.id) }

func (w *table) transaction() protocol.Message {
	return scenario.Ask[protocol.Message](w.r.Any(), &protocol.DescribeTransactionsRequest{TransactionalIds: []string{w.id}}, scenario.Latest)
}

// enlisted is the state that says whether a topic is in the transaction.
func (w *table) enlisted(name string) string {
	return fmt.Sprint(len(factsOf(w.transaction(), nil).about(name)) > 0)
}

func (w *table) initTransactional() question { return gated(w.initRequest(), w.writesID()) }

func (w *table) produceWithin() question {
	b, producer := w.r.Values("one"), w.producers[w.id]
	b.Transactional, b.Producer = true, &producer
	q := w.produce(b)
	q.request.(*protocol.ProduceRequest).TransactionalId, q.gates = protocol.String(w.id), []right{w.writesID()}
	end := q.state
	q.state = func(name string) string { return end(name) + " " + w.enlisted(name) }
	return q
}

// addedByBrokersSince is the first version of AddPartitionsToTxn that only brokers send.
const addedByBrokersSince = 4

func (w *table) addRequest(names []string) protocol.Message {
	return &protocol.AddPartitionsToTxnRequest{
		V3AndBelowTransactionalId: w.id, V3AndBelowProducerId: w.producers[w.id].ID, V3AndBelowProducerEpoch: w.producers[w.id].Epoch,
		V3AndBelowTopics: each(names, func(name string) protocol.AddPartitionsToTxnTopic {
			return protocol.AddPartitionsToTxnTopic{Name: name, Partitions: []int32{0}}
		}),
	}
}

// addAll begins a transaction with all lasting topics.
func (w *table) addAll() {
	w.r.Expect(scenario.Ask[protocol.Message](w.r.Any(), w.addRequest(lastingTopics()), addedByBrokersSince-1))
}

func (w *table) addPartitions() question {
	names := w.topics(w.r.OneIn(2))
	request := w.addRequest(names)
	return question{
		request: request, version: w.versionOf(request, 0, addedByBrokersSince-1), state: w.enlisted,
		gates: []right{w.writesID()}, rows: onEach(opWrite, ofTopic, names),
	}
}

func (w *table) addOffsets() question {
	p := w.producers[w.id]
	request := &protocol.AddOffsetsToTxnRequest{TransactionalId: w.id, ProducerId: p.ID, ProducerEpoch: p.Epoch, GroupId: w.group}
	return gated(request, w.writesID(), on(opRead, ofGroup, w.group))
}

func (w *table) commitWithin() question {
	q, p, names := w.addOffsets(), w.producers[w.id], w.topics(false)
	w.r.Expect(scenario.Ask[protocol.Message](w.r.Any(), q.request, scenario.Latest))
	request := protocol.NewTxnOffsetCommitRequest()
	request.TransactionalId, request.GroupId, request.ProducerId, request.ProducerEpoch = w.id, w.group, p.ID, p.Epoch
	request.Topics = each(names, func(name string) protocol.TxnOffsetCommitRequestTopic {
		return protocol.TxnOffsetCommitRequestTopic{
			Name: name, Partitions: []protocol.TxnOffsetCommitRequestPartition{{CommittedOffset: w.count, CommittedLeaderEpoch: -1}},
		}
	})
	q.request, q.rows, q.state = request, onEach(opRead, ofTopic, names), w.offsetIn
	return q
}

func (w *table) endTransaction() question {
	w.addAll()
	p := w.producers[w.id]
	return gated(&protocol.EndTxnRequest{TransactionalId: w.id, ProducerId: p.ID, ProducerEpoch: p.Epoch, Committed: w.r.OneIn(2)}, w.writesID())
}

func (w *table) describeTransactions() question {
	ids := scenario.Some(w.r, transactionIDs())
	return question{request: &protocol.DescribeTransactionsRequest{TransactionalIds: ids}, rows: onEach(opDescribe, ofTransaction, ids)}
}
