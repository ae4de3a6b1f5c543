package queues

// The scenarios here are walks that differ in their settings, and in the steps that they add.

import (
	"time"

	"barnabas/sim/scenario"
)

// plain has few tries and short locks, which change while members have records.
func plain(r *scenario.Run) {
	w := newWalk(r, scenario.Pick(r, []int{1}, []int{1}, []int{2}, []int{2, 1})...)
	for _, g := range w.groups {
		g.setLock(r, drawSpan(r, 1000, 2500))
		g.setTries(r, r.Between(2, 7))
	}
	if r.OneIn(2) {
		w.kinds = append(w.kinds, release, release, release, release, release, renew)
	}
	w.play(r.Between(80, 140), step{3, w.wait}, step{1, w.changeSetting})
}

func (w *walk) changeSetting() {
	switch g := scenario.Pick(w, w.groups...); w.Below(3) {
	case 0:
		g.setLock(w.Run, drawSpan(w.Run, 1000, 2500))
	case 1:
		g.setTries(w.Run, w.Between(2, int(g.triesMax)))
		w.losesTrack(w.queues)
	case 2:
		g.renews = !g.renews
		g.set(w.Run, "share.renew.acknowledge.enable", map[bool]string{false: "false"}[g.renews])
	}
}

// limits has more records than a group may work on, and offsets that nobody may get.
func limits(r *scenario.Run) {
	w := newWalk(r, scenario.Pick(r, 1, 1, 2))
	w.batchMost = scenario.Pick(r, 4, 60, 60)
	for _, g := range w.groups {
		g.setLock(r, drawSpan(r, 2000, 4000))
		g.setLocks(r, r.Between(100, 110))
		if g.readsCommitted = !r.OneIn(3); g.readsCommitted {
			g.set(r, "share.isolation.level", "read_committed")
		}
	}
	w.play(r.Between(60, 100), step{1, w.wait}, step{2, w.deleteRecords}, step{6, w.transact})
}

func (w *walk) transact() {
	if p := scenario.Pick(w, w.partitions...); p.stableEnd() < p.end() && !w.OneIn(3) {
		p.decide(w.Run, w.OneIn(2))
	} else {
		p.writeUndecided(w.Run, w.Between(1, 4))
	}
}

// deleteRecords moves the start of a log, mostly to where a group is working.
func (w *walk) deleteRecords() {
	w.settle()
	q := scenario.Pick(w, w.queues...)
	at := q.start + int64(w.Below(3))
	if open := q.open(); len(open) > 0 && q.standing == placed {
		at = open[w.Below(min(len(open), 12))]
	}
	q.deleteBefore(w.Run, min(at, q.stableEnd()))
	w.losesTrack(w.queues)
}

func withRetries(d *scenario.Draws) scenario.Setup {
	s := cluster(d).With("num.partitions", scenario.Pick(d, "1", "2"))
	if !d.OneIn(3) {
		retry := time.Duration(d.Between(300, 500)) * time.Millisecond
		s = s.With("share.retry.backoff.ms", millis(retry), "share.retry.backoff.max.ms", millis(retry*scenario.Pick[time.Duration](d, 0, 3, 3, 9)))
	}
	return s.With(letterSetting, letterPrefix)
}

// retries has members fail often. At the end the dead letters are compared with the model.
func retries(r *scenario.Run) {
	w := newWalk(r, r.Between(1, 3))
	w.batchMost, w.kinds = 4, []int8{release, release, release, release, release, reject, accept, gap}
	for _, g := range w.groups {
		g.setLock(r, drawSpan(r, 1000, 2000))
		g.setTries(r, r.Between(2, 5))
	}
	w.play(r.Between(80, 130), step{6, w.wait}, step{r.Below(2), w.deleteRecords})
	for _, q := range w.queues {
		if !w.isLost {
			scenario.Same(r, "the dead letters of "+q.String(), readLetters(r, q), sortedLetters(q.letters))
		}
	}
}
