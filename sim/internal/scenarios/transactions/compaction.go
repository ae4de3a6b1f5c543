package transactions

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func compactionSetup(d *scenario.Draws) scenario.Setup {
	return withoutVerification(scenario.Setup{Brokers: scenario.Pick(d, 1, 2), Voters: 1}).With("log.cleaner.backoff.ms", "100")
}

// compaction is a random walk over overlapping transactions in a compacted partition. The model
// keeps all records, and knows which may have been removed.
func compaction(r *scenario.Run) {
	w := newHarness(r)
	w.MakeTopicOn("keys", [][]int32{{1}}, "cleanup.policy", "compact", "segment.ms", randomNumber(w, 10, 100), "min.cleanable.dirty.ratio", "0",
		"delete.retention.ms", randomNumber(w, 0, 200, 1_000_000),
		"internal.segment.bytes", randomNumber(w, 200, 400, 1<<20)) // a pass merges segments up to this size
	w.trackTopic("keys")
	p, producers := w.partitions[0], w.newProducers(w.Between(2, 3))
	p.compacted = true
	for range 3 {
		w.randomWalk(w.Between(10, 20),
			action{10, func() { w.writeUncoordinated(p, scenario.Pick(w, producers...)) }},
			action{2, func() { w.produce(nil, w.randomNewProduceVersion(), w.randomBatch(p, noProducer, false)) }},
			action{9, func() { w.endUncoordinated(p, scenario.Pick(w, producers...)) }},
			action{4, func() { w.Sleep(150 * time.Millisecond); w.checkCompacted(p) }},
			action{1, func() { w.disruptLeader(p.topicPartition); w.checkCompacted(p) }},
		)
		for _, producer := range producers {
			if p.hasOpenTransaction(p.withCurrentEpoch(producer)) && !w.OneIn(6) {
				w.endUncoordinated(p, producer)
			}
		}
		w.awaitCompaction(p)
	}
	if len(w.Nodes()) > 1 {
		w.reassignCompacted(p)
	}
}

// checkCompacted reads with read_committed from a random offset. Every record must be committed,
// and the newest of each key must be present.
func (w *harness) checkCompacted(p *partition) {
	from := scenario.Pick(w, 0, int64(w.Below(int(p.lastStableOffset())+1)))
	read, all := w.Read(p.topic, p.index, from, true), p.committed()
	for i, one := range all {
		isRead := len(read) > 0 && read[0].Offset == one.Offset
		isReplaced := slices.ContainsFunc(all[i+1:], func(later scenario.Record) bool { return string(later.Key) == string(one.Key) })
		if isRead {
			scenario.Same(w.Run, fmt.Sprintf("value at %d", one.Offset), string(read[0].Value), string(one.Value))
			read = read[1:]
		} else if !isReplaced && one.Offset >= from {
			w.Wrong("a consumer starting at %d misses offset %d, the newest committed record of %s", from, one.Offset, one.Key)
		}
	}
	if len(read) > 0 {
		w.Wrong("a consumer starting at %d receives offset %d, which is not a committed record", from, read[0].Offset)
	}
}

// awaitCompaction rolls the active segment. If no transaction is open, compaction must then remove
// all aborted records.
func (w *harness) awaitCompaction(p *partition) {
	w.Sleep(250 * time.Millisecond)
	w.produce(nil, w.randomNewProduceVersion(), w.randomBatch(p, noProducer, false))
	w.Step("compact %v", p)
	w.Sleep(250 * time.Millisecond)
	w.Within(scenario.RecoveryTimeout, func() string {
		if p.lastStableOffset() < p.end {
			return ""
		}
		committed := p.committed()
		for _, one := range w.Read(p.topic, p.index, 0, false) {
			if !slices.ContainsFunc(committed, func(c scenario.Record) bool { return c.Offset == one.Offset }) {
				return fmt.Sprintf("the aborted record at %d has not been removed", one.Offset)
			}
		}
		return ""
	})
	w.checkCompacted(p)
}

// reassignCompacted moves the partition to a broker that replicates only the compacted log, from
// which it must still recover every producer's state.
func (w *harness) reassignCompacted(p *partition) {
	for _, id := range slices.Sorted(maps.Keys(p.producerStates)) {
		if w.OneIn(2) {
			w.endUncoordinated(p, identity{id: id})
		}
	}
	for range 4 { // a marker is removed two passes after the batches of its transaction
		w.awaitCompaction(p)
	}
	w.Step("reassign %v to broker 2", p)
	w.BeginReassignment(p.topic, p.index, []int32{2})
	w.Calm()
	w.checkCompacted(p)
	w.checkFetch(p)
	needed := func(all []protocol.ProducerState) []protocol.ProducerState {
		for i := range all {
			all[i].LastTimestamp, all[i].CoordinatorEpoch = 0, 0 // the marker that held them may be gone
		}
		return all
	}
	scenario.Same(w.Run, "producers of the new replica", needed(w.describeProducers(p)), needed(p.producers()))
}
