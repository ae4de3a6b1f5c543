package records

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// times searches logs of many segments, whose timestamps rise on the whole but are out of order nearby.
func times(r *scenario.Run) {
	w := newWorld(r)
	t := w.makeTopic("times", w.Between(1, 2), "internal.segment.bytes", text(scenario.Pick(w, smallBytesMax, 2500, 20_000)),
		"index.interval.bytes", scenario.Pick(w, "0", "200", "700", "4096"), "segment.index.bytes", scenario.Pick(w, "48", "100000", "100000"))
	origin, spread := w.Wall()-int64(w.Below(400)), scenario.Pick(w, 4, 30, 300)
	w.draw = func(p *partition) *scenario.Batch {
		if w.OneIn(12) {
			return w.batchOf(w.Between(1, 2), func() int64 { return noTime })
		}
		return w.batchOf(w.Between(1, 3), func() int64 { return origin + p.end/2 + int64(w.Below(spread)) })
	}
	transactions := scenario.Pick(w, 0, 0, 5)
	for range 50 {
		w.act(
			action{12, func() { w.writeAny(); w.writeAny() }},
			action{transactions, func() { w.transact(w.anyPartition()) }},
			action{3, w.deleteRecords},
			action{1, func() { w.deletePeak(w.anyPartition()) }},
			action{2, w.shake},
			action{3, w.askEpochs},
			action{2, w.fetchAfterEpoch},
			action{1, func() { w.set(t, "index.interval.bytes", "0", "300", "4096") }},
			action{1, func() { w.set(t, "message.timestamp.type", "CreateTime", "CreateTime", "LogAppendTime") }},
		)
		w.listOffsets()
	}
	w.shake()
	for range 20 {
		w.listOffsets()
	}
	w.askEpochs()
	w.checkAll()
}

// deletePeak deletes the record with the greatest timestamp from the front of a batch. The next greatest is in that batch, behind it, or in both.
func (w *world) deletePeak(p *partition) {
	at, found := p.greatest()
	if !found || p.limit(true) < p.end {
		return
	}
	first, b := p.end, w.batchOf(3, func() int64 { return at.Timestamp + int64(w.Below(3)) })
	b.Records[0].Time = at.Timestamp + 3
	w.write(p, b)
	w.write(p, w.batchOf(2, func() int64 { return at.Timestamp + int64(w.Below(3)) }))
	w.deleteUpTo([]*partition{p}, func(*partition) int64 { return first + 1 })
	for range 4 {
		w.listOffsets()
	}
}

// deleteRecords moves the starts of some partitions, or tries to.
func (w *world) deleteRecords() { w.deleteUpTo(w.somePartitions(), w.drawStart) }

func (w *world) deleteUpTo(some []*partition, start func(*partition) int64) {
	var rows []protocol.DeleteRecordsPartition
	for _, p := range some {
		rows = append(rows, protocol.DeleteRecordsPartition{PartitionIndex: p.index, Offset: start(p)})
	}
	request := protocol.NewDeleteRecordsRequest()
	request.TimeoutMs = 10_000
	request.Topics = byTopic(some, rows, func(t *topic, rows []protocol.DeleteRecordsPartition) protocol.DeleteRecordsTopic {
		return protocol.DeleteRecordsTopic{Name: t.name, Partitions: rows}
	})
	w.Step("delete records: %+v", request.Topics)
	broker := w.brokerFor(some)
	answer := scenario.Ask[*protocol.DeleteRecordsResponse](w.To(broker), request, w.Version(request, 0, scenario.Latest))
	for i, got := range rowsOf(w, answer.Topics, len(rows), func(t protocol.DeleteRecordsTopicResult) []protocol.DeleteRecordsPartitionResult { return t.Partitions }) {
		scenario.Same(w.Run, "the deletion in "+some[i].String(), got, w.deletion(some[i], broker, rows[i].Offset))
	}
}

// drawStart draws an offset for DeleteRecords. It leaves the records of open transactions alone.
func (w *world) drawStart(p *partition) int64 {
	limit := p.limit(true)
	if w.OneIn(8) && limit == p.end {
		return scenario.Pick(w, scenario.End, p.end)
	}
	near := min(p.start+int64(w.Between(1, 9)), limit)
	if at, found := p.greatest(); found && w.OneIn(3) { // the batch that has the greatest timestamp may lose just that record
		near = min(at.Offset+1, limit)
	}
	return scenario.Pick(w, near, near, near, near, p.start/2, p.end+1, -2)
}

// deletion changes the model, and returns the right row of the answer.
func (w *world) deletion(p *partition, broker int32, to int64) protocol.DeleteRecordsPartitionResult {
	row := protocol.DeleteRecordsPartitionResult{PartitionIndex: p.index, LowWatermark: -1, ErrorCode: w.reach(p, broker, anyEpoch, false)}
	if to == scenario.End {
		to = p.end
	}
	switch {
	case p.exists() && !p.deletes():
		row.ErrorCode = protocol.ErrPolicyViolation
	case row.ErrorCode != protocol.ErrNone:
	case to < 0 || to > p.end:
		row.ErrorCode = protocol.ErrOffsetOutOfRange
	default:
		p.moveStart(to)
		row.LowWatermark = p.start
	}
	return row
}
