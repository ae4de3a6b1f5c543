package wire

import (
	"encoding/binary"

	"barnabas/core/compress"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// decodeBudgetFactor bounds what decoding a frame may allocate: so many times its own size, and a little.
const (
	decodeBudgetFactor = 8
	decodeBudgetBase   = 64 << 10
)

func decodeBudget(frame []byte) int { return decodeBudgetBase + decodeBudgetFactor*len(frame) }

// Facts is what one look at a frame before the loop yields (rule T6).
type Facts struct {
	Header  protocol.RequestHeader
	Message protocol.Message // nil when Err is not
	Records []record.Facts   // of a produce request: one for every partition, in order
	Named   int              // topics, partitions and other elements in the request
	Err     error

	receivedAt  task.Instant // when the frame did, on a connection whose client has to say who it is
	reader      protocol.Reader
	names       protocol.Names
	produce     protocol.ProduceRequest
	records     recordInspector
	memoryBytes int // that decoding took

	embedded *Facts // the request inside an Envelope
}

// maxPooledPartitions is how many topics, and how many partitions, of a request there may be for its memory to be used again.
const maxPooledPartitions = 64

// resetFacts returns facts with nothing in them, in the memory of others if there are any.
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

// Spoil makes the facts useless, as releasing a frame makes its bytes: in the simulator, so that a use after it shows.
func (f *Facts) Spoil() {
	f.Header, f.Message, f.Err = protocol.RequestHeader{RequestApiKey: -1}, nil, env.ErrClosed
	clear(f.Records)
	clear(f.produce.TopicData)
}

// minAccountedMemory is how much memory of a request counts with its frame's; most have less.
const minAccountedMemory = 64 << 10

// MemoryBytes returns how much memory the request takes besides its frame, if it is much.
func (f *Facts) MemoryBytes() int64 {
	if f.memoryBytes < minAccountedMemory {
		return 0
	}
	return int64(f.memoryBytes)
}

// decompressionFactor bounds what compressed batches of one frame may come to when they are opened: what one may, and so many
// times the frame.
const decompressionFactor = 32

// NewInspect returns the function that decodes a request and looks at the records it carries. It reads no state and keeps
// nothing of the frame but slices into it. Compressed batches are opened at a place of work, one after another, as long as
// no more than openedMax bytes come out of one.
func NewInspect(work env.Workers, openedMax int64) env.Inspect {
	return NewInspectWithin(work, openedMax, nil)
}

// NewInspectWithin is NewInspect for a node whose limits the simulator may have lowered.
func NewInspectWithin(work env.Workers, openedMax int64, limits env.Limits) env.Inspect {
	nodeElements := limits.Of(env.LimitNodeElements)
	openers := make([]batchDecoder, work.Places())
	return func(frame []byte, last env.Facts) env.Facts {
		f := resetFacts(last)
		if f.decodeWithin(frame, nodeElements); f.Err == nil && f.Header.RequestApiKey == protocol.KeyProduce {
			f.records = recordInspector{work: work, decoders: openers, maxBatchBytes: openedMax, remainingBytes: openedMax + decompressionFactor*int64(len(frame))}
			f.Records = f.records.inspectProduce(&f.produce, f.Records)
		}
		f.decodeEnvelope()
		return f
	}
}

// decode sets Header and Message, or Err.
func (f *Facts) decode(frame []byte) { f.decodeWithin(frame, env.LimitNodeElements.Default()) }

// decodeWithin is decode with the value of env.LimitNodeElements.
func (f *Facts) decodeWithin(frame []byte, nodeElements int) {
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
	limit := elementLimit(&f.Header, nodeElements)
	r.Limit(limit)
	message.Decode(r, f.Header.RequestApiVersion)
	f.Named = limit - r.Left()
	f.memoryBytes = decodeBudget(frame) - r.Budget()
	// Bytes that are left over are let be, as in Kafka: librdkafka 2.16 sends three behind a Metadata request for all topics.
	if f.Err = r.Err(); f.Err == nil {
		normalize(message)
		f.Message = message
	}
}

// batchDecoder is what a place of work has for looking at records.
type batchDecoder struct {
	decoder   compress.Decoder
	inspector record.Inspector
}

// recordInspector is one look at the records of a request.
type recordInspector struct {
	work                          env.Workers
	decoders                      []batchDecoder
	uncompressed                  record.Inspector
	maxBatchBytes, remainingBytes int64 // bytes that may come out of one batch, and out of all that follow
}

// inspectProduce appends facts of every partition's records.
func (l *recordInspector) inspectProduce(m *protocol.ProduceRequest, facts []record.Facts) []record.Facts {
	for i := range m.TopicData {
		for k := range m.TopicData[i].PartitionData {
			facts = append(facts, l.inspectBatch(m.TopicData[i].PartitionData[k].Records.Bytes))
		}
	}
	return facts
}

// inspectBatch looks at the records of one partition.
func (l *recordInspector) inspectBatch(p []byte) record.Facts {
	if !isCompressed(p) {
		return l.uncompressed.Inspect(p)
	}
	worker := l.work.Enter()
	defer l.work.Leave(worker)
	in := &l.decoders[worker].inspector
	in.Decompressor, in.MaxDecompressedBytes = &l.decoders[worker].decoder, min(l.maxBatchBytes, l.remainingBytes)
	facts := in.Inspect(p)
	l.remainingBytes -= in.DecompressedBytes()
	return facts
}

// isCompressed says whether the batch that p begins with is compressed.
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
