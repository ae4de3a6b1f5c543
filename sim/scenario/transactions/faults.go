package transactions

// In this file a broker is lost while a transaction ends. Each broker keeps one partition alone, and all three keep another one.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// threeAndController is a cluster whose controller outlasts any faults of its three brokers. At times coordinators wait only shortly for followers.
func threeAndController(d *scenario.Draws) scenario.Setup {
	s := scenario.Setup{Brokers: 4, Voters: 1, Apart: true}
	if d.OneIn(5) {
		return s.With("offsets.commit.timeout.ms", "700")
	}
	return s
}

// moment is long enough for markers to be written, and too short for brokers to miss each other.
const moment = 300 * time.Millisecond

func faults(r *scenario.Run) {
	w := newWorld(r)
	w.makeTopic("shared", 1)
	var alone [][]int32
	for _, id := range w.Brokers() {
		alone = append(alone, []int32{id})
	}
	w.MakeTopicOn("alone", alone)
	w.follow("alone")
	w.makeTransactors(1)
	t, g := w.transactors[0], w.makeGroup(memberless)
	all := []func(*transactor){w.loseDecision, w.loseLeader, w.holdMarker, w.crashWhileEnding}
	if w.Setting("offsets.commit.timeout.ms") != "" { // after the other faults any request might time out, with an unknown outcome
		all = []func(*transactor){w.delayDecision}
	}
	for _, fault := range scenario.Shuffled(w, all) {
		for _, p := range scenario.Shuffled(w, w.partitions) {
			w.writeWithin(t, p)
		}
		w.stageOne(t, g, scenario.Pick(w, w.partitions...).place)
		w.checkTransactor(t)
		w.Calm()
		fault(t)
		w.Calm()
		w.complete(t)
		w.recovered()
	}
}

// keptBy returns the partition that a broker keeps alone.
func (w *world) keptBy(broker int32) *partition {
	return w.partitions[1+slices.Index(w.Brokers(), broker)]
}

// drawOthers returns the other two brokers, in a drawn order.
func (w *world) drawOthers(broker int32) []int32 {
	return scenario.Shuffled(w, slices.DeleteFunc(w.Brokers(), func(id int32) bool { return id == broker }))
}

// decide has the producer end its transaction, or a new producer abort it. It returns the EndTxn, which in the second case is a zombie's.
func (w *world) decide(t *transactor) end {
	e := w.drawEnd(t.current)
	if w.OneIn(4) {
		w.initProducer(t, nobody, w.drawTimeout())
	} else {
		w.endTransaction(t, e)
	}
	return e
}

// loseDecision cuts the coordinator off, and has it decide what its successor never learns. Nothing may follow from that, not even in its own partition.
func (w *world) loseDecision(t *transactor) {
	coordinator, e := w.leader(t.home()), w.drawEnd(t.current)
	request, version := protocol.Message(e.request(t)), e.version
	switch w.Below(5) {
	case 0:
		request = initRequest(t, nobody, w.drawTimeout())
	case 1:
		request, version = addRequest(t, t.current, true, []place{{stateTopic, 0}}, addInBulkSince), addInBulkSince
	}
	w.Step("coordinator %d is cut off, and gets %+v twice", coordinator, request)
	w.Cut(coordinator)
	var sent []*scenario.Sent
	for range 2 {
		sent = append(sent, w.Connect(coordinator, scenario.Who{}).Send(request, version))
		w.Sleep(moment)
	}
	w.checkPartition(w.keptBy(coordinator))
	w.rejoin(coordinator, sent)
	if w.OneIn(2) {
		w.Lead(stateTopic, t.home().index, coordinator)
		w.Calm()
	}
	w.recovered()
	e.commits = !e.commits
	w.endTransaction(t, e)
}

// loseLeader ends a transaction while one of its partitions has no leader. It must not be complete before that one is back.
func (w *world) loseLeader(t *transactor) {
	away := scenario.Pick(w, w.Brokers()...)
	w.Step("broker %d ends", away)
	w.End(away)
	w.Settle()
	t.reload()
	e := w.decide(t)
	w.awaitMarker(w.keptBy(scenario.Pick(w, w.Serving()...)))
	w.checkEnding(t, e)
	if coordinator := w.leader(t.home()); w.OneIn(2) {
		w.Step("coordinator %d starts anew", coordinator)
		w.Kill(coordinator)
		w.Start(coordinator)
		w.Settle()
		w.checkEnding(t, e)
	}
	w.Start(away)
	w.Calm()
	w.complete(t)
	w.endTransaction(t, e)
}

// awaitMarker waits until consumers of a partition are past the transaction.
func (w *world) awaitMarker(p *partition) {
	w.Within(scenario.Patience, func() string {
		if w.Offset(p.topic, p.index, scenario.End, true) <= p.end {
			return fmt.Sprintf("%v has no marker", p)
		}
		return ""
	})
}

// checkEnding checks a transaction whose markers can't all be written. Producers must be told to try again.
func (w *world) checkEnding(t *transactor, e end) {
	w.Sleep(moment)
	w.checkTransactor(t)
	w.checkList()
	w.initProducer(t, nobody, w.drawTimeout())
	if t.isHeld {
		p := w.keptBy(scenario.Pick(w, w.Serving()...))
		w.endTransaction(t, e)
		w.initProducer(t, t.current, w.drawTimeout())
		w.addPartitions(t, t.current, w.OneIn(2), p.place)
		w.writeTooEarly(t, p)
	}
	w.checkTransactor(t)
}

// writeTooEarly sends the first batch of the next transaction. Older clients know only NOT_ENOUGH_REPLICAS as a reason to try again.
func (w *world) writeTooEarly(t *transactor, p *partition) {
	w.awaitMarker(p)
	version, right := w.drawOldVersion(), []protocol.Error{protocol.ErrNotEnoughReplicas}
	if w.OneIn(2) {
		version, right = w.drawNewVersion(), append(right, protocol.ErrConcurrentTransactions)
	}
	w.Step("%s writes to %v in version %d", t.name, p, version)
	w.Expect(scenario.Ask[*protocol.ProduceResponse](w.To(w.leader(p.place)), w.produceRequest(t, w.drawBatch(p, t.current, true)), version), right...)
}

// holdMarker keeps a marker from one follower. Until the marker is committed, consumers and the coordinator must take the transaction for open.
func (w *world) holdMarker(t *transactor) {
	p, coordinator := w.partitions[0], w.leader(t.home())
	others := w.drawOthers(coordinator)
	leader, follower := others[0], others[1]
	w.Lead(p.topic, p.index, leader)
	w.Calm()
	w.writeWithin(t, p)
	w.Step("leader %d is cut off from follower %d", leader, follower)
	w.Cut(leader, follower)
	w.decide(t)
	w.Sleep(moment)
	w.checkFetch(p)
	w.checkTransactor(t)
	if lost := scenario.Pick(w, leader, coordinator); !w.OneIn(3) {
		w.Step("broker %d crashes", lost)
		w.Kill(lost)
		defer w.Start(lost)
	}
	w.Mend()
}

// crashWhileEnding kills a broker just after EndTxn was sent. A decision that was acknowledged holds, and the producer may repeat its request.
func (w *world) crashWhileEnding(t *transactor) {
	coordinator, epoch, e := w.leader(t.home()), w.coordinatorEpoch(t), w.drawEnd(t.current)
	lost := scenario.Pick(w, coordinator, scenario.Pick(w, w.Brokers()...))
	w.Step("broker %d crashes while %s ends its transaction: %+v", lost, t.name, e)
	sent := w.To(coordinator).Send(e.request(t), e.version)
	if w.OneIn(2) {
		scenario.Answer[*protocol.EndTxnResponse](sent)
	}
	w.Sleep(time.Duration(w.Below(1<<w.Between(6, 13))) * time.Microsecond)
	w.Kill(lost)
	w.Start(lost)
	w.repeatEnd(t, e, epoch, sent)
}

// delayDecision keeps a decision from one follower until EndTxn has timed out. The markers must go out when the decision is committed, and not before.
func (w *world) delayDecision(t *transactor) {
	coordinator, epoch, e := w.leader(t.home()), w.coordinatorEpoch(t), w.drawEnd(t.current)
	follower := w.drawOthers(coordinator)[0]
	w.Step("coordinator %d is cut off from follower %d, and %s ends its transaction: %+v", coordinator, follower, t.name, e)
	w.Cut(coordinator, follower)
	sent := w.To(coordinator).Send(e.request(t), e.version)
	w.Expect(scenario.Answer[*protocol.EndTxnResponse](sent), protocol.ErrCoordinatorNotAvailable)
	w.checkPartition(w.keptBy(coordinator))
	w.Mend()
	w.repeatEnd(t, e, epoch, sent)
}

// repeatEnd sends an EndTxn again until it is acknowledged, and once more when the transaction is complete.
func (w *world) repeatEnd(t *transactor, e end, epoch int32, sent *scenario.Sent) {
	w.Calm()
	answer, err := sent.Wait()
	if err != nil || scenario.Code(answer) != protocol.ErrNone {
		answer = scenario.AskCoordinator[*protocol.EndTxnResponse](w.Run, scenario.OfTransaction, t.name, e.request(t), e.version)
	}
	w.judgeEnd(t, e, epoch, answer.(*protocol.EndTxnResponse))
	w.complete(t)
	w.endTransaction(t, e)
}
