package transactions

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// coordinator is a walk through all requests of transactional producers.
func coordinator(r *scenario.Run) {
	w := newWorld(r)
	w.makeTopic("left", 2)
	w.makeTopic("right", 1)
	w.makeTransactors(w.Between(1, 3))
	w.walk(w.Between(40, 60),
		move{2, func() { w.replaceProducer(w.drawTransactor()) }},
		move{3, w.comeBack},
		move{3, w.addSome},
		move{5, func() { w.writeWithin(w.drawTransactor(), w.drawNeighbours()...) }},
		move{4, w.writeCarelessly},
		move{3, func() { w.finish(w.drawTransactor()) }},
		move{3, w.endTwice},
		move{2, w.endAndGoOn},
		move{2, w.haunt},
		move{3, w.checkList},
		move{1, func() { scenario.Pick(w, w.loseTopic, w.askWrongly, w.askWrongly)() }},
		move{2, func() {
			w.shake(scenario.Pick(w, w.drawTransactor().home(), w.drawTransactor().home(), w.partitions[0].place))
		}},
	)
}

// comeBack has a producer ask for its next epoch (KIP-360), at times twice, or with a timeout that is not allowed.
func (w *world) comeBack() {
	t := w.drawTransactor()
	who, timeoutMs := w.drawProducer(t), w.drawTimeout()
	if w.OneIn(5) {
		timeoutMs = scenario.Pick(w, 0, -1, w.timeoutMax()+1)
	}
	for range w.Between(1, 2) {
		w.initProducer(t, who, timeoutMs)
		w.complete(t)
	}
}

// addSome adds or verifies drawn partitions, at times with a wrong one among them.
func (w *world) addSome() {
	t := w.drawTransactor()
	var places []place
	for _, p := range scenario.Some(w, w.partitions) {
		places = append(places, p.place)
	}
	if w.OneIn(4) {
		places = append(places, scenario.Pick(w, place{"left", 2}, place{"left", -1}, place{"nowhere", 0}, place{offsetsTopic, 0}))
	}
	w.addPartitions(t, w.drawProducer(t), !w.OneIn(3), scenario.Shuffled(w, places)...)
}

// writeCarelessly writes without adding partitions first. Some batches are repeated, out of order, or outside of the transaction.
func (w *world) writeCarelessly() {
	t := w.drawTransactor()
	who := w.drawProducer(t)
	var writes []write
	for _, p := range w.drawNeighbours() {
		writes = append(writes, scenario.Pick(w, w.drawBatch, w.drawBatch, w.drawOddBatch)(p, who, !w.OneIn(8)))
	}
	w.produce(t, scenario.Pick(w, w.drawOldVersion(), w.drawNewVersion()), writes...)
}

// endTwice repeats an EndTxn whose answer was lost, at times at another coordinator, or with the other outcome.
func (w *world) endTwice() {
	t := w.drawTransactor()
	e := w.drawEnd(w.holder(t))
	w.endTransaction(t, e)
	w.complete(t)
	if w.OneIn(4) {
		w.shake(t.home())
	}
	e.commits = e.commits != w.OneIn(3)
	w.endTransaction(t, e)
	w.complete(t)
}

// endAndGoOn has a producer of the newer protocol write as soon as EndTxn is answered. Its batch must wait for the markers.
func (w *world) endAndGoOn() {
	t, p := w.drawTransactor(), scenario.Pick(w, w.partitions...)
	w.writeWithin(t, p)
	w.endTransaction(t, end{t.current, w.OneIn(2), endBumpsSince})
	w.produce(t, w.drawNewVersion(), w.drawBatch(p, t.current, true))
}

// haunt has the latest zombie send a drawn request, at times just after it was replaced.
func (w *world) haunt() {
	t, p := w.drawTransactor(), scenario.Pick(w, w.partitions...)
	if w.holder(t); len(t.former) == 0 || w.OneIn(2) {
		w.replaceProducer(t)
	}
	zombie := t.former[len(t.former)-1]
	for _, do := range scenario.Some(w, []func(){
		func() { w.initProducer(t, zombie, w.drawTimeout()) },
		func() { w.addPartitions(t, zombie, true, p.place) },
		func() {
			w.produce(t, scenario.Pick(w, w.drawOldVersion(), w.drawNewVersion()), w.drawBatch(p, zombie, true))
		},
		func() { w.endTransaction(t, w.drawEnd(zombie)) },
	}) {
		do()
	}
}

// loseTopic deletes a topic that is in a transaction, and at times makes a smaller one of that name. The transaction must end all the same.
func (w *world) loseTopic() {
	t, name := w.drawTransactor(), fmt.Sprint(scenario.Pick(w, "early", "short"), w.Now())
	w.MakeTopic(name, 2)
	w.addPartitions(t, w.holder(t), true, place{name, 1})
	w.DeleteTopic(name)
	if w.OneIn(2) {
		w.MakeTopic(name, 1)
	}
	w.finish(t)
}

// askWrongly sends requests that must change nothing.
func (w *world) askWrongly() {
	t, p := w.drawTransactor(), scenario.Pick(w, w.partitions...)
	who := w.holder(t)
	stranger := identity{who.id + 1<<20, who.epoch}
	w.initProducer(t, stranger, w.drawTimeout())
	w.addPartitions(t, stranger, true, p.place)
	w.endTransaction(t, w.drawEnd(stranger))

	w.Step("%s sends requests that are wrong", t.name)
	refused := func(broker int32, request protocol.Message, code protocol.Error) {
		w.Expect(scenario.Ask[protocol.Message](w.To(broker), request, scenario.Latest), code)
	}
	home, ahead := w.leader(t.home()), identity{who.id, who.epoch + 1} // as after a loss of the coordinator's records
	refused(home, initRequest(t, ahead, w.drawTimeout()), protocol.ErrProducerFenced)
	refused(home, w.drawEnd(ahead).request(t), protocol.ErrProducerFenced)
	refused(home, initRequest(&transactor{}, nobody, w.drawTimeout()), protocol.ErrInvalidRequest)
	refused(home, &protocol.ListTransactionsRequest{TransactionalIdPattern: protocol.String("(")}, protocol.ErrInvalidRegularExpression)
	refused(w.leader(p.place), w.produceRequest(nil, w.drawBatch(p, who, true)), protocol.ErrTransactionalIdAuthorizationFailed)
	if other := scenario.Pick(w, w.Brokers()...); other != home {
		refused(other, initRequest(t, nobody, w.drawTimeout()), protocol.ErrNotCoordinator)
		refused(other, w.drawEnd(who).request(t), protocol.ErrNotCoordinator)
	}
}
