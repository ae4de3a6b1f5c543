package records

import "barnabas/sim/scenario"

var compressionTypes = []string{"producer", "uncompressed", "gzip", "snappy", "snappy", "lz4", "zstd"}

// fields writes batches of every shape to topics that compress and stamp them in their own ways.
func fields(r *scenario.Run) {
	w := newWorld(r)
	for _, name := range []string{"plain", "other"} {
		w.makeTopic(name, w.Between(1, 2), "compression.type", scenario.Pick(w, compressionTypes...),
			"message.timestamp.type", scenario.Pick(w, "CreateTime", "CreateTime", "LogAppendTime"), "internal.segment.bytes", scenario.Pick(w, "70000", "1000000"))
	}
	for range 14 {
		w.act(
			action{6, w.writeInARow},
			action{2, func() { w.writeOnce(w.anyPartition()) }},
			action{2, func() { w.writeAgain(w.anyPartition()) }},
			action{2, w.listOffsets},
			action{3, w.changeForm},
			action{1, w.shake},
		)
	}
	w.shake()
	w.checkAll()
	w.listOffsets()
}

// changeForm changes how a topic keeps its batches.
func (w *world) changeForm() {
	switch t := w.anyTopic(); w.Below(4) {
	case 0:
		w.set(t, "message.timestamp.type", "CreateTime", "LogAppendTime")
	case 1:
		codec := scenario.Pick(w, "gzip", "lz4", "zstd")
		levels := map[string][]string{"gzip": {"-1", "1", "9"}, "lz4": {"1", "9", "10", "17"}, "zstd": {"-131072", "1", "3"}}
		w.set(t, "compression."+codec+".level", levels[codec]...)
		w.set(t, "compression.type", codec)
	default:
		w.set(t, "compression.type", compressionTypes...)
	}
}

// writeInARow sends requests without waiting for answers. Their batches must be appended in that order, though some are compressed anew first.
func (w *world) writeInARow() {
	some := w.somePartitions()
	broker := w.brokerFor(some)
	var sent []*production
	for range w.Between(1, 2) {
		var offers []offer
		for _, p := range some {
			offers = append(offers, offerOf(p, w.oddBatch(p)))
		}
		sent = append(sent, w.send(broker, 0, offers...))
	}
	p := w.anyPartition()
	from := p.end
	for _, q := range sent {
		w.receive(q)
	}
	w.checkFrom(p, from)
}

// oddBatch draws a batch that may have many records, a large one, or timestamps that are far apart or missing.
func (w *world) oddBatch(p *partition) *scenario.Batch {
	b := w.batchOf(scenario.Pick(w, 1, 1, 2, 3, 3, 5, 5, 70), func() int64 {
		return scenario.Pick(w, w.Wall(), w.Wall()-int64(w.Below(130)), w.Wall()+int64(w.Below(20_000)), w.Wall()-1<<33, 0, noTime)
	})
	if !p.exists() {
		return b
	}
	one := &b.Records[w.Below(len(b.Records))]
	large := scenario.Pick(w, &one.Value, &one.Value, &one.Key)
	switch kind := w.Below(14); {
	case kind == 0: // it can't be compressed
		length := scenario.Pick(w, w.Between(8150, 8200), w.Between(32_700, 33_000))
		*large = w.noise(length, length)
	case kind == 1: // it fills several blocks of each codec, and fits only if it is compressed
		*large = w.noise(w.Between(65_400, 90_000), scenario.Pick(w, 1, 3, 70, 2100))
	}
	return b
}
