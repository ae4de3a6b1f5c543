package records

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// maxDecompressedBytes is the value of decompressed.max.bytes in scenarios that set it.
const maxDecompressedBytes = 3000

func rejectionsSetup(d *scenario.Draws) scenario.Setup {
	return usuallySingleBrokerSetup(d).With("decompressed.max.bytes", itoa(maxDecompressedBytes))
}

// playRejections sends a mix of valid and invalid batches to topics whose limits keep changing.
func playRejections(r *scenario.Run) {
	w := newHarness(r)
	w.mayHandOver = false
	for _, name := range []string{"strict", "other"} {
		t := w.createTopic(name, 2, "min.compaction.lag.ms", itoa(1000*clockStep), "min.cleanable.dirty.ratio", "1")
		for range 3 {
			w.changeLimit(t)
		}
	}
	for range 60 {
		w.runRandomAction(
			action{40, w.writeBorderline},
			action{8, func() { w.changeLimit(w.randomTopic()) }},
			action{2, w.writeWithoutAcks},
			action{1, w.writeWithInvalidAcks},
			action{1, w.disruptLeader},
		)
	}
	w.checkAll()
	w.checkListOffsets()
}

func (w *harness) changeLimit(t *topic) {
	switch w.Below(7) {
	case 0, 1:
		w.setConfig(t, "max.message.bytes", itoa(w.Between(400, 2500)))
	case 2:
		w.setConfig(t, "message.timestamp.before.max.ms", "5000", "60000", "9223372036854775807")
	case 3:
		w.setConfig(t, "message.timestamp.after.max.ms", "0", "7000", "9223372036854775807")
	case 4:
		w.setConfig(t, "cleanup.policy", "delete", "compact", "compact,delete")
	case 5:
		w.setConfig(t, "message.timestamp.type", "CreateTime", "LogAppendTime")
	default:
		w.setConfig(t, "compression.type", "producer", "uncompressed")
	}
}

func (w *harness) writeBorderline() {
	partitions := w.randomPartitions()
	var produceRows []produceRow
	minVersion := int16(0)
	for _, p := range partitions {
		switch w.Below(5) {
		case 0:
			produceRows = append(produceRows, newProduceRow(p, w.batchAtSizeLimit(p)))
		case 1, 2:
			produceRows = append(produceRows, newProduceRow(p, w.randomBatch(w.Between(1, 4), func() int64 { return w.timestampAtLimit(p) })))
		default:
			produceRows, minVersion = append(produceRows, w.malformedRow(p)), minProduceVersionWithZstd
		}
	}
	w.checkProduceResponse(w.sendProduce(w.brokerFor(partitions), minVersion, produceRows...))
}

// batchAtSizeLimit returns a batch whose uncompressed size is at a size limit or one byte over it.
func (w *harness) batchAtSizeLimit(p *partition) *scenario.Batch {
	const maxUncompressed = maxDecompressedBytes + headerBytes
	bound := min(scenario.Pick(w, p.intConfig("max.message.bytes"), maxUncompressed), maxUncompressed)
	b := w.batchOfSize(bound+int64(w.Below(2)), w.Wall())
	b.Codec = w.randomCodec()
	return b
}

// timestampAtLimit returns a timestamp close to a validation limit. The broker's clock advances
// while the request is in flight, so one side of each limit has a margin.
func (w *harness) timestampAtLimit(p *partition) int64 {
	const margin, far = 1000, 1 << 36
	now := w.Wall()
	before, after := min(p.intConfig("message.timestamp.before.max.ms"), far), min(p.intConfig("message.timestamp.after.max.ms"), far)
	return scenario.Pick(w, now, now, now, noTimestamp, now-before+margin, now+after, now-before-1, now+after+margin)
}

// validBatch returns a batch of two records that every topic accepts.
func (w *harness) validBatch() *scenario.Batch {
	b := w.Values("first value", "second value")
	b.Codec, b.Records[0].Key, b.Records[1].Key = w.randomCodec(), []byte("a"), []byte{}
	return b
}

// writeWithoutAcks writes with acks=0. A valid batch is appended without a response, and an invalid
// one closes the connection.
func (w *harness) writeWithoutAcks() {
	p := w.randomPartition()
	o, isBad := newProduceRow(p, w.validBatch()), p.usesLogAppendTime() || w.OneIn(2)
	if isBad {
		o.bytes[len(o.bytes)-1]++
	}
	w.Step("write to %v with acks=0 (invalid batch: %t)", p, isBad)
	conn := w.Connect(w.leader(p), scenario.Identity{})
	defer conn.Close()
	sent := conn.Send(produceRequest([]produceRow{o}, 0), scenario.Latest)
	if isBad {
		if _, err := sent.Wait(); err == nil {
			w.Wrong("an invalid request with acks=0 got a response")
		}
		return
	}
	w.checkAppended(&pendingProduce{}, o, &protocol.PartitionProduceResponse{BaseOffset: p.end, LogAppendTimeMs: noTimestamp})
	w.awaitEnd(p, p.end)
	if w.Sleep(20 * time.Millisecond); sent.Ended != 0 {
		w.Wrong("a valid request with acks=0 got a response or lost its connection")
	}
}

func (w *harness) writeWithInvalidAcks() {
	p := w.randomPartition()
	produceRows := []produceRow{newProduceRow(p, w.validBatch())}
	produceRows[0].wantError = protocol.ErrInvalidRequiredAcks
	w.checkProduceResponse(w.sendProduceAs(w.leader(p), produceRequest(produceRows, scenario.Pick[int16](w, 2, -2, 257)), minProduceVersionWithRecordErrors, produceRows))
}
