package queues

// A walk has sessions read queues at random. Its model knows the logs, the queues, and which partitions each session wants.
//
// A client knows only within a window when a lock ends. So the walk sends nothing near such a window. If a slow answer reaches into one all the
// same, the model can't say what is right, and the walk ends there.

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/task"
	"barnabas/sim/scenario"
)

type walk struct {
	*scenario.Run
	groups     []*group
	partitions []*partition
	queues     []*queue
	sessions   []*session
	kinds      []int8 // of acknowledgements, as often as they are drawn
	batchMost  int    // records of one batch
	shakes     int    // that are left
	isLost     bool   // an answer was too slow for the model
}

const (
	margin = 120 * time.Millisecond // is more than most answers take
	slack  = 5 * time.Millisecond   // is how late a timer may be
)

// newWalk draws one or two groups, and topics of so many partitions.
func newWalk(r *scenario.Run, partitions ...int) *walk {
	w := &walk{Run: r, batchMost: 6, shakes: 2, kinds: []int8{accept, accept, release, release, reject, renew, gap}}
	for _, name := range []string{"work:ers", "work"}[:scenario.Pick(r, 1, 1, 2)] {
		w.groups = append(w.groups, newGroup(r, name))
	}
	for i, count := range partitions {
		w.add(makeTopic(r, "jobs"+strconv.Itoa(i), count)...)
	}
	return w
}

// newGroup returns a group that has the settings of the brokers.
func newGroup(r *scenario.Run, name string) *group {
	return &group{
		name: name, lock: 30 * time.Second, triesMax: 5, locksMax: 2000, renews: true, reset: "latest",
		retry: durationOf(r, "share.retry.backoff.ms"), retryMax: durationOf(r, "share.retry.backoff.max.ms"), copies: r.Setting(letterSetting) != "",
	}
}

func (g *group) set(r *scenario.Run, setting, value string) {
	r.Step("group %s gets %s=%s", g.name, setting, value)
	r.Set(scenario.GroupSettings, g.name, setting, value)
}

func (g *group) setLock(r *scenario.Run, lock time.Duration) {
	g.lock = lock
	g.set(r, "share.record.lock.duration.ms", millis(lock))
}

func (g *group) setTries(r *scenario.Run, most int) {
	g.triesMax = int16(most)
	g.set(r, "share.delivery.count.limit", strconv.Itoa(most))
}

func (g *group) setLocks(r *scenario.Run, most int) {
	g.locksMax = most
	g.set(r, "share.partition.max.record.locks", strconv.Itoa(most))
}

// add has the model know of new partitions.
func (w *walk) add(partitions ...*partition) {
	w.partitions = append(w.partitions, partitions...)
	for _, p := range partitions {
		for _, g := range w.groups {
			w.queues = append(w.queues, &queue{partition: p, group: g})
		}
	}
}

func (w *walk) queuesOf(g *group) []*queue {
	return slices.DeleteFunc(slices.Clone(w.queues), func(q *queue) bool { return q.group != g })
}

// play has all groups begin, takes so many steps, and has the groups finish all records.
func (w *walk) play(count int, more ...step) {
	for _, g := range w.groups {
		w.join(g, w.topics())
	}
	for _, q := range w.queues {
		w.place(q)
	}
	steps := append(more, step{6, w.write}, step{12, w.take}, step{9, w.answer}, step{1, w.endSession}, step{1, w.misuseSession},
		step{2, func() { w.compare(scenario.Pick(w, w.queues...)) }}, step{2, w.disturb})
	for range count {
		if w.keepClear(); !w.isLost {
			drawStep(w.Run, steps)()
		}
	}
	for _, q := range w.queues {
		w.finish(q)
	}
}

// keepClear lets time pass until no lock or wait is about to end, and has the model end those that are over.
func (w *walk) keepClear() {
	for {
		for _, q := range w.queues {
			q.expire(w.Now().Add(-slack))
		}
		next := nextDue(w.queues)
		if next.from > w.Now().Add(margin) {
			return
		}
		w.Sleep(next.to.Sub(w.Now()) + 2*slack)
	}
}

// losesTrack says whether a lock or a wait of these queues may have ended since keepClear. That ends the walk.
func (w *walk) losesTrack(queues []*queue) bool {
	if !w.isLost && nextDue(queues).from <= w.Now() {
		w.Step("the model has lost track of a lock or a wait")
		w.isLost = true
	}
	return w.isLost
}

// wait lets time pass: a little, or until shortly before the next lock or wait ends, or until just after that.
func (w *walk) wait() {
	span := drawSpan(w.Run, 50, 600)
	if next := nextDue(w.queues); next.from != task.Never && !w.OneIn(3) {
		span = next.from.Sub(w.Now()) - scenario.Pick(w, 0, margin+slack)
	}
	w.Step("%v pass", span)
	w.Sleep(max(span, 0))
}

func (w *walk) write() {
	scenario.Pick(w, w.partitions...).write(w.Run, w.Between(1, w.batchMost), scenario.Pick(w, 0, 2*time.Hour, 4*time.Hour))
}

// finish has one member accept all that is left of a queue. Then the group must stand at the end of the log.
func (w *walk) finish(q *queue) {
	if w.place(q); w.isLost || q.standing != placed {
		return
	}
	q.decide(w.Run, w.OneIn(2))
	w.closeReaders(q)
	s := w.open(q.group, "last", q.leader(w.Run), []*queue{q})
	for w.keepClear(); len(q.open()) > 0 && !w.isLost; w.keepClear() {
		a := acks{queue: q}
		for _, offset := range q.held(s) {
			w.addAck(&a, offset, accept)
		}
		if len(a.batches) > 0 {
			w.fetch(s, fetching{acks: []acks{a}, most: recordsMost})
		} else if len(q.free()) > 0 {
			w.fetch(s, fetching{most: recordsMost})
		} else {
			w.wait()
		}
	}
	q.begin(q.end())
	w.Within(scenario.Patience/2, func() string {
		if w.isLost {
			return ""
		}
		w.fetch(s, fetching{most: recordsMost})
		return w.unlikeStored(q)
	})
}
