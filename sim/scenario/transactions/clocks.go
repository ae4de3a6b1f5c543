package transactions

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// forgetful is a single broker that forgets unused transactional ids and offsets within the hours of a play.
func forgetful(d *scenario.Draws) scenario.Setup {
	const minute = 60_000
	return scenario.Setup{Brokers: 1}.With("transaction.max.timeout.ms", drawNumber(d, 300*minute, 400*minute), "offsets.retention.minutes", "20",
		"transactional.id.expiration.ms", drawNumber(d, 10*minute, 40*minute, 70*minute), "log.cleaner.enable", "false")
}

func clocks(r *scenario.Run) {
	w := newWorld(r)
	w.makeTopic("values", 2)
	w.makeTransactors(4)
	g := w.makeGroup(memberless)
	for range 3 {
		w.timeOut(w.drawTransactor(), g)
	}
	switch {
	case w.OneIn(2): // an hour takes as long to simulate as several other plays
	case w.expiration() > idInterval.Milliseconds() && w.OneIn(2):
		w.setClock()
	default:
		w.expireIDs(g)
	}
}

func (w *world) expiration() int64 { return int64(w.setting("transactional.id.expiration.ms", 0)) }

// setClock sets the broker's clock ahead by more than transactional ids are kept. That must not make them expire.
func (w *world) setClock() {
	w.shake(w.drawTransactor().home())
	w.Step("the clock is set ahead")
	w.SetClocksAhead(3 * time.Hour)
	w.Sleep(idInterval + time.Minute)
	w.checkTransactors()
}

// timeOut lets a transaction time out. Its timeout runs from its first partition on, also across a
// restart of the coordinator. Afterwards its producer cannot commit, but can abort or get a new epoch.
func (w *world) timeOut(t *transactor, g *group) {
	timeout, p := time.Duration(w.Between(20_000, 40_000))*time.Millisecond, scenario.Pick(w, w.partitions...)
	w.initProducer(t, nobody, int32(timeout.Milliseconds()))
	if w.OneIn(4) {
		w.shake(t.home())
	}
	if w.OneIn(2) {
		w.writeWithin(t, p)
		w.Sleep(timeout / 2)
		w.endTransaction(t, w.drawEnd(t.current))
		w.complete(t)
	}
	w.Sleep(time.Duration(w.Below(3)) * timeout / 4)
	earliest := w.Now().Add(timeout)
	w.writeWithin(t, p)
	latest := w.Now().Add(timeout)
	w.checkTransactor(t)
	w.Sleep(timeout / 4)
	w.writeWithin(t, w.drawNeighbours()...)
	w.stageOne(t, g, p.place)
	if w.OneIn(3) {
		w.shake(t.home())
	}
	w.Step("the transaction of %s runs out of its %v", t.name, timeout)
	w.Task().Sleep(earliest.Add(-moment))
	w.checkTransactor(t)
	w.Task().Sleep(latest.Add(moment))
	zombie := t.current
	t.fence(w.coordinatorEpoch(t))
	w.complete(t)
	w.produce(t, w.drawNewVersion(), w.drawBatch(p, zombie, true))
	w.endTransaction(t, w.drawEnd(zombie))
	if w.OneIn(2) {
		w.initProducer(t, zombie, w.drawTimeout())
	}
	w.checkAll()
}

// idInterval is how often a coordinator looks for transactional ids that have expired.
const idInterval = time.Hour

// expireIDs leaves transactional ids unused. One has a transaction open all the time, which keeps the id and the group's offset from expiring.
func (w *world) expireIDs(g *group) {
	open, idle, used := w.transactors[0], w.transactors[1:], make(map[*transactor]int64)
	w.replaceProducer(open)
	w.commitOffset(g)
	for _, p := range w.partitions {
		w.stageOne(open, g, p.place)
	}
	use := func(t *transactor) {
		used[t] = w.Wall()
		if t.isHeld && w.OneIn(2) {
			w.writeWithin(t, w.partitions[0])
			w.endTransaction(t, w.drawEnd(t.current))
			w.complete(t)
		} else {
			w.replaceProducer(t)
		}
	}
	for _, t := range idle {
		w.replaceProducer(t)
		use(t)
	}
	w.shake(open.home())
	for range scenario.Pick(w, 4, 4, 4, 4, 8) {
		w.Sleep(idInterval/4 + time.Minute)
		for _, t := range idle {
			w.checkUnused(t, used[t])
		}
		if t := scenario.Pick(w, idle[1:]...); !w.OneIn(3) {
			use(t)
		}
	}
	w.shake(open.home())
	w.endTransaction(open, w.drawEnd(open.current))
	w.complete(open)
	w.checkAll()
}

// checkUnused checks that a transactional id is forgotten neither early nor late. The coordinator checks at each full hour.
func (w *world) checkUnused(t *transactor, used int64) {
	due, lastLook := used+w.expiration(), w.Wall()-w.Wall()%idInterval.Milliseconds()
	switch isGone := w.describe(t).ErrorCode == protocol.ErrTransactionalIdNotFound; {
	case t.current == nobody:
	case isGone && w.Wall() < due:
		w.Wrong("%s is forgotten %d ms after its last use", t.name, w.Wall()-used)
	case isGone:
		who := t.current
		*t = *newTransactor(t.name)
		w.addPartitions(t, who, true, w.partitions[0].place)
		w.endTransaction(t, w.drawEnd(who))
	case due+time.Minute.Milliseconds() < lastLook:
		w.Missing("%s is still known %d ms after its last use", t.name, w.Wall()-used)
	}
}
