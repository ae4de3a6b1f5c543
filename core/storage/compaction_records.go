package storage

import (
	"errors"

	"barnabas/core/compress"
	"barnabas/core/internal/recordstream"
	"barnabas/core/mutant"
	"barnabas/core/record"
)

// Compaction streams the records of a batch, so its memory does not depend on their decompressed size
// (rule A8). One pass selects the records, and a second copies them if the batch changes.

// filterScratch holds the codecs and buffers that the compactor reuses.
type filterScratch struct {
	decoder  compress.Decoder
	encoder  compress.Encoder
	reader   recordstream.Reader
	selected []byte // a bit for each record of the current batch
	buffered []byte // only for the mutant CompactionBuffersBatch
}

// errUnreadable means that a batch cannot be decompressed or parsed, so the pass must skip its
// segment.
var errUnreadable = errors.New("cannot decode a batch")

// scannedRecord is what compaction needs to know of a record.
type scannedRecord struct {
	recordstream.Head
	offset                 record.Offset
	key                    keyHash
	isKeyless, isTombstone bool
}

// scan calls visit for each record until it returns false. Errors: errUnreadable.
func (w *filterScratch) scan(p []byte, h *record.Header, secret [2]uint64, visit func(scannedRecord) bool) error {
	if mutant.On(mutant.CompactionBuffersBatch) {
		w.bufferBatch(p, h)
	}
	defer w.decoder.Close()
	w.reader.Open(&w.decoder, p, h)
	for r := (scannedRecord{}); w.reader.Next(&r.Head); {
		hasher := newKeyHasher(secret)
		r.isKeyless = w.reader.Field(hasher.write)
		r.isTombstone = w.reader.Field(nil)
		r.offset, r.key = h.BaseOffset+record.Offset(r.OffsetDelta), hasher.sum()
		if w.reader.Err() != nil || !visit(r) {
			break
		}
	}
	return asUnreadable(w.reader.Err())
}

func asUnreadable(err error) error {
	if err != nil {
		return errors.Join(errUnreadable, err)
	}
	return nil
}

// selection summarizes the records of a batch that survive compaction.
type selection struct {
	count         int32
	bytes         int64 // decompressed
	maxTimestamp  int64
	hasTombstones bool
}

// selectRecords marks the records that keep accepts, for encodeSelected. Errors: errUnreadable.
func (w *filterScratch) selectRecords(
	p []byte, h *record.Header, secret [2]uint64, keep func(scannedRecord) bool,
) (selection, error) {
	left, i := selection{maxTimestamp: record.NoTimestamp}, 0
	w.selected = w.selected[:0]
	err := w.scan(p, h, secret, func(r scannedRecord) bool {
		if i%8 == 0 {
			w.selected = append(w.selected, 0)
		}
		if keep(r) {
			w.selected[i/8] |= 1 << (i % 8)
			left.count++
			left.bytes += r.End - r.Start
			left.maxTimestamp = max(left.maxTimestamp, h.BaseTimestamp+r.TimestampDelta)
			left.hasTombstones = left.hasTombstones || r.isTombstone
		}
		i++
		return true
	})
	return left, err
}

// maxBatchGrowth is by how much a rewritten batch may exceed twice its size. Only a batch whose
// repetitions lie beyond the encoder's window grows that much, and each read would hold all of it.
const maxBatchGrowth = 8 << 20

// defaultCompressionLevels are Kafka's default levels, by codec.
var defaultCompressionLevels = [...]int{compress.Gzip: -1, compress.Snappy: 0, compress.LZ4: 9, compress.Zstd: 3}

// encodeSelected returns the selected records in the batch's codec, with timestamps relative to a
// new base. Errors: errUnreadable.
func (w *filterScratch) encodeSelected(p []byte, h *record.Header, left selection, baseTimestamp int64) ([]byte, error) {
	defer w.decoder.Close()
	w.reader.Open(&w.decoder, p, h)
	var head []byte
	i := -1
	records := w.reader.Splice(func() (recordstream.Piece, bool) {
		for r := (recordstream.Head{}); w.reader.Next(&r); {
			i++
			if w.selected[i/8]&(1<<(i%8)) != 0 {
				r.TimestampDelta -= baseTimestamp - h.BaseTimestamp
				head = r.Append(head[:0], r.End-r.KeyAt)
				return recordstream.Piece{Prefix: head, From: r.KeyAt, To: r.End}, true
			}
		}
		return recordstream.Piece{}, false
	})
	if mutant.On(mutant.CompactionClearsValues) && !h.Attributes.IsControl() {
		records = withClearedValues(records, left.count)
	}
	codec, limit := compress.Codec(h.Attributes.Codec()), 2*h.Length+maxBatchGrowth
	encoded := make([]byte, 0, min(int64(h.Length), left.bytes))
	encoded, err := w.encoder.Append(encoded, codec, defaultCompressionLevels[codec], records, left.bytes, limit)
	return encoded, asUnreadable(err)
}
