package records

// The produce model predicts which batches a topic's configs accept, how the broker modifies them,
// and every field of the Produce response.

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The first Produce versions that support each feature.
const (
	minProduceVersionWithLogStart     = 5
	minProduceVersionWithZstd         = 7
	minProduceVersionWithRecordErrors = 8 // the response lists invalid records
	minProduceVersionWithLeader       = 10
	minProduceVersionWithTopicID      = 13
)

// produceRow is one partition's data in a Produce request.
type produceRow struct {
	partition *partition
	batch     *scenario.Batch
	bytes     []byte
	wantError protocol.Error // the error that these bytes cause regardless of topic configs
}

func newProduceRow(p *partition, b *scenario.Batch) produceRow {
	return produceRow{partition: p, batch: b, bytes: b.Bytes()}
}

// pendingProduce is an in-flight Produce request.
type pendingProduce struct {
	rows         []produceRow
	broker       int32
	version      int16
	sentAtMillis int64 // wall-clock time
	sent         *scenario.Sent
}

func produceRequest(produceRows []produceRow, acks int16) *protocol.ProduceRequest {
	var partitions []*partition
	var rows []protocol.PartitionProduceData
	for _, o := range produceRows {
		partitions, rows = append(partitions, o.partition), append(rows, protocol.PartitionProduceData{Index: o.partition.index, Records: protocol.Records{Bytes: o.bytes}})
	}
	request := &protocol.ProduceRequest{Acks: acks, TimeoutMs: 10_000}
	request.TopicData = groupByTopic(partitions, rows, func(t *topic, rows []protocol.PartitionProduceData) protocol.TopicProduceData {
		return protocol.TopicProduceData{Name: t.name, TopicId: t.id, PartitionData: rows}
	})
	return request
}

// randomAcks chooses among the acks values for which a response implies that the records are
// committed.
func (w *harness) randomAcks() int16 {
	if len(w.Brokers()) == 1 && w.OneIn(2) {
		return 1
	}
	return -1
}

// sendProduce sends the rows in one request, in a random version of at least minVersion.
func (w *harness) sendProduce(broker int32, minVersion int16, produceRows ...produceRow) *pendingProduce {
	request := produceRequest(produceRows, w.randomAcks())
	return w.sendProduceAs(broker, request, w.Version(request, minVersion, scenario.Latest), produceRows)
}

func (w *harness) sendProduceAs(broker int32, request *protocol.ProduceRequest, version int16, produceRows []produceRow) *pendingProduce {
	for _, o := range produceRows {
		w.Step("write %d records in %d bytes of %v to %v, in version %d", len(o.batch.Records), len(o.bytes), o.batch.Codec, o.partition, version)
	}
	return &pendingProduce{rows: produceRows, broker: broker, version: version, sentAtMillis: w.Wall(), sent: w.To(broker).Send(request, version)}
}

// write writes one batch to the leader.
func (w *harness) write(p *partition, b *scenario.Batch) {
	w.checkProduceResponse(w.sendProduce(w.leader(p), minProduceVersionWithZstd, newProduceRow(p, b)))
}

func (w *harness) writeRandom() {
	p := w.randomPartition()
	w.write(p, w.nextBatch(p))
}

func (w *harness) awaitProduceResponse(q *pendingProduce) []protocol.PartitionProduceResponse {
	response := scenario.Await[*protocol.ProduceResponse](q.sent)
	return flattenRows(w, response.Responses, len(q.rows), func(t protocol.TopicProduceResponse) []protocol.PartitionProduceResponse { return t.PartitionResponses })
}

// checkProduceResponse checks the response and adds the accepted batches to the model.
func (w *harness) checkProduceResponse(q *pendingProduce) {
	for i, row := range w.awaitProduceResponse(q) {
		o := q.rows[i]
		code, bad := w.expectedProduceError(q, o)
		what := fmt.Sprintf("partition %d of Produce, for %v with %v", i, o.partition, o.partition.configs)
		scenario.Same(w.Run, what+": partition and error", []any{row.Index, row.ErrorCode}, []any{o.partition.index, code})
		if code == protocol.ErrNone {
			w.checkAppended(q, o, &row)
			continue
		}
		scenario.Same(w.Run, what+": base offset of a rejected batch", row.BaseOffset, -1)
		var named []int32
		for _, one := range row.RecordErrors {
			named = append(named, one.BatchIndex)
		}
		if q.version >= minProduceVersionWithRecordErrors {
			scenario.Same(w.Run, what+": record errors", named, bad)
		}
		if code == protocol.ErrNotLeaderOrFollower && q.version >= minProduceVersionWithLeader {
			scenario.Same(w.Run, what+": the leader", row.CurrentLeader, protocol.ProduceLeaderIdAndEpoch{LeaderId: w.leader(o.partition), LeaderEpoch: w.leaderEpoch(o.partition)})
		}
	}
}

// expectedProduceError returns the expected error for a row and the indexes of the records that
// cause it.
func (w *harness) expectedProduceError(q *pendingProduce, o produceRow) (protocol.Error, []int32) {
	p, b := o.partition, o.batch
	if code := w.routingError(p, q.broker, anyEpoch, q.version >= minProduceVersionWithTopicID); code != protocol.ErrNone {
		return code, nil
	}
	switch {
	case o.wantError != protocol.ErrNone:
		return o.wantError, nil
	case int64(len(o.bytes)) > p.intConfig("max.message.bytes"):
		return protocol.ErrMessageTooLarge, nil
	case b.Codec != scenario.Uncompressed && w.Setting("decompressed.max.bytes") != "" && uncompressedSize(*b)-headerBytes > maxDecompressedBytes:
		return protocol.ErrMessageTooLarge, nil
	case b.Codec == scenario.Zstd && q.version < minProduceVersionWithZstd:
		return protocol.ErrUnsupportedCompressionType, nil
	}
	if code, bad := p.invalidRecords(b, q.sentAtMillis); len(bad) > 0 {
		return code, bad
	}
	if o.storedSize() > p.intConfig("max.message.bytes") {
		return protocol.ErrMessageTooLarge, nil
	}
	return protocol.ErrNone, nil
}

// invalidRecords returns the indexes of the records that lack a required key or whose timestamp is
// too far from the broker's clock.
func (t *topic) invalidRecords(b *scenario.Batch, now int64) (code protocol.Error, bad []int32) {
	code = protocol.ErrInvalidRecord
	for i, one := range b.Records {
		switch {
		case t.isCompacted() && one.Key == nil:
		case t.usesLogAppendTime() || one.Time == noTimestamp:
			continue
		case now-one.Time > t.intConfig("message.timestamp.before.max.ms"), one.Time-now > t.intConfig("message.timestamp.after.max.ms"):
			code = protocol.ErrInvalidTimestamp
		default:
			continue
		}
		bad = append(bad, int32(i))
	}
	return code, bad
}

// storedSize returns the batch's size in the log, or 0 (unknown) if the broker recompresses it.
func (o produceRow) storedSize() int64 {
	switch o.partition.codecFor(o.batch.Codec) {
	case o.batch.Codec:
		return int64(len(o.bytes))
	case scenario.Uncompressed:
		return uncompressedSize(*o.batch)
	}
	return 0
}

// checkAppended checks the response for an accepted batch and adds the batch to the model.
func (w *harness) checkAppended(q *pendingProduce, o produceRow, row *protocol.PartitionProduceResponse) {
	p, b := o.partition, *o.batch
	scenario.Same(w.Run, "base offset of a batch in "+p.String(), row.BaseOffset, p.end)
	if q.version >= minProduceVersionWithLogStart && row.LogStartOffset != p.start {
		w.Wrong("log start offset of %v in Produce: got %d, want %d", p, row.LogStartOffset, p.start)
	}
	b.Codec, b.Size, b.LeaderEpoch, b.LogAppendTime = p.codecFor(b.Codec), int(o.storedSize()), w.leaderEpoch(p), p.usesLogAppendTime()
	if at := row.LogAppendTimeMs; b.LogAppendTime && (at < q.sentAtMillis || at > w.Wall()) || !b.LogAppendTime && at != noTimestamp {
		w.Wrong("%v with %v: unexpected log append time %d for a request in flight from %d to %d",
			p, p.configs, at, q.sentAtMillis, w.Wall())
	}
	b.Records = slices.Clone(b.Records)
	for i := 0; b.LogAppendTime && i < len(b.Records); i++ {
		b.Records[i].Time = row.LogAppendTimeMs
	}
	p.appendBatch(b)
}
