package transactions

// In this file a broker fails while a transaction completes. Each broker has the only replica of
// one partition, and another partition is replicated on all three.

import (
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// faultsSetup is a cluster whose controller survives any faults of its three brokers. Sometimes
// coordinators have a short commit timeout.
func faultsSetup(d *scenario.Draws) scenario.Setup {
	s := scenario.Setup{Brokers: 4, Voters: 1, Apart: true, PeerErrors: true}
	if d.OneIn(5) {
		return s.With("offsets.commit.timeout.ms", "700")
	}
	return s
}

// markerTime is long enough to write markers, and too short for brokers to detect a failure.
const markerTime = 300 * time.Millisecond

func faults(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("shared", 1)
	var alone [][]int32
	for _, id := range w.Brokers() {
		alone = append(alone, []int32{id})
	}
	w.MakeTopicOn("alone", alone)
	w.trackTopic("alone")
	w.createTxnIDs(1)
	t, g := w.txnModels[0], w.createGroup(memberless)
	all := []func(*txnModel){w.isolateCoordinator, w.stopPartitionLeader, w.delayMarkerCommit, w.crashWhileEnding}
	// after the other faults any request might time out, with an unknown outcome
	if w.Setting("offsets.commit.timeout.ms") != "" {
		all = []func(*txnModel){w.delayPrepareCommit}
	}
	for _, fault := range append(scenario.Shuffled(w, all), w.rejectMarkers) {
		for _, p := range scenario.Shuffled(w, w.partitions) {
			w.writeTransactional(t, p)
		}
		w.txnCommitOne(t, g, scenario.Pick(w, w.partitions...).topicPartition)
		w.checkTxnID(t)
		w.Calm()
		fault(t)
		w.Calm()
		w.awaitComplete(t)
		w.checkAfterRecovery()
	}
}

// partitionOnlyOn returns the partition whose only replica is on the broker.
func (w *harness) partitionOnlyOn(broker int32) *partition {
	return w.partitions[1+slices.Index(w.Brokers(), broker)]
}

// otherBrokers returns the other two brokers, in random order.
func (w *harness) otherBrokers(broker int32) []int32 {
	return scenario.Shuffled(w, slices.DeleteFunc(w.Brokers(), func(id int32) bool { return id == broker }))
}

// endOrFence ends the transaction, or aborts it by starting a new producer. It returns the EndTxn,
// which in the second case is a zombie's.
func (w *harness) endOrFence(t *txnModel) endTxn {
	e := w.randomEnd(t.current)
	if w.OneIn(4) {
		w.initProducer(t, noProducer, w.randomTimeout())
	} else {
		w.endTransaction(t, e)
	}
	return e
}

// isolateCoordinator isolates the coordinator, and sends it requests that its successor never sees.
// They must have no effect, even on the partitions that it leads.
func (w *harness) isolateCoordinator(t *txnModel) {
	coordinator, e := w.leader(t.coordinatorPartition()), w.randomEnd(t.current)
	request, version := protocol.Message(e.request(t)), e.version
	switch w.Below(5) {
	case 0:
		request = initRequest(t, noProducer, w.randomTimeout())
	case 1:
		request, version = addRequest(t, t.current, true, []topicPartition{{stateTopic, 0}}, batchedAddVersion), batchedAddVersion
	}
	w.Step("isolate coordinator %d, and send it %+v twice", coordinator, request)
	w.Cut(coordinator)
	var sent []*scenario.Sent
	for range 2 {
		sent = append(sent, w.Connect(coordinator, scenario.Identity{}).Send(request, version))
		w.Sleep(markerTime)
	}
	w.checkPartition(w.partitionOnlyOn(coordinator))
	w.healIsolatedBroker(coordinator, sent)
	if w.OneIn(2) {
		w.ElectLeader(stateTopic, t.coordinatorPartition().index, coordinator)
		w.Calm()
	}
	w.checkAfterRecovery()
	e.commits = !e.commits
	w.endTransaction(t, e)
}

// stopPartitionLeader ends a transaction while one of its partitions has no leader. The transaction
// must not complete until the leader is back.
func (w *harness) stopPartitionLeader(t *txnModel) {
	away := scenario.Pick(w, w.Brokers()...)
	w.Step("stop broker %d", away)
	w.End(away)
	w.Settle()
	t.reload()
	e := w.endOrFence(t)
	w.awaitMarker(w.partitionOnlyOn(scenario.Pick(w, w.Serving()...)))
	w.checkPrepared(t, e)
	if coordinator := w.leader(t.coordinatorPartition()); w.OneIn(2) {
		w.Step("restart coordinator %d", coordinator)
		w.Kill(coordinator)
		w.Start(coordinator)
		w.Settle()
		w.checkPrepared(t, e)
	}
	w.Start(away)
	w.Calm()
	w.awaitComplete(t)
	w.endTransaction(t, e)
}

// rejectMarkers fails the coordinator's WriteTxnMarkers with every retriable error. The transaction
// must still complete.
func (w *harness) rejectMarkers(t *txnModel) {
	w.Step("reject the markers of %s with each retriable error", t.name)
	w.RejectPeerRequests(protocol.KeyWriteTxnMarkers, scenario.Shuffled(w, scenario.RetriableErrors()))
	w.endOrFence(t)
}

// awaitMarker waits until the partition's last stable offset is past the transaction.
func (w *harness) awaitMarker(p *partition) {
	w.Within(scenario.RecoveryTimeout, func() string {
		if w.Offset(p.topic, p.index, scenario.End, true) <= p.end {
			return fmt.Sprintf("%v has no marker", p)
		}
		return ""
	})
}

// checkPrepared checks a transaction whose markers cannot all be written. Producers must get a
// retriable error.
func (w *harness) checkPrepared(t *txnModel, e endTxn) {
	w.Sleep(markerTime)
	w.checkTxnID(t)
	w.checkList()
	w.initProducer(t, noProducer, w.randomTimeout())
	if t.hasProducer {
		p := w.partitionOnlyOn(scenario.Pick(w, w.Serving()...))
		w.endTransaction(t, e)
		w.initProducer(t, t.current, w.randomTimeout())
		w.addPartitions(t, t.current, w.OneIn(2), p.topicPartition)
		w.writeTooEarly(t, p)
	}
	w.checkTxnID(t)
}

// writeTooEarly sends the first batch of the next transaction. Older clients retry only on
// NOT_ENOUGH_REPLICAS.
func (w *harness) writeTooEarly(t *txnModel, p *partition) {
	w.awaitMarker(p)
	version, want := w.randomOldProduceVersion(), []protocol.Error{protocol.ErrNotEnoughReplicas}
	if w.OneIn(2) {
		version, want = w.randomNewProduceVersion(), append(want, protocol.ErrConcurrentTransactions)
	}
	w.Step("%s writes to %v in version %d", t.name, p, version)
	write := w.randomBatch(p, t.current, true)
	w.Expect(scenario.Call[*protocol.ProduceResponse](w.To(w.leader(p.topicPartition)), w.produceRequest(t, write), version), want...)
	// The leader expects a retry of this batch. With sequence 0, the next one is always acceptable.
	p.attempts[identityOf(write.batch)] = firstSequenceAttempt{ever: 0, recent: math.MaxInt32}
}

// delayMarkerCommit keeps a marker from reaching one follower. Until it is committed, consumers and
// the coordinator must treat the transaction as open.
func (w *harness) delayMarkerCommit(t *txnModel) {
	p, coordinator := w.partitions[0], w.leader(t.coordinatorPartition())
	others := w.otherBrokers(coordinator)
	leader, follower := others[0], others[1]
	w.ElectLeader(p.topic, p.index, leader)
	w.Calm()
	w.writeTransactional(t, p)
	w.Step("block traffic between leader %d and follower %d", leader, follower)
	w.Cut(leader, follower)
	w.endOrFence(t)
	w.Sleep(markerTime)
	w.checkFetch(p)
	w.checkTxnID(t)
	if lost := scenario.Pick(w, leader, coordinator); !w.OneIn(3) {
		w.Step("broker %d crashes", lost)
		w.Kill(lost)
		defer w.Start(lost)
	}
	w.Mend()
}

// crashWhileEnding kills a broker right after EndTxn is sent. An acknowledged outcome must hold,
// and the producer may retry.
func (w *harness) crashWhileEnding(t *txnModel) {
	coordinator, epoch, e := w.leader(t.coordinatorPartition()), w.coordinatorEpoch(t), w.randomEnd(t.current)
	lost := scenario.Pick(w, coordinator, scenario.Pick(w, w.Brokers()...))
	w.Step("broker %d crashes while %s ends its transaction: %+v", lost, t.name, e)
	sent := w.To(coordinator).Send(e.request(t), e.version)
	if w.OneIn(2) {
		scenario.Await[*protocol.EndTxnResponse](sent)
	}
	w.Sleep(time.Duration(w.Below(1<<w.Between(6, 13))) * time.Microsecond)
	w.Kill(lost)
	w.Start(lost)
	w.retryEnd(t, e, epoch, sent)
}

// delayPrepareCommit keeps the Prepare record from reaching one follower until EndTxn has timed
// out. The markers must be sent once that record is committed, and not before.
func (w *harness) delayPrepareCommit(t *txnModel) {
	coordinator, epoch, e := w.leader(t.coordinatorPartition()), w.coordinatorEpoch(t), w.randomEnd(t.current)
	follower := w.otherBrokers(coordinator)[0]
	w.Step("block traffic between coordinator %d and follower %d, and end the transaction of %s: %+v", coordinator, follower, t.name, e)
	w.Cut(coordinator, follower)
	sent := w.To(coordinator).Send(e.request(t), e.version)
	w.Expect(scenario.Await[*protocol.EndTxnResponse](sent), protocol.ErrCoordinatorNotAvailable)
	w.checkPartition(w.partitionOnlyOn(coordinator))
	w.Mend()
	w.retryEnd(t, e, epoch, sent)
}

// retryEnd retries an EndTxn until it succeeds, and once more after the transaction is complete.
func (w *harness) retryEnd(t *txnModel, e endTxn, epoch int32, sent *scenario.Sent) {
	w.Calm()
	response, err := sent.Wait()
	if err != nil || scenario.Code(response) != protocol.ErrNone {
		response = scenario.CallCoordinator[*protocol.EndTxnResponse](w.Run, scenario.TransactionCoordinator, t.name, e.request(t), e.version)
	}
	w.checkEndResponse(t, e, epoch, response.(*protocol.EndTxnResponse))
	w.awaitComplete(t)
	w.endTransaction(t, e)
}
