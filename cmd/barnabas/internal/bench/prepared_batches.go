package bench

import (
	"bytes"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/record"
)

// Prepared says that batches are made before the run, and how. They are sent and read as they are, without a look at single records. So
// the client takes hardly any of the machine, and what is measured is the broker.
type Prepared struct {
	BatchBytes int // at most, before they are compressed
	Codec      kgo.CompressionCodec
	Acks       int16
}

// batch is one that can be sent again and again. It has no producer id, so the broker takes no copy for a repeat.
type batch struct {
	bytes   []byte
	records int
}

// recordOverhead is more than a record takes beside its value.
const recordOverhead = 24

// recordsPerBatch is how many records a batch has. One producer never has more than Outstanding on their way.
func (p *Plan) recordsPerBatch() int {
	fit := (p.Prepared.BatchBytes - record.HeaderBytes) / (p.RecordBytes + recordOverhead)
	return max(1, min(fit, p.Outstanding))
}

// buildBatches are several, so that nothing is stored or compressed as one.
func (p *Plan) buildBatches(records int) ([]batch, error) {
	const count = 8
	payloads, all := p.generatePayloads(), make([]batch, count)
	for i := range all {
		b := record.NewBuilder(nil, 0, 0)
		for n := range records {
			b.Append(time.Now().UnixMilli(), nil, payloads[(i*len(payloads)/count+n)%len(payloads)])
		}
		packed, err := compressBatch(b.Finish(0), p.Prepared.Codec)
		if err != nil {
			return nil, fmt.Errorf("a batch could not be made: %w", err)
		}
		all[i] = batch{packed, records}
	}
	return all, nil
}

func compressBatch(plain []byte, codec kgo.CompressionCodec) ([]byte, error) {
	c, err := kgo.DefaultCompressor(codec)
	if err != nil || c == nil {
		return plain, err
	}
	h, err := record.ParseHeader(plain)
	if err != nil {
		return nil, err
	}
	var memory bytes.Buffer
	records, kind := c.Compress(&memory, plain[record.HeaderBytes:])
	packed := append(bytes.Clone(plain[:record.HeaderBytes]), records...)
	record.Repack(packed, &h, int(kind))
	return packed, nil
}
