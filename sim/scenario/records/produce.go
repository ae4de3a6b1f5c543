package records

// The model knows which batches a topic's settings let in, what the topic changes in them, and every field of the answer to Produce.

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The first versions of Produce that have these things.
const (
	produceStartSince   = 5
	produceZstdSince    = 7
	produceRecordsSince = 8 // the answer names bad records
	produceLeaderSince  = 10
	produceByIDSince    = 13
)

// offer is one row of a Produce request.
type offer struct {
	to    *partition
	batch *scenario.Batch
	bytes []byte
	fault protocol.Error // what the bytes earn in any topic
}

func offerOf(p *partition, b *scenario.Batch) offer { return offer{to: p, batch: b, bytes: b.Bytes()} }

// production is a Produce request on its way.
type production struct {
	offers  []offer
	broker  int32
	version int16
	wall    int64 // when it was sent
	sent    *scenario.Sent
}

func produceRequest(offers []offer, acks int16) *protocol.ProduceRequest {
	var some []*partition
	var rows []protocol.PartitionProduceData
	for _, o := range offers {
		some, rows = append(some, o.to), append(rows, protocol.PartitionProduceData{Index: o.to.index, Records: protocol.Records{Bytes: o.bytes}})
	}
	request := protocol.NewProduceRequest()
	request.Acks, request.TimeoutMs = acks, 10_000
	request.TopicData = byTopic(some, rows, func(t *topic, rows []protocol.PartitionProduceData) protocol.TopicProduceData {
		return protocol.TopicProduceData{Name: t.name, TopicId: t.id, PartitionData: rows}
	})
	return request
}

// acks draws acks with which an answer means that the records are committed.
func (w *world) acks() int16 {
	if len(w.Brokers()) == 1 && w.OneIn(2) {
		return 1
	}
	return -1
}

// send sends the offers in one request, in a drawn version from least on.
func (w *world) send(broker int32, least int16, offers ...offer) *production {
	request := produceRequest(offers, w.acks())
	return w.sendAs(broker, request, w.Version(request, least, scenario.Latest), offers)
}

func (w *world) sendAs(broker int32, request *protocol.ProduceRequest, version int16, offers []offer) *production {
	for _, o := range offers {
		w.Step("write %d records in %d bytes of %v to %v, in version %d", len(o.batch.Records), len(o.bytes), o.batch.Codec, o.to, version)
	}
	return &production{offers: offers, broker: broker, version: version, wall: w.Wall(), sent: w.To(broker).Send(request, version)}
}

// write writes one batch to the leader.
func (w *world) write(p *partition, b *scenario.Batch) {
	w.receive(w.send(w.leader(p), produceZstdSince, offerOf(p, b)))
}

func (w *world) writeAny() {
	p := w.anyPartition()
	w.write(p, w.draw(p))
}

func (w *world) answerTo(q *production) []protocol.PartitionProduceResponse {
	answer := scenario.Answer[*protocol.ProduceResponse](q.sent)
	return rowsOf(w, answer.Responses, len(q.offers), func(t protocol.TopicProduceResponse) []protocol.PartitionProduceResponse { return t.PartitionResponses })
}

// receive judges the answer, and adds to the model what was taken.
func (w *world) receive(q *production) {
	for i, row := range w.answerTo(q) {
		o := q.offers[i]
		code, bad := w.verdict(q, o)
		what := fmt.Sprintf("row %d of Produce, for %v with %v", i, o.to, o.to.settings)
		scenario.Same(w.Run, what+": partition and error", []any{row.Index, row.ErrorCode}, []any{o.to.index, code})
		if code == protocol.ErrNone {
			w.take(q, o, &row)
			continue
		}
		scenario.Same(w.Run, what+": the offset of a refused batch", row.BaseOffset, -1)
		var named []int32
		for _, one := range row.RecordErrors {
			named = append(named, one.BatchIndex)
		}
		if q.version >= produceRecordsSince {
			scenario.Same(w.Run, what+": the bad records", named, bad)
		}
		if code == protocol.ErrNotLeaderOrFollower && q.version >= produceLeaderSince {
			scenario.Same(w.Run, what+": the leader", row.CurrentLeader, protocol.ProduceLeaderIdAndEpoch{LeaderId: w.leader(o.to), LeaderEpoch: w.epoch(o.to)})
		}
	}
}

// verdict returns the error that an offer earns, and the records that are to blame.
func (w *world) verdict(q *production, o offer) (protocol.Error, []int32) {
	p, b := o.to, o.batch
	if code := w.reach(p, q.broker, anyEpoch, q.version >= produceByIDSince); code != protocol.ErrNone {
		return code, nil
	}
	switch {
	case o.fault != protocol.ErrNone:
		return o.fault, nil
	case int64(len(o.bytes)) > p.number("max.message.bytes"):
		return protocol.ErrMessageTooLarge, nil
	case b.Codec != scenario.Uncompressed && w.Setting("decompressed.max.bytes") != "" && plainSize(*b)-headerBytes > decompressedMax:
		return protocol.ErrMessageTooLarge, nil
	case b.Codec == scenario.Zstd && q.version < produceZstdSince:
		return protocol.ErrUnsupportedCompressionType, nil
	}
	if code, bad := p.badRecords(b, q.wall); len(bad) > 0 {
		return code, bad
	}
	if o.storedSize() > p.number("max.message.bytes") {
		return protocol.ErrMessageTooLarge, nil
	}
	return protocol.ErrNone, nil
}

// badRecords returns the records that lack a key which the topic needs, or whose time is too far from the broker's.
func (t *topic) badRecords(b *scenario.Batch, now int64) (code protocol.Error, bad []int32) {
	code = protocol.ErrInvalidRecord
	for i, one := range b.Records {
		switch {
		case t.compacts() && one.Key == nil:
		case t.stamps() || one.Time == noTime:
			continue
		case now-one.Time > t.number("message.timestamp.before.max.ms"), one.Time-now > t.number("message.timestamp.after.max.ms"):
			code = protocol.ErrInvalidTimestamp
		default:
			continue
		}
		bad = append(bad, int32(i))
	}
	return code, bad
}

// storedSize returns the size of the batch in the log, or 0 if the broker compresses it.
func (o offer) storedSize() int64 {
	switch o.to.codecFor(o.batch.Codec) {
	case o.batch.Codec:
		return int64(len(o.bytes))
	case scenario.Uncompressed:
		return plainSize(*o.batch)
	}
	return 0
}

// take judges the row of a batch that was appended, and adds the batch to the model.
func (w *world) take(q *production, o offer, row *protocol.PartitionProduceResponse) {
	p, b := o.to, *o.batch
	scenario.Same(w.Run, "the offset of a batch in "+p.String(), row.BaseOffset, p.end)
	if q.version >= produceStartSince && row.LogStartOffset != p.start {
		w.Wrong("Produce says that %v starts at %d, and right is %d", p, row.LogStartOffset, p.start)
	}
	b.Codec, b.Size, b.LeaderEpoch, b.ByBroker = p.codecFor(b.Codec), int(o.storedSize()), w.epoch(p), p.stamps()
	if at := row.LogAppendTimeMs; b.ByBroker && (at < q.wall || at > w.Wall()) || !b.ByBroker && at != noTime {
		w.Wrong("%v with %v tells the append time %d for a request from %d to %d", p, p.settings, at, q.wall, w.Wall())
	}
	b.Records = slices.Clone(b.Records)
	for i := 0; b.ByBroker && i < len(b.Records); i++ {
		b.Records[i].Time = row.LogAppendTimeMs
	}
	p.add(b)
}
