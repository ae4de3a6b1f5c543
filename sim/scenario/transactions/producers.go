package transactions

// This file has what producers do in several scenarios.

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// appendTime is long enough for a broker to append a batch.
const appendTime = 20 * time.Millisecond

// newProducers asks one broker for so many producer ids at once.
func (w *harness) newProducers(count int) (all []identity) {
	w.Step("%d producers ask for ids", count)
	broker := scenario.Pick(w, w.Serving()...)
	conns := []*scenario.Conn{w.To(broker), w.Connect(broker, scenario.Who{})}
	request := protocol.NewInitProducerIdRequest()
	request.TransactionalId = protocol.NullString{}
	var sent []*scenario.Sent
	for i := range count {
		sent = append(sent, conns[i%len(conns)].Send(request, w.Version(request, 0, scenario.Latest)))
	}
	for _, s := range sent {
		response := scenario.Answer[*protocol.InitProducerIdResponse](s)
		if response.ErrorCode == protocol.ErrCoordinatorLoadInProgress {
			response = scenario.AskAgain[*protocol.InitProducerIdResponse](w.Any, request, scenario.Latest, protocol.ErrCoordinatorLoadInProgress)
		}
		w.Expect(response)
		all = append(all, w.checkNewProducerID(identity{response.ProducerId, response.ProducerEpoch}))
	}
	conns[1].Close()
	return all
}

// createTxnIDs makes models of so many transactional ids. In half of the plays the first ones have nearly used up their epochs.
func (w *harness) createTxnIDs(count int) {
	for _, name := range scenario.Shuffled(w, []string{"pay", "pay-1", "pay-2", "repay", "ship"})[:count] {
		w.txnModels = append(w.txnModels, newTxnModel(name))
	}
	w.Coordinator(scenario.OfTransaction, w.txnModels[0].name)
	w.Calm()
	if w.OneIn(2) {
		return
	}
	for i, producer := range w.newProducers(w.Between(1, count)) {
		w.injectTxnRecord(w.txnModels[i], identity{producer.id, maxProducerEpoch - int16(w.Below(3))})
	}
	w.Restart(w.Brokers()...)
	w.checkTxnIDs()
}

// injectTxnRecord writes the record of a transactional id into the coordinator's log, as a repair tool does. It counts when the log is read again.
func (w *harness) injectTxnRecord(t *txnModel, producer identity) {
	w.Step("%s belongs to %+v", t.name, producer)
	t.replace(producer, noProducer)
	t.state, t.timeoutMs = empty, w.maxTimeout()
	key := kmsg.TxnMetadataKey{TransactionalID: t.name}
	value := kmsg.TxnMetadataValue{ProducerID: producer.id, ProducerEpoch: producer.epoch, TimeoutMillis: t.timeoutMs, LastUpdateTimestamp: w.Wall(), StartTimestamp: -1}
	b := scenario.Batch{Records: []scenario.Record{{Time: w.Wall(), Key: key.AppendTo(nil), Value: value.AppendTo(nil)}}}
	tool := w.Connect(w.leader(t.coordinatorPartition()), scenario.Who{ClientID: "__admin_client"})
	w.Expect(scenario.Ask[*protocol.ProduceResponse](tool, w.ProduceRequest(stateTopic, t.coordinatorPartition().index, b.Bytes()), scenario.Latest))
}

// randomTimeout draws a timeout that no walk reaches, up to the greatest that is allowed.
func (w *harness) randomTimeout() int32 { return w.maxTimeout() - int32(w.Below(3)) }

// currentProducer returns the producer that has a transactional id. If none has it, one takes it.
func (w *harness) currentProducer(t *txnModel) identity {
	if !t.hasProducer {
		w.initProducer(t, noProducer, w.randomTimeout())
	}
	return t.current
}

// randomProducer draws the producer that has a transactional id, or at times a zombie. Recent zombies are likelier.
func (w *harness) randomProducer(t *txnModel) identity {
	if len(t.zombies) > 0 && w.OneIn(5) {
		return t.zombies[max(0, len(t.zombies)-scenario.Pick(w, 1, 1, 2, 3))]
	}
	return w.currentProducer(t)
}

func (w *harness) randomTxnModel() *txnModel { return scenario.Pick(w, w.txnModels...) }

// randomColocatedPartitions draws partitions that have one leader.
func (w *harness) randomColocatedPartitions() []*partition {
	some := scenario.Some(w, w.partitions)
	leader := w.leader(some[0].topicPartition)
	return slices.DeleteFunc(some, func(p *partition) bool { return w.leader(p.topicPartition) != leader })
}

// writeTransactional writes to partitions that have one leader, as a client of either protocol does.
func (w *harness) writeTransactional(t *txnModel, partitions ...*partition) {
	producer, version := w.currentProducer(t), w.randomNewProduceVersion()
	var writes []partitionBatch
	var places []topicPartition
	for _, p := range partitions {
		writes, places = append(writes, w.randomBatch(p, producer, true)), append(places, p.topicPartition)
	}
	if w.OneIn(2) {
		version = w.randomOldProduceVersion()
		w.addPartitions(t, producer, true, places...)
	}
	for _, one := range writes {
		if _, may := one.partition.overtakes(one.batch); may || version >= produceImplicitAddVersion && one.partition.producerStates[producer.id] == nil {
			one.batch.Producer.Sequence = 0
		}
	}
	w.produce(t, version, writes...)
}

// endAndComplete has a drawn producer end the transaction, and waits until that is complete.
func (w *harness) endAndComplete(t *txnModel) {
	w.endTransaction(t, w.randomEnd(w.randomProducer(t)))
	w.awaitComplete(t)
}

// replaceProducer starts a new producer with a transactional id. If a transaction is open, that is only aborted.
func (w *harness) replaceProducer(t *txnModel) {
	w.initProducer(t, noProducer, w.randomTimeout())
	w.awaitComplete(t)
}
