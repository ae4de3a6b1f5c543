package records

import "barnabas/sim/scenario"

var compressionTypes = []string{"producer", "uncompressed", "gzip", "snappy", "snappy", "lz4", "zstd"}

// playFields writes batches of every shape to topics with different compression and timestamp
// types.
func playFields(r *scenario.Run) {
	w := newHarness(r)
	for _, name := range []string{"plain", "other"} {
		w.createTopic(name, w.Between(1, 2), "compression.type", scenario.Pick(w, compressionTypes...),
			"message.timestamp.type", scenario.Pick(w, "CreateTime", "CreateTime", "LogAppendTime"), "internal.segment.bytes", scenario.Pick(w, "70000", "1000000"))
	}
	for range 14 {
		w.runRandomAction(
			action{6, w.writePipelined},
			action{2, func() { w.writeIdempotent(w.randomPartition()) }},
			action{2, func() { w.resendLastBatch(w.randomPartition()) }},
			action{2, w.checkListOffsets},
			action{3, w.changeStorageFormat},
			action{1, w.disruptLeader},
		)
	}
	w.disruptLeader()
	w.checkAll()
	w.checkListOffsets()
}

// changeStorageFormat changes a topic's compression or timestamp type.
func (w *harness) changeStorageFormat() {
	switch t := w.randomTopic(); w.Below(4) {
	case 0:
		w.setConfig(t, "message.timestamp.type", "CreateTime", "LogAppendTime")
	case 1:
		codec := scenario.Pick(w, "gzip", "lz4", "zstd")
		levels := map[string][]string{"gzip": {"-1", "1", "9"}, "lz4": {"1", "9", "10", "17"}, "zstd": {"-131072", "1", "3"}}
		w.setConfig(t, "compression."+codec+".level", levels[codec]...)
		w.setConfig(t, "compression.type", codec)
	default:
		w.setConfig(t, "compression.type", compressionTypes...)
	}
}

// writePipelined sends requests without waiting for responses. Their batches must be appended in
// order, even though some are recompressed first.
func (w *harness) writePipelined() {
	partitions := w.randomPartitions()
	broker := w.brokerFor(partitions)
	var sent []*pendingProduce
	for range w.Between(1, 2) {
		var produceRows []produceRow
		for _, p := range partitions {
			produceRows = append(produceRows, newProduceRow(p, w.unusualBatch(p)))
		}
		sent = append(sent, w.sendProduce(broker, 0, produceRows...))
	}
	p := w.randomPartition()
	from := p.end
	for _, q := range sent {
		w.checkProduceResponse(q)
	}
	w.checkFrom(p, from)
}

// unusualBatch returns a random batch that may have many records, a large record, or timestamps
// that are far apart or missing.
func (w *harness) unusualBatch(p *partition) *scenario.Batch {
	b := w.randomBatch(scenario.Pick(w, 1, 1, 2, 3, 3, 5, 5, 70), func() int64 {
		return scenario.Pick(w, w.Wall(), w.Wall()-int64(w.Below(130)), w.Wall()+int64(w.Below(20_000)), w.Wall()-1<<33, 0, noTimestamp)
	})
	if !p.exists() {
		return b
	}
	one := &b.Records[w.Below(len(b.Records))]
	large := scenario.Pick(w, &one.Value, &one.Value, &one.Key)
	switch kind := w.Below(14); {
	case kind == 0: // incompressible
		length := scenario.Pick(w, w.Between(8150, 8200), w.Between(32_700, 33_000))
		*large = w.randomBytes(length, length)
	case kind == 1: // spans several blocks of every codec, and fits only if compressed
		*large = w.randomBytes(w.Between(65_400, 90_000), scenario.Pick(w, 1, 3, 70, 2100))
	}
	return b
}
