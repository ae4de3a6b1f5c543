package records

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/sim/scenario"
)

// randomBytes returns random bytes that repeat with the given period. If period equals length, they
// are incompressible.
func (w *harness) randomBytes(length, period int) []byte {
	p, x := make([]byte, length), uint32(w.Below(1<<30))|1
	for i := range p {
		if i >= period {
			p[i] = p[i-period]
			continue
		}
		x ^= x << 13
		x ^= x >> 17
		x ^= x << 5
		p[i] = byte(x >> 8)
	}
	return p
}

// randomField returns a random key or value. It may be null or empty, or have a length around the
// limit of a one-byte varint.
func (w *harness) randomField() []byte {
	if w.OneIn(6) {
		return nil
	}
	length := scenario.Pick(w, 0, 1, w.Between(2, 20), w.Between(2, 20), w.Between(50, 66))
	return w.randomBytes(length, length)
}

func (w *harness) randomHeaders() (headers []kmsg.Header) {
	for range scenario.Pick(w, 0, 0, 0, 1, 3) {
		headers = append(headers, kmsg.Header{Key: scenario.Pick(w, "", "h", "trace"), Value: w.randomField()})
	}
	return headers
}

// randomCodec chooses a codec. Codecs that are expensive to initialize are chosen less often.
func (w *harness) randomCodec() scenario.Codec {
	if w.OneIn(2) {
		return scenario.Uncompressed
	}
	return scenario.Pick(w, scenario.Gzip, scenario.Snappy, scenario.Snappy, scenario.LZ4, scenario.Zstd)
}

// randomBatch returns a random batch of count records whose timestamps come from time.
func (w *harness) randomBatch(count int, time func() int64) *scenario.Batch {
	b := &scenario.Batch{Codec: w.randomCodec()}
	for range count {
		b.Records = append(b.Records, scenario.Record{Time: time(), Key: w.randomField(), Value: w.randomField(), Headers: w.randomHeaders()})
	}
	return b
}

// smallBatch returns a random batch smaller than maxSmallBatchBytes. Its timestamps are out of
// order and often equal to those in other batches.
func (w *harness) smallBatch(*partition) *scenario.Batch {
	return w.randomBatch(w.Between(1, 3), func() int64 { return w.Wall()/1000*1000 - int64(w.Below(12)) })
}

// maxSmallBatchBytes exceeds the size of any random batch of three records.
const maxSmallBatchBytes = 1300

// batchOfSize returns an uncompressed batch with one keyed record. It has the given size, or one
// byte less if the varint encoding makes that size impossible.
func (w *harness) batchOfSize(size, time int64) *scenario.Batch {
	value := w.randomBytes(int(size-headerBytes), 7)
	b := &scenario.Batch{Records: []scenario.Record{{Time: time, Key: []byte("k"), Value: value}}}
	for len(value) > 0 && int64(len(b.Bytes())) > size {
		value = value[:len(value)-1]
		b.Records[0].Value = value
	}
	return b
}

// uncompressedSize returns the size of a batch without compression.
func uncompressedSize(b scenario.Batch) int64 {
	b.Codec = scenario.Uncompressed
	return int64(len(b.Bytes()))
}
