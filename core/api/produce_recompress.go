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

// repacking is a batch on its way from the codec it came with to the topic's own (compression.type).
type repacking struct {
	data   *protocol.PartitionProduceData
	facts  *record.Facts
	codec  compress.Codec
	level  int
	most   int // max.message.bytes
	packed []byte
	err    error
}

// mustRepack says whether the topic wants the batch compressed otherwise.
func mustRepack(rules *replica.Rules, f *record.Facts) bool {
	return !rules.AsProduced && int(rules.Codec) != f.Attributes.Codec()
}

// repack compresses a batch apart from the loop, then goes on with the request.
func (p *produce) repack(r *repacking) {
	h := p.handlers
	p.leave()
	h.env.Work.Do(func(place int) { r.pack(&h.workplaces[place]) }).
		Then(func(task.Done, error) { p.repacked(r) })
}

// repacked takes over what was made of a batch: facts and bytes are the new ones from here on.
func (p *produce) repacked(r *repacking) {
	if r.err != nil {
		r.facts.Err = r.err
	} else {
		r.data.Records.Bytes = r.packed
	}
	p.comeBack()
}

// pack makes the batch anew, as a stream from the one codec to the other that ends where the batch becomes too large for the topic. It
// runs apart from the loop.
func (r *repacking) pack(w *workplace) {
	h := &r.facts.Header
	batch := r.data.Records.Bytes
	// The records were opened before, within decompressed.max.bytes.
	from, err := w.decoder.Open(h.Attributes.Codec(), batch[record.HeaderBytes:h.Length], compress.Unbounded)
	if err == nil {
		r.packed, err = w.encoder.Append(bytes.Clone(batch[:record.HeaderBytes]), r.codec, r.level, from, r.facts.RecordsBytes,
			r.most-record.HeaderBytes)
	}
	w.decoder.Close()
	switch {
	case errors.Is(err, compress.ErrOutput):
		r.err = fmt.Errorf("%w: a batch with more than max.message.bytes=%d, once it is compressed as the topic wants it (%v)",
			protocol.ErrMessageTooLarge, r.most, r.codec)
	case err != nil:
		r.err = err
	default:
		record.Repack(r.packed, h, int(r.codec))
		r.facts.Changed = true
		if mutant.On(mutant.JudgedAsSent) {
			r.facts.Changed = false
		}
	}
}
