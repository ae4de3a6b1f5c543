package wire

import (
	"encoding/binary"

	"barnabas/core/compress"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Decoding a frame may allocate at most decodeBudgetBase plus decodeBudgetFactor times the frame's
// size. The factor is that of a Fetch version 4, whose partitions have 16 bytes and decode to 144.
const (
	decodeBudgetFactor = 9
	decodeBudgetBase   = 64 << 10
)

func decodeBudget(frame []byte) int { return decodeBudgetBase + decodeBudgetFactor*len(frame) }

// Facts is the result of decoding and inspecting a frame off the event loop (rule T6).
type Facts struct {
	Header  protocol.RequestHeader
	Message protocol.Message // nil if Err is set
	Records []record.Facts   // for Produce, one per partition in request order
	Named   int              // number of topics, partitions and other array elements
	Err     error

	receivedAt  task.Instant
	reader      protocol.Reader
	names       protocol.Names
	produce     protocol.ProduceRequest
	records     recordInspector
	memoryBytes int // allocated by decoding

	embedded *Facts // the request inside an Envelope
}

// maxPooledPartitions bounds the topics, and the partitions, of a request whose memory is reused.
const maxPooledPartitions = 64

// resetFacts returns empty Facts, reusing the memory of last if possible.
func resetFacts(last env.Facts) *Facts {
	f, _ := last.(*Facts)
	if f == nil {
		return &Facts{}
	}
	if cap(f.Records) > maxPooledPartitions || cap(f.produce.TopicData) > maxPooledPartitions {
		*f = Facts{names: f.names}
	}
	*f = Facts{Records: f.Records[:0], names: f.names, produce: f.produce}
	return f
}

// Spoil poisons the Facts when their frame is released, so that the simulator detects a use after
// release.
func (f *Facts) Spoil() {
	f.Header, f.Message, f.Err = protocol.RequestHeader{RequestApiKey: -1}, nil, env.ErrClosed
	clear(f.Records)
	clear(f.produce.TopicData)
}

// minAccountedMemory is the decoded size from which a request's memory is counted in addition to
// its frame. Most requests are smaller.
const minAccountedMemory = 64 << 10

// MemoryBytes returns the memory of the decoded request, or 0 if it is below minAccountedMemory.
func (f *Facts) MemoryBytes() int64 {
	if f.memoryBytes < minAccountedMemory {
		return 0
	}
	return int64(f.memoryBytes)
}

// decompressionFactor bounds the total decompressed size of a frame's batches, at the per-batch
// limit plus this multiple of the frame's size.
const decompressionFactor = 32

// NewInspect returns the function that decodes a request and inspects its record batches. That
// function touches no broker state, and its result refers to the frame without copying it.
// Compressed batches are decompressed one at a time in a worker slot, up to openedMax bytes each.
// The simulator may have lowered the limits.
func NewInspect(work env.Workers, openedMax int64, knobs simhook.Knobs, cluster *ClusterSize) env.Inspect {
	limits := elementLimits{knobs.Of(simhook.KnobNodeElements), cluster}
	decoders := make([]batchDecoder, work.Slots())
	return func(frame []byte, last env.Facts) env.Facts {
		remainingBytes := openedMax + decompressionFactor*int64(len(frame))
		records := recordInspector{work: work, decoders: decoders, maxBatchBytes: openedMax, remainingBytes: remainingBytes}
		return inspect(frame, last, limits, &records)
	}
}

// NewTryInspect returns the env.ConnOptions.TryInspect that goes with NewInspect. It declines
// requests with compressed batches.
func NewTryInspect(knobs simhook.Knobs, cluster *ClusterSize) func(frame []byte, last env.Facts) (env.Facts, bool) {
	limits := elementLimits{knobs.Of(simhook.KnobNodeElements), cluster}
	return func(frame []byte, last env.Facts) (env.Facts, bool) {
		f := inspect(frame, last, limits, &recordInspector{})
		return f, !f.records.hasSkipped
	}
}

// inspect decodes a request, and inspects the records of a Produce request with a copy of records.
func inspect(frame []byte, last env.Facts, limits elementLimits, records *recordInspector) *Facts {
	f := resetFacts(last)
	if f.decodeWithin(frame, limits); f.Err == nil && f.Header.RequestApiKey == protocol.KeyProduce {
		f.records = *records
		f.Records = f.records.inspectProduce(&f.produce, f.Records)
	}
	f.decodeEnvelope(limits.cluster)
	return f
}

// decode is decodeWithin for a request that no node has split.
func (f *Facts) decode(frame []byte, cluster *ClusterSize) {
	f.decodeWithin(frame, elementLimits{simhook.KnobNodeElements.Default(), cluster})
}

// decodeWithin decodes a frame and sets Header and Message, or Err.
func (f *Facts) decodeWithin(frame []byte, limits elementLimits) {
	r := &f.reader
	r.Reset(frame, decodeBudget(frame))
	r.Keep(&f.names)
	if f.Header, f.Err = protocol.DecodeRequestHeader(r); f.Err != nil {
		return
	}
	message := protocol.Message(&f.produce)
	if f.Header.RequestApiKey != protocol.KeyProduce {
		message = protocol.NewRequest(f.Header.RequestApiKey)
	}
	limit := limits.of(&f.Header)
	r.Limit(limit)
	message.Decode(r, f.Header.RequestApiVersion)
	f.Named = limit - r.Left()
	f.memoryBytes = decodeBudget(frame) - r.Budget()
	// Trailing bytes are ignored, as in Kafka. librdkafka 2.16 sends three after a Metadata request
	// for all topics.
	if f.Err = r.Err(); f.Err == nil {
		normalize(message)
		f.Message = message
	}
}

// batchDecoder is the reusable decompression state of one worker slot.
type batchDecoder struct {
	decoder   compress.Decoder
	inspector record.Inspector
}

// recordInspector inspects the batches of one produce request.
type recordInspector struct {
	work                          env.Workers // if nil, compressed batches are skipped
	hasSkipped                    bool
	decoders                      []batchDecoder
	uncompressed                  record.Inspector
	maxBatchBytes, remainingBytes int64 // decompression limits for one batch and for the rest of the request
}

// inspectProduce appends the record.Facts of each partition to facts.
func (l *recordInspector) inspectProduce(m *protocol.ProduceRequest, facts []record.Facts) []record.Facts {
	for i := range m.TopicData {
		for k := range m.TopicData[i].PartitionData {
			facts = append(facts, l.inspectBatch(m.TopicData[i].PartitionData[k].Records.Bytes))
		}
	}
	return facts
}

// inspectBatch inspects the records of one partition.
func (l *recordInspector) inspectBatch(p []byte) record.Facts {
	if !isCompressed(p) {
		return l.uncompressed.Inspect(p)
	}
	if l.work == nil {
		l.hasSkipped = true
		return record.Facts{}
	}
	worker := l.work.Enter()
	defer l.work.Leave(worker)
	in := &l.decoders[worker].inspector
	in.Decompressor, in.MaxDecompressedBytes = &l.decoders[worker].decoder, min(l.maxBatchBytes, l.remainingBytes)
	facts := in.Inspect(p)
	l.remainingBytes -= in.DecompressedBytes()
	return facts
}

// isCompressed reports whether the first batch in p is compressed.
func isCompressed(p []byte) bool {
	return len(p) >= record.HeaderBytes && record.Attributes(binary.BigEndian.Uint16(p[21:])).Codec() != 0
}

// apiKey returns the key of the request in a frame, or -1.
func apiKey(frame []byte) int16 {
	if len(frame) < 2 {
		return -1
	}
	return int16(binary.BigEndian.Uint16(frame))
}
