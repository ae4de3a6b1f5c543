package records

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// decompressedMax is decompressed.max.bytes, where a scenario sets it.
const decompressedMax = 3000

func refusalsSetup(d *scenario.Draws) scenario.Setup {
	return mostlyOne(d).With("decompressed.max.bytes", text(decompressedMax))
}

// refusals sends good and bad batches side by side, to topics whose bounds change.
func refusals(r *scenario.Run) {
	w := newWorld(r)
	w.handsOver = false
	for _, name := range []string{"strict", "other"} {
		t := w.makeTopic(name, 2, "min.compaction.lag.ms", text(1000*tick), "min.cleanable.dirty.ratio", "1")
		for range 3 {
			w.changeBound(t)
		}
	}
	for range 60 {
		w.act(
			action{40, w.writeDoubtful},
			action{8, func() { w.changeBound(w.anyTopic()) }},
			action{2, w.writeUnanswered},
			action{1, w.writeWithOddAcks},
			action{1, w.shake},
		)
	}
	w.checkAll()
	w.listOffsets()
}

func (w *world) changeBound(t *topic) {
	switch w.Below(7) {
	case 0, 1:
		w.set(t, "max.message.bytes", text(w.Between(400, 2500)))
	case 2:
		w.set(t, "message.timestamp.before.max.ms", "5000", "60000", "9223372036854775807")
	case 3:
		w.set(t, "message.timestamp.after.max.ms", "0", "7000", "9223372036854775807")
	case 4:
		w.set(t, "cleanup.policy", "delete", "compact", "compact,delete")
	case 5:
		w.set(t, "message.timestamp.type", "CreateTime", "LogAppendTime")
	default:
		w.set(t, "compression.type", "producer", "uncompressed")
	}
}

func (w *world) writeDoubtful() {
	some := w.somePartitions()
	var offers []offer
	least := int16(0)
	for _, p := range some {
		switch w.Below(5) {
		case 0:
			offers = append(offers, offerOf(p, w.batchAtSizeBound(p)))
		case 1, 2:
			offers = append(offers, offerOf(p, w.batchOf(w.Between(1, 4), func() int64 { return w.timeAtBound(p) })))
		default:
			offers, least = append(offers, w.spoilt(p)), produceZstdSince
		}
	}
	w.receive(w.send(w.brokerFor(some), least, offers...))
}

// batchAtSizeBound draws a batch that is as large as a bound allows, or a byte larger, at least when it is not compressed.
func (w *world) batchAtSizeBound(p *partition) *scenario.Batch {
	const opened = decompressedMax + headerBytes
	bound := min(scenario.Pick(w, p.number("max.message.bytes"), opened), opened)
	b := w.sized(bound+int64(w.Below(2)), w.Wall())
	b.Codec = w.codec()
	return b
}

// timeAtBound draws a timestamp next to a bound. The broker's clock goes on while the request travels, so one side of each bound has a margin.
func (w *world) timeAtBound(p *partition) int64 {
	const margin, far = 1000, 1 << 36
	now := w.Wall()
	before, after := min(p.number("message.timestamp.before.max.ms"), far), min(p.number("message.timestamp.after.max.ms"), far)
	return scenario.Pick(w, now, now, now, noTime, now-before+margin, now+after, now-before-1, now+after+margin)
}

// goodBatch draws a batch of two records that every topic takes.
func (w *world) goodBatch() *scenario.Batch {
	b := w.Values("first value", "second value")
	b.Codec, b.Records[0].Key, b.Records[1].Key = w.codec(), []byte("a"), []byte{}
	return b
}

// writeUnanswered writes with acks=0. A good batch is appended without an answer, and a bad one ends the connection.
func (w *world) writeUnanswered() {
	p := w.anyPartition()
	o, isBad := offerOf(p, w.goodBatch()), p.stamps() || w.OneIn(2)
	if isBad {
		o.bytes[len(o.bytes)-1]++
	}
	w.Step("write to %v with acks=0; the batch is bad: %t", p, isBad)
	conn := w.Connect(w.leader(p), scenario.Who{})
	defer conn.Close()
	sent := conn.Send(produceRequest([]offer{o}, 0), scenario.Latest)
	if isBad {
		if _, err := sent.Wait(); err == nil {
			w.Wrong("a request with acks=0 is answered")
		}
		return
	}
	w.take(&production{}, o, &protocol.PartitionProduceResponse{BaseOffset: p.end, LogAppendTimeMs: noTime})
	w.awaitEnd(p, p.end)
	if w.Sleep(20 * time.Millisecond); sent.Ended != 0 {
		w.Wrong("a good request with acks=0 is answered, or ends its connection")
	}
}

func (w *world) writeWithOddAcks() {
	p := w.anyPartition()
	offers := []offer{offerOf(p, w.goodBatch())}
	offers[0].fault = protocol.ErrInvalidRequiredAcks
	w.receive(w.sendAs(w.leader(p), produceRequest(offers, scenario.Pick[int16](w, 2, -2, 257)), produceRecordsSince, offers))
}
