package queues

import (
	"slices"

	"barnabas/core"
	"barnabas/sim/scenario"
)

// leaderTerm is one leader epoch in one process. Locks do not outlive it.
type leaderTerm struct {
	epoch   int32
	process *core.Broker
}

func (w *harness) leaderTermOf(q *sharePartition) leaderTerm {
	p := w.Partition(q.topic, q.index)
	return leaderTerm{p.LeaderEpoch, w.Process(p.Leader)}
}

// injectFault changes a partition's leader, or disrupts its leader or one of its coordinators.
func (w *harness) injectFault() {
	q, changesLeader := scenario.Pick(w, w.sharePartitions...), len(w.Brokers()) > 1 && !w.OneIn(3)
	if !changesLeader && w.restartsLeft == 0 {
		return
	}
	for _, q := range w.sharePartitions {
		if q.producer != nil {
			w.AwaitMarkersRecorded(q.partition.String())
		}
	}
	w.releaseFinalDeliveries()
	if w.awaitAllPersisted(); w.isAmbiguous {
		return
	}
	var before []leaderTerm
	for _, q := range w.sharePartitions {
		before = append(before, w.leaderTermOf(q))
	}
	if changesLeader {
		w.Step("change the leader of %v", q.partition)
		w.ElectLeader(q.topic, q.index, scenario.Pick(w, w.Partition(q.topic, q.index).ISR...))
	} else {
		w.disruptBroker(scenario.Pick(w, q.leader(w.Run), w.Coordinator(scenario.ShareCoordinator, stateKey(q.group.name, q.partition)),
			w.Coordinator(scenario.GroupCoordinator, q.group.name)))
	}
	for i, q := range w.sharePartitions {
		if w.leaderTermOf(q) != before[i] {
			w.dropLocks(q)
		}
	}
}

// releaseFinalDeliveries releases the records that would be dead-lettered if their locks expired,
// because a fault during the copy could duplicate them.
func (w *harness) releaseFinalDeliveries() {
	for _, q := range w.sharePartitions {
		for offset := range int64(len(q.records)) {
			w.avoidDeadlines()
			if r := q.at(offset); q.group.hasDeadLetterTopic && r.holder != nil && r.deliveryCount >= q.group.deliveryLimit && !w.isAmbiguous {
				w.acknowledge(r.holder, []partitionAcks{acksOf(q, offset, offset, release)}, false)
			}
		}
	}
}

// disruptBroker disrupts a broker, and ends the sessions that lose their connections.
func (w *harness) disruptBroker(id int32) {
	w.restartsLeft--
	var before []*core.Broker
	for _, s := range w.sessions {
		before = append(before, w.Process(s.conn.Broker))
	}
	w.Step("disrupt broker %d", id)
	w.DiscardState(id)
	for i, s := range slices.Clone(w.sessions) {
		if s.conn.Broker == id || w.Process(s.conn.Broker) != before[i] {
			w.sessions = slices.DeleteFunc(w.sessions, func(other *session) bool { return other == s })
		}
	}
}

// dropLocks makes all acquired records available. A delivery counts only if the previous leader saw
// it end, which the share state shows.
func (w *harness) dropLocks(q *sharePartition) {
	state := readPersisted(w.Run, q)
	for offset := range int64(len(q.records)) {
		r := q.at(offset)
		if r.holder == nil {
			continue
		}
		if persisted := state.at(offset); persisted.deliveryCount == r.deliveryCount || persisted.isDone && r.deliveryCount >= q.group.deliveryLimit {
			*r = persisted
		} else {
			*r = recordState{deliveryCount: r.deliveryCount - 1}
		}
	}
	q.relaxBackoffs(w.Now())
}
