package transactions

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// clocksSetup is a single broker that expires unused transactional IDs and offsets within the hours
// of a run.
func clocksSetup(d *scenario.Draws) scenario.Setup {
	const minute = 60_000
	return scenario.Setup{Brokers: 1}.With("transaction.max.timeout.ms", randomNumber(d, 300*minute, 400*minute), "offsets.retention.minutes", "20",
		"transactional.id.expiration.ms", randomNumber(d, 10*minute, 40*minute, 70*minute), "log.cleaner.enable", "false")
}

func clocks(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("values", 2)
	w.createTxnIDs(4)
	g := w.createGroup(memberless)
	for range 3 {
		w.expireTransaction(w.randomTxnModel(), g)
	}
	switch {
	case w.OneIn(2): // an hour costs as much to simulate as several other runs
	case w.expiration() > idExpiryInterval.Milliseconds() && w.OneIn(2):
		w.jumpClockForward()
	default:
		w.expireIDs(g)
	}
}

func (w *harness) expiration() int64 { return int64(w.intConfig("transactional.id.expiration.ms", 0)) }

// jumpClockForward moves the broker's clock ahead by more than transactional.id.expiration.ms. That
// must not expire any ID.
func (w *harness) jumpClockForward() {
	w.disruptLeader(w.randomTxnModel().coordinatorPartition())
	w.Step("move the clock ahead")
	w.SetClocksAhead(3 * time.Hour)
	w.Sleep(idExpiryInterval + time.Minute)
	w.checkTxnIDs()
}

// expireTransaction lets a transaction time out. The timeout starts with its first partition, and
// continues across a coordinator restart. Afterwards its producer cannot commit, but can abort or
// get a new epoch.
func (w *harness) expireTransaction(t *txnModel, g *group) {
	timeout, p := time.Duration(w.Between(20_000, 40_000))*time.Millisecond, scenario.Pick(w, w.partitions...)
	w.initProducer(t, noProducer, int32(timeout.Milliseconds()))
	if w.OneIn(4) {
		w.disruptLeader(t.coordinatorPartition())
	}
	if w.OneIn(2) {
		w.writeTransactional(t, p)
		w.Sleep(timeout / 2)
		w.endTransaction(t, w.randomEnd(t.current))
		w.awaitComplete(t)
	}
	w.Sleep(time.Duration(w.Below(3)) * timeout / 4)
	earliest := w.Now().Add(timeout)
	w.writeTransactional(t, p)
	latest := w.Now().Add(timeout)
	w.checkTxnID(t)
	w.Sleep(timeout / 4)
	w.writeTransactional(t, w.randomColocatedPartitions()...)
	w.txnCommitOne(t, g, p.topicPartition)
	if w.OneIn(3) {
		w.disruptLeader(t.coordinatorPartition())
	}
	w.Step("the transaction of %s exceeds its timeout of %v", t.name, timeout)
	w.Task().Sleep(earliest.Add(-markerTime))
	w.checkTxnID(t)
	w.Task().Sleep(latest.Add(markerTime))
	zombie := t.current
	t.fence(w.coordinatorEpoch(t))
	w.awaitComplete(t)
	w.produce(t, w.randomNewProduceVersion(), w.randomBatch(p, zombie, true))
	w.endTransaction(t, w.randomEnd(zombie))
	if w.OneIn(2) {
		w.initProducer(t, zombie, w.randomTimeout())
	}
	w.checkAll()
}

// idExpiryInterval is how often a coordinator checks for expired transactional IDs.
const idExpiryInterval = time.Hour

// expireIDs leaves transactional IDs unused. One has an open transaction throughout, which keeps
// the ID and the group's offset from expiring.
func (w *harness) expireIDs(g *group) {
	open, idle, used := w.txnModels[0], w.txnModels[1:], make(map[*txnModel]int64)
	w.replaceProducer(open)
	w.commitOffset(g)
	for _, p := range w.partitions {
		w.txnCommitOne(open, g, p.topicPartition)
	}
	use := func(t *txnModel) {
		used[t] = w.Wall()
		if t.hasProducer && w.OneIn(2) {
			w.writeTransactional(t, w.partitions[0])
			w.endTransaction(t, w.randomEnd(t.current))
			w.awaitComplete(t)
		} else {
			w.replaceProducer(t)
		}
	}
	for _, t := range idle {
		w.replaceProducer(t)
		use(t)
	}
	w.disruptLeader(open.coordinatorPartition())
	for range scenario.Pick(w, 4, 4, 4, 4, 8) {
		w.Sleep(idExpiryInterval/4 + time.Minute)
		for _, t := range idle {
			w.checkIDExpiry(t, used[t])
		}
		if t := scenario.Pick(w, idle[1:]...); !w.OneIn(3) {
			use(t)
		}
	}
	w.disruptLeader(open.coordinatorPartition())
	w.endTransaction(open, w.randomEnd(open.current))
	w.awaitComplete(open)
	w.checkAll()
}

// checkIDExpiry checks that a transactional ID expires neither early nor late. The coordinator
// checks on every full hour.
func (w *harness) checkIDExpiry(t *txnModel, used int64) {
	due, lastCheck := used+w.expiration(), w.Wall()-w.Wall()%idExpiryInterval.Milliseconds()
	switch isGone := w.describe(t).ErrorCode == protocol.ErrTransactionalIdNotFound; {
	case t.current == noProducer:
	case isGone && w.Wall() < due:
		w.Wrong("%s expired early, %d ms after its last use", t.name, w.Wall()-used)
	case isGone:
		producer := t.current
		*t = *newTxnModel(t.name)
		w.addPartitions(t, producer, true, w.partitions[0].topicPartition)
		w.endTransaction(t, w.randomEnd(producer))
	case due+time.Minute.Milliseconds() < lastCheck:
		w.Missing("%s has not expired %d ms after its last use", t.name, w.Wall()-used)
	}
}
