package queues

import (
	"slices"

	"barnabas/core"
	"barnabas/sim/scenario"
)

// reign is one leader epoch in one process. Locks do not outlast it.
type reign struct {
	epoch   int32
	process *core.Broker
}

func (w *walk) reignOf(q *queue) reign {
	p := w.Partition(q.topic, q.index)
	return reign{p.LeaderEpoch, w.Process(p.Leader)}
}

// disturb gives a partition another leader, or shakes its leader or one of its coordinators.
func (w *walk) disturb() {
	q, moves := scenario.Pick(w, w.queues...), len(w.Brokers()) > 1 && !w.OneIn(3)
	if !moves && w.shakes == 0 {
		return
	}
	w.endLastTries()
	if w.settle(); w.isLost {
		return
	}
	var before []reign
	for _, q := range w.queues {
		before = append(before, w.reignOf(q))
	}
	if moves {
		w.Step("%v gets another leader", q.partition)
		w.Lead(q.topic, q.index, scenario.Pick(w, w.Partition(q.topic, q.index).ISR...))
	} else {
		w.shake(scenario.Pick(w, q.leader(w.Run), w.Coordinator(scenario.OfShare, stateKey(q.group.name, q.partition)),
			w.Coordinator(scenario.OfGroup, q.group.name)))
	}
	for i, q := range w.queues {
		if w.reignOf(q) != before[i] {
			w.loseLocks(q)
		}
	}
}

// endLastTries releases the records that would be copied if their locks ended. A fault in the middle of that may make a second copy.
func (w *walk) endLastTries() {
	for _, q := range w.queues {
		for offset := range int64(len(q.records)) {
			w.keepClear()
			if r := q.at(offset); q.group.copies && r.holder != nil && r.count >= q.group.triesMax && !w.isLost {
				w.acknowledge(r.holder, []acks{acksOf(q, offset, offset, release)}, false)
			}
		}
	}
}

// shake shakes a broker. The sessions end that lose their connections.
func (w *walk) shake(id int32) {
	w.shakes--
	var before []*core.Broker
	for _, s := range w.sessions {
		before = append(before, w.Process(s.conn.Broker))
	}
	w.Step("shake broker %d", id)
	w.Shake(id)
	for i, s := range slices.Clone(w.sessions) {
		if s.conn.Broker == id || w.Process(s.conn.Broker) != before[i] {
			w.sessions = slices.DeleteFunc(w.sessions, func(other *session) bool { return other == s })
		}
	}
}

// loseLocks makes all locked records available. A delivery counts only if the former leader saw it end, and the share state tells whether it did.
func (w *walk) loseLocks(q *queue) {
	state := readStored(w.Run, q)
	for offset := range int64(len(q.records)) {
		r := q.at(offset)
		if r.holder == nil {
			continue
		}
		if told := state.at(offset); told.count == r.count || told.isDone && r.count >= q.group.triesMax {
			*r = told
		} else {
			*r = record{count: r.count - 1}
		}
	}
	q.doubtWaits(w.Now())
}
