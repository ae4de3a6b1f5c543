package bench

import (
	"bytes"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/record"
)

// Prepared configures batches that are built before the run. They are sent and fetched without
// touching individual records, so the client uses little CPU and the run measures the broker.
type Prepared struct {
	BatchBytes int // maximum size before compression
	Codec      kgo.CompressionCodec
	Acks       int16
}

// batch is an encoded batch that is sent repeatedly. It has no producer ID, so the broker does not
// deduplicate it.
type batch struct {
	bytes   []byte
	records int
}

// recordOverhead is an upper bound on the size of a record without its value.
const recordOverhead = 24

// recordsPerBatch returns how many records fit in a batch, but at most Outstanding.
func (p *Plan) recordsPerBatch() int {
	fit := (p.Prepared.BatchBytes - record.HeaderBytes) / (p.RecordBytes + recordOverhead)
	return max(1, min(fit, p.Outstanding))
}

// buildBatches returns several different batches, so that deduplication or compression cannot
// collapse them.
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
			return nil, fmt.Errorf("could not build a batch: %w", err)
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
