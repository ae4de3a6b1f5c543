package transactions

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// coordinator is a random walk over all requests of transactional producers.
func coordinator(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("left", 2)
	w.createTopic("right", 1)
	w.createTxnIDs(w.Between(1, 3))
	w.randomWalk(w.Between(40, 60),
		action{2, func() { w.replaceProducer(w.randomTxnModel()) }},
		action{3, w.bumpEpoch},
		action{3, w.addSome},
		action{5, func() { w.writeTransactional(w.randomTxnModel(), w.randomColocatedPartitions()...) }},
		action{4, w.writeWithoutAdding},
		action{3, func() { w.endAndComplete(w.randomTxnModel()) }},
		action{3, w.endTwice},
		action{2, w.endAndWrite},
		action{2, w.sendZombieRequests},
		action{3, w.checkList},
		action{1, func() { scenario.Pick(w, w.deleteTopicInTransaction, w.sendInvalidRequests, w.sendInvalidRequests)() }},
		action{2, func() {
			w.disruptLeader(scenario.Pick(w, w.randomTxnModel().coordinatorPartition(), w.randomTxnModel().coordinatorPartition(), w.partitions[0].topicPartition))
		}},
	)
}

// bumpEpoch requests a producer's next epoch (KIP-360), sometimes twice or with an invalid timeout.
func (w *harness) bumpEpoch() {
	t := w.randomTxnModel()
	producer, timeoutMs := w.randomProducer(t), w.randomTimeout()
	if w.OneIn(5) {
		timeoutMs = scenario.Pick(w, 0, -1, w.maxTimeout()+1)
	}
	for range w.Between(1, 2) {
		w.initProducer(t, producer, timeoutMs)
		w.awaitComplete(t)
	}
}

// addSome adds or verifies random partitions, sometimes including an invalid one.
func (w *harness) addSome() {
	t := w.randomTxnModel()
	var partitions []topicPartition
	for _, p := range scenario.Some(w, w.partitions) {
		partitions = append(partitions, p.topicPartition)
	}
	if w.OneIn(4) {
		partitions = append(partitions, scenario.Pick(w, topicPartition{"left", 2}, topicPartition{"left", -1}, topicPartition{"nowhere", 0}, topicPartition{offsetsTopic, 0}))
	}
	w.addPartitions(t, w.randomProducer(t), !w.OneIn(3), scenario.Shuffled(w, partitions)...)
}

// writeWithoutAdding produces without adding partitions first. Some batches are duplicates, out of
// order or non-transactional.
func (w *harness) writeWithoutAdding() {
	t := w.randomTxnModel()
	producer := w.randomProducer(t)
	var writes []partitionBatch
	for _, p := range w.randomColocatedPartitions() {
		writes = append(writes, scenario.Pick(w, w.randomBatch, w.randomBatch, w.randomIrregularBatch)(p, producer, !w.OneIn(8)))
	}
	w.produce(t, scenario.Pick(w, w.randomOldProduceVersion(), w.randomNewProduceVersion()), writes...)
}

// endTwice retries an EndTxn as if its response were lost, sometimes at a new coordinator or with
// the opposite outcome.
func (w *harness) endTwice() {
	t := w.randomTxnModel()
	e := w.randomEnd(w.currentProducer(t))
	w.endTransaction(t, e)
	w.awaitComplete(t)
	if w.OneIn(4) {
		w.disruptLeader(t.coordinatorPartition())
	}
	e.commits = e.commits != w.OneIn(3)
	w.endTransaction(t, e)
	w.awaitComplete(t)
}

// endAndWrite produces under transaction version 2 as soon as EndTxn returns. The batch must wait
// for the markers.
func (w *harness) endAndWrite() {
	t, p := w.randomTxnModel(), scenario.Pick(w, w.partitions...)
	w.writeTransactional(t, p)
	w.endTransaction(t, endTxn{t.current, w.OneIn(2), epochBumpVersion})
	w.produce(t, w.randomNewProduceVersion(), w.randomBatch(p, t.current, true))
}

// sendZombieRequests sends a random request from the latest zombie, sometimes right after it was
// fenced.
func (w *harness) sendZombieRequests() {
	t, p := w.randomTxnModel(), scenario.Pick(w, w.partitions...)
	if w.currentProducer(t); len(t.zombies) == 0 || w.OneIn(2) {
		w.replaceProducer(t)
	}
	zombie := t.zombies[len(t.zombies)-1]
	for _, do := range scenario.Some(w, []func(){
		func() { w.initProducer(t, zombie, w.randomTimeout()) },
		func() { w.addPartitions(t, zombie, true, p.topicPartition) },
		func() {
			w.produce(t, scenario.Pick(w, w.randomOldProduceVersion(), w.randomNewProduceVersion()), w.randomBatch(p, zombie, true))
		},
		func() { w.endTransaction(t, w.randomEnd(zombie)) },
	}) {
		do()
	}
}

// deleteTopicInTransaction deletes a topic that is in a transaction, and sometimes recreates it
// with fewer partitions. The transaction must still complete.
func (w *harness) deleteTopicInTransaction() {
	t, name := w.randomTxnModel(), fmt.Sprint(scenario.Pick(w, "early", "short"), w.Now())
	w.MakeTopic(name, 2)
	w.addPartitions(t, w.currentProducer(t), true, topicPartition{name, 1})
	w.DeleteTopic(name)
	if w.OneIn(2) {
		w.MakeTopic(name, 1)
	}
	w.endAndComplete(t)
}

// sendInvalidRequests sends requests that must change nothing.
func (w *harness) sendInvalidRequests() {
	t, p := w.randomTxnModel(), scenario.Pick(w, w.partitions...)
	producer := w.currentProducer(t)
	unknown := identity{producer.id + 1<<20, producer.epoch}
	w.initProducer(t, unknown, w.randomTimeout())
	w.addPartitions(t, unknown, true, p.topicPartition)
	w.endTransaction(t, w.randomEnd(unknown))

	w.Step("%s sends invalid requests", t.name)
	expectError := func(broker int32, request protocol.Message, code protocol.Error) {
		w.Expect(scenario.Call[protocol.Message](w.To(broker), request, scenario.Latest), code)
	}
	// as after a loss of the coordinator's records
	home, ahead := w.leader(t.coordinatorPartition()), identity{producer.id, producer.epoch + 1}
	expectError(home, initRequest(t, ahead, w.randomTimeout()), protocol.ErrProducerFenced)
	expectError(home, w.randomEnd(ahead).request(t), protocol.ErrProducerFenced)
	expectError(home, initRequest(&txnModel{}, noProducer, w.randomTimeout()), protocol.ErrInvalidRequest)
	expectError(home, &protocol.ListTransactionsRequest{TransactionalIdPattern: protocol.String("(")}, protocol.ErrInvalidRegularExpression)
	expectError(w.leader(p.topicPartition), w.produceRequest(nil, w.randomBatch(p, producer, true)), protocol.ErrTransactionalIdAuthorizationFailed)
	if other := scenario.Pick(w, w.Brokers()...); other != home {
		expectError(other, initRequest(t, noProducer, w.randomTimeout()), protocol.ErrNotCoordinator)
		expectError(other, w.randomEnd(producer).request(t), protocol.ErrNotCoordinator)
	}
}
