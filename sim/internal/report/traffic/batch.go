package traffic

import (
	"hash/maphash"
	"io"
	"sync"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// batch identifies a record batch by what a broker must preserve: its producer, its length in
// offsets, and its keys and values. Timestamps and compression may change.
type batch struct {
	batchKey
	base int64 // only of a fetched batch
	// records has the hash of each record by offset delta. Those that compaction removed are
	// missing. It is nil if the records cannot be decoded, and then matches any.
	records []hashedRecord
}

// batchKey is how a broker recognizes the retry of an idempotent batch.
type batchKey struct {
	producerID    int64
	producerEpoch int16
	sequence      int32
	count         int32
}

type hashedRecord struct {
	delta int32
	hash  uint64
}

// maxDecompressedBytes limits the work for batches that scenarios send to test a broker's limits.
const maxDecompressedBytes = 4 << 20

// Hashes are only compared with each other, so their random seed does not affect any result.
var (
	hashSeed      = maphash.MakeSeed()
	decompressors = sync.Pool{New: func() any { return new(compress.Decoder) }}
)

// newBatch parses the batch at the start of p, whose header is h.
func newBatch(h *record.Header, p []byte) *batch {
	b := &batch{batchKey: batchKey{h.ProducerID, h.ProducerEpoch, h.BaseSequence, h.LastOffsetDelta + 1}, base: int64(h.BaseOffset)}
	if h.ProducerID < 0 {
		b.batchKey = batchKey{producerID: -1, count: b.count}
	}
	records, err := decompress(h.Attributes.Codec(), p[record.HeaderBytes:h.Length])
	if err == nil {
		err = record.Walk(records, h.Count, func(r *record.Record) error {
			b.records = append(b.records, hashedRecord{r.OffsetDelta, 31*maphash.Bytes(hashSeed, r.Key) + maphash.Bytes(hashSeed, r.Value)})
			return nil
		})
	}
	if err != nil {
		b.records = nil
	}
	return b
}

func decompress(codec int, p []byte) ([]byte, error) {
	if codec == 0 {
		return p, nil
	}
	d := decompressors.Get().(*compress.Decoder)
	defer decompressors.Put(d)
	defer d.Close()
	stream, err := d.Open(codec, p, maxDecompressedBytes)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(stream)
}

func (b *batch) end() int64 { return b.base + int64(b.count) }

func (b *batch) isIdempotent() bool { return b.producerID >= 0 }

// isCopyOf reports whether a fetched batch is the sent one, or what compaction has left of it.
func (b *batch) isCopyOf(sent *batch, isCompacted bool) bool {
	if b.batchKey != sent.batchKey {
		return false
	}
	if b.records == nil || sent.records == nil {
		return true
	}
	for _, r := range b.records {
		if r.delta < 0 || int(r.delta) >= len(sent.records) || sent.records[r.delta].hash != r.hash {
			return false
		}
	}
	return isCompacted || len(b.records) == len(sent.records)
}
