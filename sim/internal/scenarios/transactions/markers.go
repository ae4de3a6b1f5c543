package transactions

// In this file partition verification is disabled, and the scenario writes the markers itself.
// Transactions can therefore overlap in any way, and those without a marker hang.

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// withoutVerification lets old-protocol producers start transactions that no coordinator knows.
func withoutVerification(s scenario.Setup) scenario.Setup {
	return s.With("transaction.partition.verification.enable", "false")
}

func markersSetup(d *scenario.Draws) scenario.Setup {
	return withoutVerification(baseSetup(d)).With("transaction.max.timeout.ms", randomNumber(d, 5_000, 70_000))
}

// uncoordinatedTxnID returns the transactional ID of producers that have no coordinator.
func uncoordinatedTxnID() *txnModel { return &txnModel{name: "loose"} }

// markers is a random walk over overlapping transactions in one or two partitions with many
// segments.
func markers(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("values", w.Between(1, 2), "segment.ms", randomNumber(w, 5, 40, 1_000_000))
	producers := w.newProducers(w.Between(2, 5))
	choice := func() *partition { return scenario.Pick(w, w.partitions[0], scenario.Pick(w, w.partitions...)) }
	w.randomWalk(w.Between(45, 70),
		action{14, func() { w.writeUncoordinated(choice(), scenario.Pick(w, producers...)) }},
		action{2, func() { w.produce(nil, w.randomNewProduceVersion(), w.randomBatch(choice(), noProducer, false)) }},
		action{9, func() { w.endUncoordinated(choice(), scenario.Pick(w, producers...)) }},
		action{4, func() { w.writeIrregularMarkers(producers) }},
		action{1, func() { w.deleteRecords(choice()) }},
		action{2, func() { w.disruptLeader(choice().topicPartition) }},
		action{1, func() { w.truncateMarkers(choice(), producers) }},
	)
	// simulating three brokers for minutes is expensive
	if len(w.Nodes()) == 1 || w.maxTimeout() < 60_000 && w.OneIn(2) {
		w.hangTransactions(producers)
	}
	for _, producer := range producers {
		w.endUncoordinated(w.partitions[0], producer)
	}
	for range 12 {
		w.checkFetch(w.partitions[0])
	}
}

// withCurrentEpoch returns a producer with the epoch that it has in a partition.
func (p *partition) withCurrentEpoch(producer identity) identity {
	if k := p.producerStates[producer.id]; k != nil {
		producer.epoch = k.epoch
	}
	return producer
}

func (w *harness) writeUncoordinated(p *partition, producer identity) {
	w.produce(uncoordinatedTxnID(), w.randomOldProduceVersion(), w.randomBatch(p, p.withCurrentEpoch(producer), true))
}

// marker is one marker in a WriteTxnMarkers.
type marker struct {
	txnOutcome
	bumped     bool // under transaction.version 2, where every marker has a new producer epoch
	partitions []*partition
}

// randomMarker returns a random marker that the partition accepts.
func (w *harness) randomMarker(p *partition, producer identity) marker {
	m := marker{txnOutcome{p.withCurrentEpoch(producer), w.OneIn(2), int32(w.Below(2))}, w.OneIn(3), []*partition{p}}
	if k := p.producerStates[producer.id]; k != nil {
		m.coordinator += max(k.coordinatorEpoch, 0)
	}
	if m.bumped {
		m.epoch++
	}
	return m
}

func (w *harness) endUncoordinated(p *partition, producer identity) {
	w.writeMarkers(w.randomMarker(p, producer))
}

// writeIrregularMarkers sends one marker per partition, or one for all. Their epochs may be stale.
// Admin tools send -1 as the coordinator epoch.
func (w *harness) writeIrregularMarkers(producers []identity) {
	var all []marker
	for _, p := range w.randomColocatedPartitions() {
		m := w.randomMarker(p, scenario.Pick(w, producers...))
		m.epoch = max(0, m.epoch-int16(w.Below(2)))
		m.coordinator = scenario.Pick(w, m.coordinator, m.coordinator-1, m.coordinator-1, -1)
		if len(all) > 0 && w.OneIn(2) {
			all[0].partitions = append(all[0].partitions, p)
		} else {
			all = append(all, m)
		}
	}
	w.writeMarkers(all...)
}

// validateMarker returns the expected error for a marker.
func (p *partition) validateMarker(m marker) protocol.Error {
	switch k := p.producerStates[m.id]; {
	case k == nil:
	// the second is a late marker of the previous transaction
	case m.epoch < k.epoch, m.bumped && p.hasOpenTransaction(m.identity):
		return protocol.ErrInvalidProducerEpoch
	case m.coordinator >= 0 && m.coordinator < k.coordinatorEpoch:
		return protocol.ErrTransactionCoordinatorFenced
	}
	return protocol.ErrNone
}

func markersRequest(all ...marker) *protocol.WriteTxnMarkersRequest {
	request := &protocol.WriteTxnMarkersRequest{}
	for _, m := range all {
		row := protocol.WritableTxnMarker{ProducerId: m.id, ProducerEpoch: m.epoch, TransactionResult: m.commits, CoordinatorEpoch: m.coordinator}
		if m.bumped {
			row.TransactionVersion = 2
		}
		for _, p := range m.partitions {
			row.Topics = append(row.Topics, protocol.WritableTxnMarkerTopic{Name: p.topic, PartitionIndexes: []int32{p.index}})
		}
		request.Markers = append(request.Markers, row)
	}
	return request
}

// writeMarkers sends WriteTxnMarkers. Requires: the partitions have the same leader, and each gets
// one marker.
func (w *harness) writeMarkers(all ...marker) {
	w.Step("write markers %+v", markersRequest(all...).Markers)
	response := scenario.Call[*protocol.WriteTxnMarkersResponse](w.To(w.leader(all[0].partitions[0].topicPartition)), markersRequest(all...), scenario.Latest)
	for i, m := range all {
		for k, p := range m.partitions {
			topic, code := response.Markers[i].Topics[k], p.validateMarker(m)
			scenario.Same(w.Run, "WriteTxnMarkers response",
				fmt.Sprint(response.Markers[i].ProducerId, topicPartition{topic.Name, topic.Partitions[0].PartitionIndex}, topic.Partitions[0].ErrorCode), fmt.Sprint(m.id, p.topicPartition, code))
			if code == protocol.ErrNone {
				w.readMarkers(p, m.txnOutcome, m.coordinator)
			}
		}
	}
}

// deleteRecords advances the log start offset, usually slightly. Sometimes it lands on a marker or
// just after one.
func (w *harness) deleteRecords(p *partition) {
	to := p.start + int64(w.Below(int(p.end-p.start)/w.Between(1, 3)+1))
	if len(p.aborted) > 0 && w.OneIn(2) {
		to = max(p.start, scenario.Pick(w, p.aborted...).marker+int64(w.Between(-1, 1)))
	}
	// A replica resets its log if it lags behind the log start offset or is truncated to it. It
	// then legitimately forgets the producers of deleted records.
	if w.Calm(); len(w.Nodes()) > 1 {
		to = max(p.start, min(to, p.end-1))
	}
	w.Step("delete the records of %v before %d", p, to)
	ops.DeleteRecords(w.Run, p.topic, p.index, to)
	p.start = to
}

// truncateMarkers starts, continues and ends transactions in a part of the leader's log that is
// truncated later.
func (w *harness) truncateMarkers(p *partition, producers []identity) {
	var requests []protocol.Message
	for _, producer := range scenario.Some(w, producers) {
		if w.OneIn(2) {
			requests = append(requests, w.produceRequest(uncoordinatedTxnID(), w.randomBatch(p, p.withCurrentEpoch(producer), true)))
		}
		if !w.OneIn(3) {
			requests = append(requests, markersRequest(w.randomMarker(p, producer)))
		}
	}
	w.writeToIsolatedLeader(p, requests)
}

// A leader aborts a transaction that no coordinator knows once it has been open for a minute longer
// than the maximum timeout. It checks once a minute.
const (
	hangMargin   = time.Minute
	hangInterval = time.Minute
)

// hangTransactions leaves open a transaction whose producer no coordinator knows. The leader must
// abort it, neither early nor late. It must also abort one in another partition whose producer is
// known, since the coordinator has no transaction there and will send no marker.
func (w *harness) hangTransactions(producers []identity) {
	p, unknown := w.partitions[0], producers[0]
	for _, one := range w.partitions {
		for _, producer := range producers {
			w.endUncoordinated(one, producer)
		}
	}
	hanging := map[*partition]identity{p: unknown}
	if len(w.partitions) > 1 {
		w.createTxnIDs(2)
		known := w.currentProducer(w.randomTxnModel())
		other := w.partitions[1]
		w.writeUncoordinated(other, known)
		hanging[other] = known
	}
	w.writeUncoordinated(p, unknown)
	if len(w.Nodes()) == 1 && w.OneIn(2) { // the clock restarts for the producer's next transaction
		w.Sleep(hangInterval)
		w.endUncoordinated(p, unknown)
		w.writeUncoordinated(p, unknown)
	}
	w.Step("the transaction of %+v hangs", unknown)
	w.Sleep(time.Duration(w.maxTimeout())*time.Millisecond + hangMargin - time.Second)
	w.checkPartition(p)
	w.Sleep(2*hangInterval + 5*time.Second)
	for _, p := range w.partitions {
		if producer, hangs := hanging[p]; hangs {
			coordinator := max(0, p.producerStates[producer.id].coordinatorEpoch)
			w.readMarkers(p, txnOutcome{p.withCurrentEpoch(producer), false, coordinator}, coordinator)
		}
	}
	w.checkAll()
}
