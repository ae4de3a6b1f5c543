package ledger

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"sync"

	"barnabas/core/compress"
)

// batchHeaderBytes is the header size of a v2 record batch. The format is deliberately
// reimplemented here.
const batchHeaderBytes = 61

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(p []byte) uint32 { return crc32.Checksum(p, castagnoli) }

// checkBatch validates the batch at the beginning of p and returns its length.
func checkBatch(p []byte) (length int, err error) {
	if len(p) < batchHeaderBytes {
		return 0, fmt.Errorf("%d bytes are too few for a batch", len(p))
	}
	base := int64(binary.BigEndian.Uint64(p))
	length = int(binary.BigEndian.Uint32(p[8:])) + 12
	if length < batchHeaderBytes || length > len(p) {
		return 0, fmt.Errorf("batch at offset %d has length %d, with %d bytes available", base, length, len(p))
	}
	if p[16] != 2 || checksum(p[21:length]) != binary.BigEndian.Uint32(p[17:]) {
		return 0, fmt.Errorf("batch at offset %d has an invalid CRC", base)
	}
	return length, nil
}

// checkBatches validates the CRCs and offsets of consecutive batches and returns their end offset.
func checkBatches(p []byte, base int64) (int64, error) {
	for len(p) > 0 {
		length, err := checkBatch(p)
		if err != nil {
			return base, err
		}
		if got := int64(binary.BigEndian.Uint64(p)); got != base {
			return base, fmt.Errorf("batch at offset %d, want %d", got, base)
		}
		base += int64(binary.BigEndian.Uint32(p[23:])) + 1
		p = p[length:]
	}
	return base, nil
}

// ReadBatches validates fetched batches and calls visit for each record. The last batch may be
// partial, as Kafka allows.
func ReadBatches(p []byte, visit func(offset int64, value []byte)) error {
	for len(p) >= batchHeaderBytes {
		if length := int(binary.BigEndian.Uint32(p[8:])) + 12; length > len(p) {
			return nil
		}
		length, err := checkBatch(p)
		if err != nil {
			return err
		}
		if err := readBatch(p[:length], visit); err != nil {
			return err
		}
		p = p[length:]
	}
	return nil
}

// readBatch calls visit for each record of a validated batch.
func readBatch(p []byte, visit func(offset int64, value []byte)) error {
	return readKeyedBatch(p, func(offset int64, _, value []byte) { visit(offset, value) })
}

// readKeyedBatch is readBatch with keys. The value of a tombstone is nil.
func readKeyedBatch(p []byte, visit func(offset int64, key, value []byte)) error {
	base := int64(binary.BigEndian.Uint64(p))
	records, err := decompressBatch(p)
	if err == nil {
		err = readRecords(records, base, visit)
	}
	if err != nil {
		return fmt.Errorf("batch at offset %d: %w", base, err)
	}
	return nil
}

// decoders decompress batches. Their retained state does not affect the output, so runs may share
// them.
var decoders = sync.Pool{New: func() any { return new(compress.Decoder) }}

// decompressBatch returns the records section of a validated batch, decompressed if necessary.
func decompressBatch(p []byte) ([]byte, error) {
	codec := int(p[22] & 7)
	if codec == 0 {
		return p[batchHeaderBytes:], nil
	}
	d := decoders.Get().(*compress.Decoder)
	defer decoders.Put(d)
	defer d.Close()
	stream, err := d.Open(codec, p[batchHeaderBytes:], maxDecompressedBytes)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(stream)
}

// maxDecompressedBytes exceeds the decompressed size of any batch in a run.
const maxDecompressedBytes = 64 << 20

func readRecords(p []byte, base int64, visit func(offset int64, key, value []byte)) error {
	for len(p) > 0 {
		length, n := binary.Varint(p)
		if n <= 0 || length <= 0 || int(length) > len(p)-n {
			return fmt.Errorf("record has length %d, with %d bytes available", length, len(p))
		}
		body := p[n+1 : n+int(length)]
		p = p[n+int(length):]
		_, n = binary.Varint(body) // timestamp delta
		body = body[n:]
		delta, n := binary.Varint(body)
		body = body[n:]
		key, body := cutNullable(body)
		value, _ := cutNullable(body)
		visit(base+delta, key, value)
	}
	return nil
}

// cutNullable splits a record's key or value off the beginning of p.
func cutNullable(p []byte) (field, rest []byte) {
	length, n := binary.Varint(p)
	if length < 0 {
		return nil, p[n:]
	}
	return p[n:][:length], p[n:][length:]
}
