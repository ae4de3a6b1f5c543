package transactions

// This file has what producers do in several scenarios.

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// pause is long enough for a broker to append a batch.
const pause = 20 * time.Millisecond

// newProducers asks one broker for so many producer ids at once.
func (w *world) newProducers(count int) (all []identity) {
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
		answer := scenario.Answer[*protocol.InitProducerIdResponse](s)
		if answer.ErrorCode == protocol.ErrCoordinatorLoadInProgress {
			answer = scenario.AskAgain[*protocol.InitProducerIdResponse](w.Any, request, scenario.Latest, protocol.ErrCoordinatorLoadInProgress)
		}
		w.Expect(answer)
		all = append(all, w.fresh(identity{answer.ProducerId, answer.ProducerEpoch}))
	}
	conns[1].Close()
	return all
}

// makeTransactors makes models of so many transactional ids. In half of the plays the first ones have nearly used up their epochs.
func (w *world) makeTransactors(count int) {
	for _, name := range scenario.Shuffled(w, []string{"pay", "pay-1", "pay-2", "repay", "ship"})[:count] {
		w.transactors = append(w.transactors, newTransactor(name))
	}
	w.Coordinator(scenario.OfTransaction, w.transactors[0].name)
	w.Calm()
	if w.OneIn(2) {
		return
	}
	for i, who := range w.newProducers(w.Between(1, count)) {
		w.age(w.transactors[i], identity{who.id, epochLast - int16(w.Below(3))})
	}
	w.Restart(w.Brokers()...)
	w.checkTransactors()
}

// age writes the record of a transactional id into the coordinator's log, as a repair tool does. It counts when the log is read again.
func (w *world) age(t *transactor, who identity) {
	w.Step("%s belongs to %+v", t.name, who)
	t.replace(who, nobody)
	t.state, t.timeoutMs = empty, w.timeoutMax()
	key := kmsg.TxnMetadataKey{TransactionalID: t.name}
	value := kmsg.TxnMetadataValue{ProducerID: who.id, ProducerEpoch: who.epoch, TimeoutMillis: t.timeoutMs, LastUpdateTimestamp: w.Wall(), StartTimestamp: -1}
	b := scenario.Batch{Records: []scenario.Record{{Time: w.Wall(), Key: key.AppendTo(nil), Value: value.AppendTo(nil)}}}
	tool := w.Connect(w.leader(t.home()), scenario.Who{ClientID: "__admin_client"})
	w.Expect(scenario.Ask[*protocol.ProduceResponse](tool, w.ProduceRequest(stateTopic, t.home().index, b.Bytes()), scenario.Latest))
}

// drawTimeout draws a timeout that no walk reaches, up to the greatest that is allowed.
func (w *world) drawTimeout() int32 { return w.timeoutMax() - int32(w.Below(3)) }

// holder returns the producer that has a transactional id. If none has it, one takes it.
func (w *world) holder(t *transactor) identity {
	if !t.isHeld {
		w.initProducer(t, nobody, w.drawTimeout())
	}
	return t.current
}

// drawProducer draws the producer that has a transactional id, or at times a zombie. Recent zombies are likelier.
func (w *world) drawProducer(t *transactor) identity {
	if len(t.former) > 0 && w.OneIn(5) {
		return t.former[max(0, len(t.former)-scenario.Pick(w, 1, 1, 2, 3))]
	}
	return w.holder(t)
}

func (w *world) drawTransactor() *transactor { return scenario.Pick(w, w.transactors...) }

// drawNeighbours draws partitions that have one leader.
func (w *world) drawNeighbours() []*partition {
	some := scenario.Some(w, w.partitions)
	leader := w.leader(some[0].place)
	return slices.DeleteFunc(some, func(p *partition) bool { return w.leader(p.place) != leader })
}

// writeWithin writes to partitions that have one leader, as a client of either protocol does.
func (w *world) writeWithin(t *transactor, partitions ...*partition) {
	who, version := w.holder(t), w.drawNewVersion()
	var writes []write
	var places []place
	for _, p := range partitions {
		writes, places = append(writes, w.drawBatch(p, who, true)), append(places, p.place)
	}
	if w.OneIn(2) {
		version = w.drawOldVersion()
		w.addPartitions(t, who, true, places...)
	}
	for _, one := range writes {
		if _, may := one.to.overtakes(one.batch); may || version >= produceAddsSince && one.to.writers[who.id] == nil {
			one.batch.Producer.Sequence = 0
		}
	}
	w.produce(t, version, writes...)
}

// finish has a drawn producer end the transaction, and waits until that is complete.
func (w *world) finish(t *transactor) {
	w.endTransaction(t, w.drawEnd(w.drawProducer(t)))
	w.complete(t)
}

// replaceProducer starts a new producer with a transactional id. If a transaction is open, that is only aborted.
func (w *world) replaceProducer(t *transactor) {
	w.initProducer(t, nobody, w.drawTimeout())
	w.complete(t)
}
