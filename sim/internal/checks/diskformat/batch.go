package diskformat

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"sync"

	"barnabas/core/compress"
)

// BatchHeaderBytes is the header size of a v2 record batch.
const BatchHeaderBytes = 61

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(p []byte) uint32 { return crc32.Checksum(p, castagnoli) }

// CheckBatch validates the batch at the beginning of p and returns its length.
func CheckBatch(p []byte) (length int, err error) {
	if len(p) < BatchHeaderBytes {
		return 0, fmt.Errorf("%d bytes are too few for a batch", len(p))
	}
	base := int64(binary.BigEndian.Uint64(p))
	length = int(binary.BigEndian.Uint32(p[8:])) + 12
	if length < BatchHeaderBytes || length > len(p) {
		return 0, fmt.Errorf("batch at offset %d has length %d, with %d bytes available", base, length, len(p))
	}
	if p[16] != 2 || checksum(p[21:length]) != binary.BigEndian.Uint32(p[17:]) {
		return 0, fmt.Errorf("batch at offset %d has an invalid CRC", base)
	}
	return length, nil
}

// ReadRecords calls visit for each record of a validated batch. The value of a tombstone is nil.
func ReadRecords(p []byte, visit func(offset int64, key, value []byte)) error {
	base := int64(binary.BigEndian.Uint64(p))
	records, err := DecompressBatch(p)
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

// DecompressBatch returns the records section of a validated batch, decompressed if necessary.
func DecompressBatch(p []byte) ([]byte, error) {
	codec := int(p[22] & 7)
	if codec == 0 {
		return p[BatchHeaderBytes:], nil
	}
	d := decoders.Get().(*compress.Decoder)
	defer decoders.Put(d)
	defer d.Close()
	stream, err := d.Open(codec, p[BatchHeaderBytes:], maxDecompressedBytes)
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

// Attributes are those of a record batch.
type Attributes uint16

// IsTransactional reports whether the batch has records or the marker of a transaction.
func (a Attributes) IsTransactional() bool { return a&0x10 != 0 }

// IsControl reports whether the batch has a marker.
func (a Attributes) IsControl() bool { return a&0x20 != 0 }

// HasDeleteHorizon reports whether an earlier pass of compaction has kept the batch's tombstones.
func (a Attributes) HasDeleteHorizon() bool { return a&0x40 != 0 }

// BatchHeader has the fields of a batch's header that checkers need.
type BatchHeader struct {
	Base, End  int64
	Size       int64
	Epoch      int32
	CRC        uint32
	Attributes Attributes
	ProducerID int64
}

// ParseBatchHeader parses BatchHeaderBytes bytes, without validating them.
func ParseBatchHeader(p []byte) BatchHeader {
	base := int64(be.Uint64(p))
	return BatchHeader{
		Base: base, End: base + int64(be.Uint32(p[23:])) + 1, Size: int64(be.Uint32(p[8:])) + 12, Epoch: int32(be.Uint32(p[12:])),
		CRC: be.Uint32(p[17:]), Attributes: Attributes(be.Uint16(p[21:])), ProducerID: int64(be.Uint64(p[43:])),
	}
}
