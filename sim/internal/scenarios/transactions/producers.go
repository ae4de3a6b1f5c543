package transactions

// This file has the producer actions that several scenarios share.

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// appendTime is long enough for a broker to append a batch.
const appendTime = 20 * time.Millisecond

// newProducers requests count producer IDs from one broker concurrently.
func (w *harness) newProducers(count int) (all []identity) {
	w.Step("%d producers request IDs", count)
	broker := scenario.Pick(w, w.Serving()...)
	conns := []*scenario.Conn{w.To(broker), w.Connect(broker, scenario.Identity{})}
	request := protocoltest.InitProducerID("", 0)
	var sent []*scenario.Sent
	for i := range count {
		sent = append(sent, conns[i%len(conns)].Send(request, w.Version(request, 0, scenario.Latest)))
	}
	for _, s := range sent {
		response := scenario.Await[*protocol.InitProducerIdResponse](s)
		if response.ErrorCode == protocol.ErrCoordinatorLoadInProgress {
			response = scenario.CallWithRetry[*protocol.InitProducerIdResponse](w.Any, request, scenario.Latest, protocol.ErrCoordinatorLoadInProgress)
		}
		w.Expect(response)
		all = append(all, w.checkNewProducerID(identity{response.ProducerId, response.ProducerEpoch}))
	}
	conns[1].Close()
	return all
}

// createTxnIDs creates the models of count transactional IDs. In half of the runs, the first ones
// have nearly exhausted their epochs.
func (w *harness) createTxnIDs(count int) {
	for _, name := range scenario.Shuffled(w, []string{"pay", "pay-1", "pay-2", "repay", "ship"})[:count] {
		w.txnModels = append(w.txnModels, newTxnModel(name))
	}
	w.Coordinator(scenario.TransactionCoordinator, w.txnModels[0].name)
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

// injectTxnRecord writes a transactional ID's record into the coordinator's log, as a repair tool
// would. It takes effect when the log is reloaded.
func (w *harness) injectTxnRecord(t *txnModel, producer identity) {
	w.Step("%s belongs to %+v", t.name, producer)
	t.replace(producer, noProducer)
	t.state, t.timeoutMs = empty, w.maxTimeout()
	key := kmsg.TxnMetadataKey{TransactionalID: t.name}
	value := kmsg.TxnMetadataValue{ProducerID: producer.id, ProducerEpoch: producer.epoch, TimeoutMillis: t.timeoutMs, LastUpdateTimestamp: w.Wall(), StartTimestamp: -1}
	b := scenario.Batch{Records: []scenario.Record{{Time: w.Wall(), Key: key.AppendTo(nil), Value: value.AppendTo(nil)}}}
	tool := w.Connect(w.leader(t.coordinatorPartition()), scenario.Identity{ClientID: "__admin_client"})
	w.Expect(scenario.Call[*protocol.ProduceResponse](tool, w.ProduceRequest(stateTopic, t.coordinatorPartition().index, b.Bytes()), scenario.Latest))
}

// randomTimeout returns a timeout that no walk reaches, up to the maximum allowed.
func (w *harness) randomTimeout() int32 { return w.maxTimeout() - int32(w.Below(3)) }

// currentProducer returns the producer that owns a transactional ID, initializing one if needed.
func (w *harness) currentProducer(t *txnModel) identity {
	if !t.hasProducer {
		w.initProducer(t, noProducer, w.randomTimeout())
	}
	return t.current
}

// randomProducer returns the producer that owns a transactional ID, or sometimes a zombie. Recent
// zombies are more likely.
func (w *harness) randomProducer(t *txnModel) identity {
	if len(t.zombies) > 0 && w.OneIn(5) {
		return t.zombies[max(0, len(t.zombies)-scenario.Pick(w, 1, 1, 2, 3))]
	}
	return w.currentProducer(t)
}

func (w *harness) randomTxnModel() *txnModel { return scenario.Pick(w, w.txnModels...) }

// randomColocatedPartitions returns random partitions with the same leader.
func (w *harness) randomColocatedPartitions() []*partition {
	some := scenario.Some(w, w.partitions)
	leader := w.leader(some[0].topicPartition)
	return slices.DeleteFunc(some, func(p *partition) bool { return w.leader(p.topicPartition) != leader })
}

// writeTransactional writes to partitions with the same leader, under either transaction version.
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

// endAndComplete ends the transaction as a random producer, and waits until it is complete.
func (w *harness) endAndComplete(t *txnModel) {
	w.endTransaction(t, w.randomEnd(w.randomProducer(t)))
	w.awaitComplete(t)
}

// replaceProducer starts a new producer with a transactional ID. If a transaction is open, this
// only aborts it.
func (w *harness) replaceProducer(t *txnModel) {
	w.initProducer(t, noProducer, w.randomTimeout())
	w.awaitComplete(t)
}
