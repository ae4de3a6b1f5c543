package transactions

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func singleBroker(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 1} }

// exhaustion ends the last epoch of many producers. The random walk passes that epoch at most once
// for each ID, so it rarely retries there.
func exhaustion(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("orders", 1)
	w.Coordinator(scenario.TransactionCoordinator, "any")
	for i, producer := range w.newProducers(16) {
		w.txnModels = append(w.txnModels, newTxnModel(fmt.Sprintf("pay-%02d", i)))
		w.injectTxnRecord(w.txnModels[i], identity{producer.id, maxProducerEpoch})
	}
	w.injectInvalidRecords(w.randomTxnModel())
	w.Restart(w.Brokers()...)
	p := w.partitions[0]
	for _, t := range w.txnModels {
		last := t.current
		bump := func() { w.initProducer(t, last, w.randomTimeout()) }
		end := func() { w.endTransaction(t, endTxn{last, w.OneIn(3), epochBumpVersion}) }
		if !w.OneIn(4) {
			w.writeTransactional(t, p)
		}
		scenario.Pick(w, bump, end, func() { w.replaceProducer(t) })()
		w.awaitComplete(t)
		if t.endBumped && w.OneIn(3) {
			w.disruptLeader(t.coordinatorPartition())
		}
		if t.current.epoch > maxProducerEpoch { // that epoch is reserved for markers
			w.expectAddError(t, t.current, protocol.ErrProducerFenced, p.topicPartition)
		}
		for range 2 {
			scenario.Pick(w, bump, end, end)()
			w.awaitComplete(t)
			w.checkTxnID(t)
		}
		if producer := w.currentProducer(t); producer.epoch < maxProducerEpoch {
			w.expectAddError(t, identity{producer.id, producer.epoch + 1}, protocol.ErrProducerFenced, p.topicPartition)
		}
		w.initProducer(t, noProducer, scenario.Pick(w, 0, w.maxTimeout()+1))
		w.checkList()
	}
	w.endFromConnectionPool(w.randomTxnModel())
	w.disruptLeader(p.topicPartition)
}

// injectInvalidRecords writes records that the coordinator must skip when it loads its log.
func (w *harness) injectInvalidRecords(t *txnModel) {
	key, garbage := (&kmsg.TxnMetadataKey{TransactionalID: t.name}).AppendTo(nil), []byte{0}
	b := scenario.Batch{Records: []scenario.Record{
		{Time: w.Wall(), Key: garbage, Value: garbage},
		{Time: w.Wall(), Key: key, Value: garbage},
		{Time: w.Wall(), Key: key, Value: (&kmsg.TxnMetadataValue{State: -1}).AppendTo(nil)},
		{Time: w.Wall(), Key: key, Value: (&kmsg.TxnMetadataValue{State: 99}).AppendTo(nil)},
	}}
	at := t.coordinatorPartition()
	tool := w.Connect(w.leader(at), scenario.Identity{ClientID: "__admin_client"})
	w.Expect(scenario.Call[protocol.Message](tool, w.ProduceRequest(at.topic, at.index, b.Bytes()), scenario.Latest))
}

// endFromConnectionPool retries an EndTxn without KIP-890 on another old connection each time. The
// coordinator rejects each connection only once (rule S35), and none if only brokers have added the
// transaction's partitions.
func (w *harness) endFromConnectionPool(t *txnModel) {
	const trackedConnections = 16
	p := w.partitions[0]
	var pool []*scenario.Conn
	for range trackedConnections {
		pool = append(pool, w.connectAsClient(w.leader(t.coordinatorPartition())))
	}
	for _, rejections := range []int{0, trackedConnections} {
		w.replaceProducer(t)
		w.produce(t, w.randomNewProduceVersion(), w.firstBatch(p, t.current))
		if rejections > 0 {
			w.expectAddError(t, t.current, protocol.ErrNone, p.topicPartition)
		}
		e := endTxn{t.current, w.OneIn(2), epochBumpVersion - 1}
		w.Step("%s ends its transaction after %d rejections", t.name, rejections)
		for _, c := range pool[:rejections] {
			w.Expect(scenario.Call[protocol.Message](c, e.request(t), e.version), protocol.ErrCoordinatorLoadInProgress)
		}
		response := scenario.Call[*protocol.EndTxnResponse](pool[0], e.request(t), e.version)
		w.checkEndResponse(t, e, w.coordinatorEpoch(t), response)
		w.awaitComplete(t)
	}
}

func (w *harness) firstBatch(p *partition, producer identity) partitionBatch {
	b := w.randomBatch(p, producer, true)
	b.batch.Producer.Sequence = 0
	return b
}

func (w *harness) expectAddError(t *txnModel, producer identity, code protocol.Error, partitions ...topicPartition) {
	request := addRequest(t, producer, true, partitions, producerFencedVersion)
	w.Expect(sendToCoordinator[protocol.Message](w, t.coordinatorPartition(), request, producerFencedVersion), code)
}

const (
	shortExpiration     = 10 * time.Second
	shortExpiryInterval = 4 * time.Second
)

func expirySetup(d *scenario.Draws) scenario.Setup {
	return singleBroker(d).With("transactional.id.expiration.ms", fmt.Sprint(shortExpiration.Milliseconds()),
		"transaction.remove.expired.transaction.cleanup.interval.ms", fmt.Sprint(shortExpiryInterval.Milliseconds()))
}

// expiry lets more IDs expire than one batch deletes. An open transaction keeps its ID.
func expiry(r *scenario.Run) {
	const idle = 300
	w := newHarness(r)
	w.createTopic("orders", 1)
	w.createTxnIDs(1)
	open := w.txnModels[0]
	w.writeTransactional(open, w.partitions[0])
	expectIDs := func(when string, want int) {
		request := &protocol.ListTransactionsRequest{DurationFilter: -1}
		response := sendToCoordinator[*protocol.ListTransactionsResponse](w, open.coordinatorPartition(), request, scenario.Latest)
		scenario.Same(r, "transactional IDs "+when, len(response.TransactionStates), want)
	}
	earliest := w.Now().Add(shortExpiration)
	for i := range idle {
		w.replaceProducer(newTxnModel(fmt.Sprint("idle-", i)))
	}
	latest := w.Now().Add(shortExpiration + shortExpiryInterval)
	w.Task().Sleep(earliest.Add(-markerTime))
	expectIDs("before their expiry", idle+1)
	w.Task().Sleep(latest.Add(markerTime))
	expectIDs("after their expiry", 1)
	w.disruptLeader(open.coordinatorPartition())
	expectIDs("after a restart", 1)
	w.endAndComplete(open)
	w.checkAll()
}
