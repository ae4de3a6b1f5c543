package transactions

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// lateEnd delivers copies of an EndTxn during the producer's next transaction, on connections that
// the producer has abandoned (rule S35). The producer then ends that transaction on another one.
func lateEnd(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("orders", 1)
	w.createTxnIDs(1)
	t, p := w.txnModels[0], w.partitions[0]
	w.writeTransactional(t, p)
	at := t.coordinatorPartition()
	coordinator := w.leader(at)
	abandoned, pooled := []*scenario.Conn{w.connectAsClient(coordinator), w.connectAsClient(coordinator)}, w.connectAsClient(coordinator)
	add := addRequest(t, t.current, true, []topicPartition{p.topicPartition}, 0)
	w.Expect(scenario.Call[*protocol.AddPartitionsToTxnResponse](abandoned[0], add, 0))
	e := endTxn{t.current, w.OneIn(2), int16(w.Below(epochBumpVersion))}
	w.endTransaction(t, e)
	w.awaitComplete(t)

	w.writeTransactional(t, p)
	w.Expect(scenario.Call[*protocol.AddPartitionsToTxnResponse](w.To(coordinator), add, 0))
	w.moveAwayAndBack(at)
	end := func(c *scenario.Conn) *protocol.EndTxnResponse {
		return scenario.Call[*protocol.EndTxnResponse](c, e.request(t), e.version)
	}
	for _, c := range abandoned {
		w.Step("a copy of the first EndTxn arrives: %+v", e)
		end(c)
		w.checkAll()
	}

	e.commits = !e.commits
	w.Step("%s ends its second transaction: %+v", t.name, e)
	c := w.connectAsClient(coordinator)
	if w.OneIn(2) {
		c = pooled
		w.Expect(end(c), protocol.ErrCoordinatorLoadInProgress)
	}
	w.checkEndResponse(t, e, w.coordinatorEpoch(t), end(c))
	w.awaitComplete(t)
	w.checkAll()
}

// moveAwayAndBack lets another broker lead the partition for a while, if there is one.
func (w *harness) moveAwayAndBack(p topicPartition) {
	leader := w.leader(p)
	others := w.otherBrokers(leader)
	if len(others) == 0 {
		return
	}
	w.Step("%v moves to broker %d and back", p, others[0])
	for _, id := range []int32{others[0], leader} {
		w.Calm()
		w.ElectLeader(p.topic, p.index, id)
	}
	w.Calm()
	w.checkAfterRecovery()
}

// lateWrites delivers the other requests of a transaction after its end, on connections that the producer
// has abandoned (rule S35). The producer keeps its epoch throughout.
func lateWrites(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("orders", 1)
	w.createTxnIDs(1)
	t, p, g := w.txnModels[0], w.partitions[0], w.createGroup(memberless)
	w.currentProducer(t)
	for _, step := range scenario.Shuffled(w, []func(){
		func() { w.deliverLateBatches(t, p) },
		func() { w.deliverLateOffsets(t, p, g) },
		func() { w.deliverLateAdd(t, p, g) },
	}) {
		step()
		w.checkAll()
	}
}

// endInEpoch completes the transaction without bumping the producer epoch.
func (w *harness) endInEpoch(t *txnModel, commits bool) {
	w.endTransaction(t, endTxn{t.current, commits, int16(w.Below(epochBumpVersion))})
	w.awaitComplete(t)
}

// deliverLateBatches delivers two pipelined batches of an aborted transaction during the next one, whose
// own batch then has to be retried once. Later transactions need no retry.
func (w *harness) deliverLateBatches(t *txnModel, p *partition) {
	leader, version := w.leader(p.topicPartition), w.randomOldProduceVersion()
	abandoned, used := w.connectAsClient(leader), w.connectAsClient(leader)
	send := func(c *scenario.Conn, b partitionBatch) *protocol.ProduceResponse {
		w.stepStart = w.Wall()
		return scenario.Call[*protocol.ProduceResponse](c, w.produceRequest(t, b), version)
	}
	commit := func(c *scenario.Conn, b partitionBatch) {
		w.checkProduceResponse(t, version, send(c, b), b)
		w.endInEpoch(t, true)
	}
	begin := func() { w.addPartitions(t, t.current, true, p.topicPartition) }
	begin()
	if p.producerStates[t.current.id] == nil && w.OneIn(2) {
		commit(abandoned, w.firstBatch(p, t.current))
		begin()
	}
	w.endInEpoch(t, false)
	if w.OneIn(2) {
		w.moveAwayAndBack(p.topicPartition)
	}

	begin()
	for _, late := range w.randomBatchSequence(p, t.current, 2) {
		late.batch.Transactional = true
		w.Step("a batch of the aborted transaction arrives: %+v", late.batch.Producer)
		w.Expect(send(abandoned, late), protocol.ErrNotEnoughReplicas)
	}
	own := w.randomBatch(p, t.current, true)
	w.Expect(send(used, own), protocol.ErrNotEnoughReplicas)
	commit(used, own)
	begin()
	commit(used, w.randomBatch(p, t.current, true))
}

// deliverLateOffsets delivers a TxnOffsetCommit during the next transaction. The producer has retried it
// on another connection, or has given up and aborted.
func (w *harness) deliverLateOffsets(t *txnModel, p *partition, g *group) {
	abandoned := w.Connect(w.leader(g.coordinatorPartition()), scenario.Identity{})
	w.Expect(scenario.Call[*protocol.ApiVersionsResponse](abandoned, protocol.NewApiVersionsRequest(), 0))
	next := func() txnOffsetCommit {
		w.addOffsets(t, t.current, g)
		rows := []pendingOffset{{t.current.id, p.topicPartition, w.randomPosition()}}
		return txnOffsetCommit{t.current, noMember, int16(w.Below(txnCommitImplicitAddVersion)), rows}
	}
	late, isRetried := next(), w.OneIn(2)
	if isRetried {
		w.txnCommit(t, g, late)
	}
	w.endInEpoch(t, isRetried && w.OneIn(2))
	if own := next(); w.OneIn(2) {
		w.txnCommit(t, g, own)
	}
	if w.OneIn(3) {
		w.moveAwayAndBack(g.coordinatorPartition())
	}
	w.Step("the offsets of the previous transaction arrive: %+v", late)
	want := protocol.ErrCoordinatorLoadInProgress
	if late.version < txnCommitLoadingVersion {
		want = protocol.ErrUnknownTopicOrPartition
	}
	w.Expect(scenario.Call[*protocol.TxnOffsetCommitResponse](abandoned, late.request(t, g), late.version), want)
	w.endInEpoch(t, true)
}

// deliverLateAdd delivers requests that would begin a transaction which the producer never ends.
func (w *harness) deliverLateAdd(t *txnModel, p *partition, g *group) {
	for _, request := range []protocol.Message{
		addRequest(t, t.current, true, []topicPartition{p.topicPartition}, 0),
		&protocol.AddOffsetsToTxnRequest{TransactionalId: t.name, ProducerId: t.current.id, ProducerEpoch: t.current.epoch, GroupId: g.name},
	} {
		abandoned := w.connectAsClient(w.leader(t.coordinatorPartition()))
		w.addOffsets(t, t.current, g)
		w.endInEpoch(t, w.OneIn(2))
		if w.OneIn(3) {
			w.moveAwayAndBack(t.coordinatorPartition())
		}
		w.Step("a request of the previous transaction arrives: %T", request)
		w.Expect(scenario.Call[protocol.Message](abandoned, request, 0), protocol.ErrCoordinatorLoadInProgress)
		w.checkTxnIDs()
	}
}

// connectAsClient opens a connection whose client names its software (KIP-511).
func (w *harness) connectAsClient(broker int32) *scenario.Conn {
	c := w.Connect(broker, scenario.Identity{})
	handshake := protocol.NewApiVersionsRequest()
	handshake.ClientSoftwareName, handshake.ClientSoftwareVersion = "scenario", "1"
	w.Expect(scenario.Call[*protocol.ApiVersionsResponse](c, handshake, 3))
	return c
}
