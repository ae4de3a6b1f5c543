package queues

// The scenarios in this file are random walks that differ in their configs and extra actions.

import (
	"time"

	"barnabas/sim/scenario"
)

// basicDelivery uses low delivery limits and short locks, which change while members hold records.
func basicDelivery(r *scenario.Run) {
	w := newHarness(r, scenario.Pick(r, []int{1}, []int{1}, []int{2}, []int{2, 1})...)
	for _, g := range w.groups {
		g.setLockDuration(r, randomDuration(r, 1000, 2500))
		g.setDeliveryLimit(r, r.Between(2, 7))
	}
	if r.OneIn(2) {
		w.ackTypes = append(w.ackTypes, release, release, release, release, release, renew)
	}
	w.randomWalk(r.Between(80, 140), action{3, w.wait}, action{1, w.changeConfig})
}

func (w *harness) changeConfig() {
	switch g := scenario.Pick(w, w.groups...); w.Below(3) {
	case 0:
		g.setLockDuration(w.Run, randomDuration(w.Run, 1000, 2500))
	case 1:
		g.setDeliveryLimit(w.Run, w.Between(2, int(g.deliveryLimit)))
		w.checkAmbiguous(w.sharePartitions)
	case 2:
		g.renewEnabled = !g.renewEnabled
		g.setConfig(w.Run, "share.renew.acknowledge.enable", map[bool]string{false: "false"}[g.renewEnabled])
	}
}

// limits exceeds the record lock limit, and includes offsets that must not be delivered.
func limits(r *scenario.Run) {
	w := newHarness(r, scenario.Pick(r, 1, 1, 2))
	w.maxBatchRecords = scenario.Pick(r, 4, 60, 60)
	for _, g := range w.groups {
		g.setLockDuration(r, randomDuration(r, 2000, 4000))
		g.setMaxRecordLocks(r, r.Between(100, 110))
		if g.readsCommitted = !r.OneIn(3); g.readsCommitted {
			g.setConfig(r, "share.isolation.level", "read_committed")
		}
	}
	w.randomWalk(r.Between(60, 100), action{1, w.wait}, action{2, w.deleteRecords}, action{6, w.transact})
}

func (w *harness) transact() {
	if p := scenario.Pick(w, w.partitions...); p.lastStableOffset() < p.end() && !w.OneIn(3) {
		p.endTransaction(w.Run, w.OneIn(2))
	} else {
		p.writeTransactional(w.Run, w.Between(1, 4))
	}
}

// deleteRecords advances the log start offset, usually into a group's in-flight records.
func (w *harness) deleteRecords() {
	w.awaitAllPersisted()
	q := scenario.Pick(w, w.sharePartitions...)
	at := q.start + int64(w.Below(3))
	if open := q.unfinished(); len(open) > 0 && q.startState == startResolved {
		at = open[w.Below(min(len(open), 12))]
	}
	q.deleteBefore(w.Run, min(at, q.lastStableOffset()))
	w.checkAmbiguous(w.sharePartitions)
}

func retriesSetup(d *scenario.Draws) scenario.Setup {
	s := baseSetup(d).With("num.partitions", scenario.Pick(d, "1", "2"))
	if !d.OneIn(3) {
		retry := time.Duration(d.Between(300, 500)) * time.Millisecond
		s = s.With("share.retry.backoff.ms", millis(retry), "share.retry.backoff.max.ms", millis(retry*scenario.Pick[time.Duration](d, 0, 3, 3, 9)))
	}
	return s.With(deadLetterConfig, deadLetterPrefix)
}

// retries makes members fail often, and finally compares the dead letters with the model.
func retries(r *scenario.Run) {
	w := newHarness(r, r.Between(1, 3))
	w.maxBatchRecords, w.ackTypes = 4, []int8{release, release, release, release, release, reject, accept, gap}
	for _, g := range w.groups {
		g.setLockDuration(r, randomDuration(r, 1000, 2000))
		g.setDeliveryLimit(r, r.Between(2, 5))
	}
	w.randomWalk(r.Between(80, 130), action{6, w.wait}, action{r.Below(2), w.deleteRecords})
	for _, q := range w.sharePartitions {
		if !w.isAmbiguous {
			scenario.Same(r, "dead letters of "+q.String(), readDeadLetters(r, q), sortedDeadLetters(q.deadLetters))
		}
	}
}
