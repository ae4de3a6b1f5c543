package api

import (
	"bytes"
	"errors"
	"fmt"

	"barnabas/core/compress"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// recompression converts a batch from the producer's codec to the topic's compression.type.
type recompression struct {
	data     *protocol.PartitionProduceData
	facts    *record.Facts
	codec    compress.Codec
	level    int
	maxBytes int // max.message.bytes
	output   []byte
	header   record.Header // of output
	err      error
}

// needsRecompression reports whether the topic requires a different codec than the batch has.
func needsRecompression(rules *replica.ProduceConfig, f *record.Facts) bool {
	return !rules.AsProduced && int(rules.Codec) != f.Attributes.Codec()
}

// recompress suspends the request while a worker recompresses the batch.
func (p *produceOp) recompress(r *recompression) {
	h := p.handlers
	p.suspend()
	h.env.Work.Do(func(worker int) { r.run(&h.scratch[worker]) }).
		Then(func(task.Done, error) { p.onRecompressed(r) })
}

// onRecompressed replaces the batch with the result, or records the error, and resumes the request.
func (p *produceOp) onRecompressed(r *recompression) {
	switch held := &p.handlers.backpressure; {
	case r.err != nil:
		r.facts.Err = r.err
	case !held.isEmpty() && !held.isFirst(p):
		// The output is outside the request's memory, so it is built again when it can be appended.
	default:
		r.data.Records.Bytes, r.facts.Header, r.facts.Changed = r.output, r.header, true
		if mutant.On(mutant.JudgedAsSent) {
			r.facts.Changed = false
		}
	}
	p.resume()
}

// run streams the records from one codec to the other, and stops if the batch exceeds the topic's
// limit. It runs off the event loop.
func (r *recompression) run(w *workerScratch) {
	h := &r.facts.Header
	batch := r.data.Records.Bytes
	// Inspection has already checked the size against decompressed.max.bytes.
	from, err := w.decoder.Open(h.Attributes.Codec(), batch[record.HeaderBytes:h.Length], compress.Unbounded)
	if err == nil {
		r.output, err = w.encoder.Append(bytes.Clone(batch[:record.HeaderBytes]), r.codec, r.level, from, r.facts.RecordsBytes,
			r.maxBytes-record.HeaderBytes)
	}
	w.decoder.Close()
	switch {
	case errors.Is(err, compress.ErrOutput):
		r.err = fmt.Errorf("%w: batch exceeds max.message.bytes=%d after recompression to the topic's compression.type (%v)",
			protocol.ErrMessageTooLarge, r.maxBytes, r.codec)
	case err != nil:
		r.err = err
	default:
		r.header = *h
		record.Repack(r.output, &r.header, int(r.codec))
	}
}
