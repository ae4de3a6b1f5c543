package records

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// playTimestamps looks up offsets in logs with many segments, whose timestamps increase overall but
// are locally out of order.
func playTimestamps(r *scenario.Run) {
	w := newHarness(r)
	t := w.createTopic("times", w.Between(1, 2), "internal.segment.bytes", itoa(scenario.Pick(w, maxSmallBatchBytes, 2500, 20_000)),
		"index.interval.bytes", scenario.Pick(w, "0", "200", "700", "4096"), "segment.index.bytes", scenario.Pick(w, "48", "100000", "100000"))
	origin, spread := w.Wall()-int64(w.Below(400)), scenario.Pick(w, 4, 30, 300)
	w.nextBatch = func(p *partition) *scenario.Batch {
		if w.OneIn(12) {
			return w.randomBatch(w.Between(1, 2), func() int64 { return noTimestamp })
		}
		return w.randomBatch(w.Between(1, 3), func() int64 { return origin + p.end/2 + int64(w.Below(spread)) })
	}
	transactions := scenario.Pick(w, 0, 0, 5)
	for range 50 {
		w.runRandomAction(
			action{12, func() { w.writeRandom(); w.writeRandom() }},
			action{transactions, func() { w.stepTransaction(w.randomPartition()) }},
			action{3, w.deleteRecords},
			action{1, func() { w.deleteMaxTimestampRecord(w.randomPartition()) }},
			action{2, w.disruptLeader},
			action{3, w.checkEpochEnds},
			action{2, w.checkDivergingEpoch},
			action{1, func() { w.setConfig(t, "index.interval.bytes", "0", "300", "4096") }},
			action{1, func() { w.setConfig(t, "message.timestamp.type", "CreateTime", "CreateTime", "LogAppendTime") }},
		)
		w.checkListOffsets()
	}
	w.disruptLeader()
	for range 20 {
		w.checkListOffsets()
	}
	w.checkEpochEnds()
	w.checkAll()
}

// deleteMaxTimestampRecord deletes the record with the maximum timestamp from the front of a batch.
// The next-largest timestamp is in the same batch, in a later one, or in both.
func (w *harness) deleteMaxTimestampRecord(p *partition) {
	at, found := p.maxTimestampRecord()
	if !found || p.readLimit(true) < p.end {
		return
	}
	first, b := p.end, w.randomBatch(3, func() int64 { return at.Timestamp + int64(w.Below(3)) })
	b.Records[0].Time = at.Timestamp + 3
	w.write(p, b)
	w.write(p, w.randomBatch(2, func() int64 { return at.Timestamp + int64(w.Below(3)) }))
	w.deleteUpTo([]*partition{p}, func(*partition) int64 { return first + 1 })
	for range 4 {
		w.checkListOffsets()
	}
}

// deleteRecords sends DeleteRecords for random partitions. Some of the offsets are invalid.
func (w *harness) deleteRecords() { w.deleteUpTo(w.randomPartitions(), w.randomDeleteOffset) }

func (w *harness) deleteUpTo(partitions []*partition, start func(*partition) int64) {
	var rows []protocol.DeleteRecordsPartition
	for _, p := range partitions {
		rows = append(rows, protocol.DeleteRecordsPartition{PartitionIndex: p.index, Offset: start(p)})
	}
	request := &protocol.DeleteRecordsRequest{TimeoutMs: 10_000}
	request.Topics = groupByTopic(partitions, rows, func(t *topic, rows []protocol.DeleteRecordsPartition) protocol.DeleteRecordsTopic {
		return protocol.DeleteRecordsTopic{Name: t.name, Partitions: rows}
	})
	w.Step("delete records: %+v", request.Topics)
	broker := w.brokerFor(partitions)
	response := scenario.Call[*protocol.DeleteRecordsResponse](w.To(broker), request, w.Version(request, 0, scenario.Latest))
	for i, got := range flattenRows(w, response.Topics, len(rows), func(t protocol.DeleteRecordsTopicResult) []protocol.DeleteRecordsPartitionResult { return t.Partitions }) {
		scenario.Same(w.Run, "DeleteRecords result for "+partitions[i].String(), got, w.applyDeletion(partitions[i], broker, rows[i].Offset))
	}
}

// randomDeleteOffset chooses an offset for DeleteRecords that does not delete records of open
// transactions.
func (w *harness) randomDeleteOffset(p *partition) int64 {
	limit := p.readLimit(true)
	if w.OneIn(8) && limit == p.end {
		return scenario.Pick(w, scenario.End, p.end)
	}
	near := min(p.start+int64(w.Between(1, 9)), limit)
	// delete up to the record with the maximum timestamp, possibly mid-batch
	if at, found := p.maxTimestampRecord(); found && w.OneIn(3) {
		near = min(at.Offset+1, limit)
	}
	return scenario.Pick(w, near, near, near, near, p.start/2, p.end+1, -2)
}

// applyDeletion applies a deletion to the model and returns the expected result.
func (w *harness) applyDeletion(p *partition, broker int32, to int64) protocol.DeleteRecordsPartitionResult {
	row := protocol.DeleteRecordsPartitionResult{PartitionIndex: p.index, LowWatermark: -1, ErrorCode: w.routingError(p, broker, anyEpoch, false)}
	if to == scenario.End {
		to = p.end
	}
	switch {
	case p.exists() && !p.hasDeletePolicy():
		row.ErrorCode = protocol.ErrPolicyViolation
	case row.ErrorCode != protocol.ErrNone:
	case to < 0 || to > p.end:
		row.ErrorCode = protocol.ErrOffsetOutOfRange
	default:
		p.advanceStart(to)
		row.LowWatermark = p.start
	}
	return row
}
