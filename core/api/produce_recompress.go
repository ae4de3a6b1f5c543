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

// workplace is what the handlers keep at a place of env.Work.
type workplace struct {
	decoder compress.Decoder
	encoder compress.Encoder
	scanner record.Scanner
}

// scan calls visit for each record of a batch, which it opens if it is compressed. The records were opened before, within
// decompressed.max.bytes.
func (w *workplace) scan(batch []byte, h *record.Header, visit func(int32, record.Look) error) error {
	records := batch[record.HeaderBytes:h.Length]
	if h.Attributes.Codec() == 0 {
		return w.scanner.Scan(records, h.Count, visit)
	}
	defer w.decoder.Close()
	stream, err := w.decoder.Open(h.Attributes.Codec(), records, compress.Unbounded)
	if err != nil {
		return err
	}
	return w.scanner.ScanStream(stream, h.Count, visit)
}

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

// leave has the request go on by itself later, with comeBack. Until then the connection's later requests wait, so that what a
// producer sent in order is appended in order.
func (p *produce) leave() {
	p.request.Hold()
	p.kept, p.away = true, true
}

func (p *produce) comeBack() {
	p.away = false
	held := &p.handlers.held
	first := held.isFirst(p)
	if p.late {
		p.expire()
	}
	if first {
		held.again()
	} else if !p.late {
		p.begin()
	}
	if !p.away {
		p.request.Proceed()
	}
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
