package transactions

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func compacting(d *scenario.Draws) scenario.Setup {
	return withoutVerification(scenario.Setup{Brokers: scenario.Pick(d, 1, 2), Voters: 1}).With("log.cleaner.backoff.ms", "100")
}

// compaction is a walk through overlapping transactions in a compacted partition. The model keeps all records, and knows which may be gone.
func compaction(r *scenario.Run) {
	w := newWorld(r)
	w.MakeTopicOn("keys", [][]int32{{1}}, "cleanup.policy", "compact", "segment.ms", drawNumber(w, 10, 100), "min.cleanable.dirty.ratio", "0",
		"delete.retention.ms", drawNumber(w, 0, 200, 1_000_000))
	w.follow("keys")
	p, producers := w.partitions[0], w.newProducers(w.Between(2, 3))
	p.compacted = true
	for range 3 {
		w.walk(w.Between(10, 20),
			move{10, func() { w.writeLoosely(p, scenario.Pick(w, producers...)) }},
			move{2, func() { w.produce(nil, w.drawNewVersion(), w.drawBatch(p, nobody, false)) }},
			move{9, func() { w.endLoosely(p, scenario.Pick(w, producers...)) }},
			move{4, func() { w.Sleep(150 * time.Millisecond); w.checkCompacted(p) }},
			move{1, func() { w.shake(p.place); w.checkCompacted(p) }},
		)
		for _, who := range producers {
			if p.isWithin(p.latest(who)) && !w.OneIn(6) {
				w.endLoosely(p, who)
			}
		}
		w.awaitCompaction(p)
	}
	if len(w.Nodes()) > 1 {
		w.copyCompacted(p)
	}
}

// checkCompacted reads the committed records from a drawn offset. Each was committed, and the newest of each key is among them.
func (w *world) checkCompacted(p *partition) {
	from := scenario.Pick(w, 0, int64(w.Below(int(p.stable())+1)))
	read, all := w.Read(p.topic, p.index, from, true), p.committed()
	for i, one := range all {
		isRead := len(read) > 0 && read[0].Offset == one.Offset
		isReplaced := slices.ContainsFunc(all[i+1:], func(later scenario.Record) bool { return string(later.Key) == string(one.Key) })
		if isRead {
			scenario.Same(w.Run, fmt.Sprintf("the value at %d", one.Offset), string(read[0].Value), string(one.Value))
			read = read[1:]
		} else if !isReplaced && one.Offset >= from {
			w.Wrong("a consumer from %d does not get offset %d, which is the newest committed record of %s", from, one.Offset, one.Key)
		}
	}
	if len(read) > 0 {
		w.Wrong("a consumer from %d gets offset %d, which is no committed record", from, read[0].Offset)
	}
}

// awaitCompaction closes the last segment. If no transaction is open, all aborted records must go then.
func (w *world) awaitCompaction(p *partition) {
	w.Sleep(250 * time.Millisecond)
	w.produce(nil, w.drawNewVersion(), w.drawBatch(p, nobody, false))
	w.Step("%v is compacted", p)
	w.Sleep(250 * time.Millisecond)
	w.Within(scenario.Patience, func() string {
		if p.stable() < p.end {
			return ""
		}
		committed := p.committed()
		for _, one := range w.Read(p.topic, p.index, 0, false) {
			if !slices.ContainsFunc(committed, func(c scenario.Record) bool { return c.Offset == one.Offset }) {
				return fmt.Sprintf("the aborted record at %d is still there", one.Offset)
			}
		}
		return ""
	})
	w.checkCompacted(p)
}

// copyCompacted moves the partition to a broker that learns all from what compaction has left. That must still tell how each producer goes on.
func (w *world) copyCompacted(p *partition) {
	for _, id := range slices.Sorted(maps.Keys(p.writers)) {
		if w.OneIn(2) {
			w.endLoosely(p, identity{id: id})
		}
	}
	for range 4 { // a marker goes two passes after the batches of its transaction
		w.awaitCompaction(p)
	}
	w.Step("%v moves to broker 2", p)
	w.BeginMove(p.topic, p.index, []int32{2})
	w.Calm()
	w.checkCompacted(p)
	w.checkFetch(p)
	needed := func(all []protocol.ProducerState) []protocol.ProducerState {
		for i := range all {
			all[i].LastTimestamp, all[i].CoordinatorEpoch = 0, 0 // a marker that has them may be gone
		}
		return all
	}
	scenario.Same(w.Run, "the producers of the copy", needed(w.describeProducers(p)), needed(p.producers()))
}
