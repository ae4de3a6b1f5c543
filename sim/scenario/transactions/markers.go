package transactions

// In this file partitions do not ask coordinators about batches, and the scenario writes the markers itself.
// So transactions overlap in any way, and those that get no marker hang.

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// withoutVerification lets producers of the older protocol begin transactions that no coordinator knows.
func withoutVerification(s scenario.Setup) scenario.Setup {
	return s.With("transaction.partition.verification.enable", "false")
}

func unverified(d *scenario.Draws) scenario.Setup {
	return withoutVerification(mostlyOne(d)).With("transaction.max.timeout.ms", drawNumber(d, 5_000, 70_000))
}

// loose is the transactional id of producers that have no coordinator.
func loose() *transactor { return &transactor{name: "loose"} }

// markers is a walk through overlapping transactions in one or two partitions with many segments.
func markers(r *scenario.Run) {
	w := newWorld(r)
	w.makeTopic("values", w.Between(1, 2), "segment.ms", drawNumber(w, 5, 40, 1_000_000))
	producers := w.newProducers(w.Between(2, 5))
	draw := func() *partition { return scenario.Pick(w, w.partitions[0], scenario.Pick(w, w.partitions...)) }
	w.walk(w.Between(45, 70),
		move{14, func() { w.writeLoosely(draw(), scenario.Pick(w, producers...)) }},
		move{2, func() { w.produce(nil, w.drawNewVersion(), w.drawBatch(draw(), nobody, false)) }},
		move{9, func() { w.endLoosely(draw(), scenario.Pick(w, producers...)) }},
		move{4, func() { w.markOddly(producers) }},
		move{1, func() { w.deleteRecords(draw()) }},
		move{2, func() { w.shake(draw().place) }},
		move{1, func() { w.loseMarkers(draw(), producers) }},
	)
	if len(w.Nodes()) == 1 || w.timeoutMax() < 60_000 && w.OneIn(2) { // minutes of three brokers are costly
		w.hang(producers)
	}
	for _, who := range producers {
		w.endLoosely(w.partitions[0], who)
	}
	for range 12 {
		w.checkFetch(w.partitions[0])
	}
}

// latest returns a producer with the epoch that it has in a partition.
func (p *partition) latest(who identity) identity {
	if k := p.writers[who.id]; k != nil {
		who.epoch = k.epoch
	}
	return who
}

func (w *world) writeLoosely(p *partition, who identity) {
	w.produce(loose(), w.drawOldVersion(), w.drawBatch(p, p.latest(who), true))
}

// marker is one marker in a WriteTxnMarkers.
type marker struct {
	ending
	bumped bool // under transaction.version 2, where each end has a new epoch
	to     []*partition
}

// drawMarker draws a marker that a partition takes.
func (w *world) drawMarker(p *partition, who identity) marker {
	m := marker{ending{p.latest(who), w.OneIn(2), int32(w.Below(2))}, w.OneIn(3), []*partition{p}}
	if k := p.writers[who.id]; k != nil {
		m.coordinator += max(k.coordinator, 0)
	}
	if m.bumped {
		m.epoch++
	}
	return m
}

func (w *world) endLoosely(p *partition, who identity) { w.writeMarkers(w.drawMarker(p, who)) }

// markOddly sends one marker for each partition, or one for all. Their epochs may be too old. An operator's tool sends -1 for the coordinator's.
func (w *world) markOddly(producers []identity) {
	var all []marker
	for _, p := range w.drawNeighbours() {
		m := w.drawMarker(p, scenario.Pick(w, producers...))
		m.epoch = max(0, m.epoch-int16(w.Below(2)))
		m.coordinator = scenario.Pick(w, m.coordinator, m.coordinator-1, m.coordinator-1, -1)
		if len(all) > 0 && w.OneIn(2) {
			all[0].to = append(all[0].to, p)
		} else {
			all = append(all, m)
		}
	}
	w.writeMarkers(all...)
}

// judgeMarker returns why a partition refuses a marker.
func (p *partition) judgeMarker(m marker) protocol.Error {
	switch k := p.writers[m.id]; {
	case k == nil:
	case m.epoch < k.epoch, m.bumped && p.isWithin(m.identity): // the second is a late marker of the transaction before
		return protocol.ErrInvalidProducerEpoch
	case m.coordinator >= 0 && m.coordinator < k.coordinator:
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
		for _, p := range m.to {
			row.Topics = append(row.Topics, protocol.WritableTxnMarkerTopic{Name: p.topic, PartitionIndexes: []int32{p.index}})
		}
		request.Markers = append(request.Markers, row)
	}
	return request
}

// writeMarkers sends WriteTxnMarkers. Requires: the partitions have one leader, and each gets one marker.
func (w *world) writeMarkers(all ...marker) {
	w.Step("write the markers %+v", markersRequest(all...).Markers)
	answer := scenario.Ask[*protocol.WriteTxnMarkersResponse](w.To(w.leader(all[0].to[0].place)), markersRequest(all...), scenario.Latest)
	for i, m := range all {
		for k, p := range m.to {
			topic, code := answer.Markers[i].Topics[k], p.judgeMarker(m)
			scenario.Same(w.Run, "the answer to a marker",
				fmt.Sprint(answer.Markers[i].ProducerId, place{topic.Name, topic.Partitions[0].PartitionIndex}, topic.Partitions[0].ErrorCode), fmt.Sprint(m.id, p.place, code))
			if code == protocol.ErrNone {
				w.takeMarkers(p, m.ending, m.coordinator)
			}
		}
	}
}

// deleteRecords moves the start of a partition, mostly by a little. At times it lands on a marker, or just after one.
func (w *world) deleteRecords(p *partition) {
	to := p.start + int64(w.Below(int(p.end-p.start)/w.Between(1, 3)+1))
	if len(p.aborted) > 0 && w.OneIn(2) {
		to = max(p.start, scenario.Pick(w, p.aborted...).marker+int64(w.Between(-1, 1)))
	}
	// A replica begins anew if it lags behind the start, or is truncated to it. Then it rightly forgets the producers of deleted records.
	if w.Calm(); len(w.Nodes()) > 1 {
		to = max(p.start, min(to, p.end-1))
	}
	w.Step("delete the records of %v before %d", p, to)
	request := &protocol.DeleteRecordsRequest{TimeoutMs: 10_000, Topics: []protocol.DeleteRecordsTopic{
		{Name: p.topic, Partitions: []protocol.DeleteRecordsPartition{{PartitionIndex: p.index, Offset: to}}},
	}}
	w.Expect(scenario.Ask[*protocol.DeleteRecordsResponse](w.To(w.leader(p.place)), request, scenario.Latest))
	p.start = to
}

// loseMarkers has a leader begin, go on with and end transactions in a part of its log that it truncates later.
func (w *world) loseMarkers(p *partition, producers []identity) {
	var requests []protocol.Message
	for _, who := range scenario.Some(w, producers) {
		if w.OneIn(2) {
			requests = append(requests, w.produceRequest(loose(), w.drawBatch(p, p.latest(who), true)))
		}
		if !w.OneIn(3) {
			requests = append(requests, markersRequest(w.drawMarker(p, who)))
		}
	}
	w.loseWrites(p, requests)
}

// A leader aborts a transaction that no coordinator knows when it has been open for a minute longer than any may be. It looks once a minute.
const (
	hangMargin   = time.Minute
	hangInterval = time.Minute
)

// hang leaves open a transaction whose producer no coordinator knows. The leader must abort it, neither early nor late. It must also abort
// one in another partition whose producer is known, since the coordinator has no transaction there and will send no marker.
func (w *world) hang(producers []identity) {
	p, unknown := w.partitions[0], producers[0]
	for _, one := range w.partitions {
		for _, who := range producers {
			w.endLoosely(one, who)
		}
	}
	hanging := map[*partition]identity{p: unknown}
	if len(w.partitions) > 1 {
		w.makeTransactors(2)
		known := w.holder(w.drawTransactor())
		other := w.partitions[1]
		w.writeLoosely(other, known)
		hanging[other] = known
	}
	w.writeLoosely(p, unknown)
	if len(w.Nodes()) == 1 && w.OneIn(2) { // the time of the producer's next transaction begins anew
		w.Sleep(hangInterval)
		w.endLoosely(p, unknown)
		w.writeLoosely(p, unknown)
	}
	w.Step("the transaction of %+v hangs", unknown)
	w.Sleep(time.Duration(w.timeoutMax())*time.Millisecond + hangMargin - time.Second)
	w.checkPartition(p)
	w.Sleep(2*hangInterval + 5*time.Second)
	for _, p := range w.partitions {
		if who, hangs := hanging[p]; hangs {
			coordinator := max(0, p.writers[who.id].coordinator)
			w.takeMarkers(p, ending{p.latest(who), false, coordinator}, coordinator)
		}
	}
	w.checkAll()
}
