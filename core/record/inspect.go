package record

import (
	"fmt"
	"io"
	"math"
)

// Facts is the result of inspecting batches off the loop (rule T6). It holds observations only; the
// caller applies the topic's rules. The record statistics cover the first batch, and only if it was
// uncompressed or the Inspector decompressed it.
type Facts struct {
	Header
	Batches int  // number of batches; Header is that of the first
	Changed bool // the broker has since changed the codec or the timestamp type
	Opened  bool // the records were scanned
	// RecordsBytes is the uncompressed size of the scanned records.
	RecordsBytes int64

	Keyless int32 // number of records without a key
	// The minimum and maximum record timestamps. The minimum ignores NoTimestamp, and the maximum
	// is NoTimestamp if no record has one.
	MinTimestamp, MaxSeen int64

	Err error // why the bytes are invalid; wraps ErrTruncated, ErrMagic, ErrCRC, ErrInvalid or a codec error
}

// NoTimestamp is the timestamp of a record that has none.
const NoTimestamp int64 = -1

// Decompressor decompresses the records of a batch.
type Decompressor interface {
	// Open returns a stream of the decompressed bytes of p, which fails beyond the given size.
	Open(codec int, p []byte, most int64) (io.Reader, error)
	Close()
}

// Inspector validates batches, reusing its buffers between calls. It is not safe for concurrent
// use. The zero value does not decompress.
type Inspector struct {
	// Decompressor decompresses each batch once. If it is nil, compressed records are not
	// validated.
	Decompressor Decompressor
	// MaxDecompressedBytes limits the decompressed size of one batch.
	MaxDecompressedBytes int64

	scanner      Scanner
	decompressed countingReader
}

// Inspect validates batches that a follower has fetched: each must be complete and have a valid
// CRC, and uncompressed ones must hold the stated number of well-formed records. Compressed records
// are skipped, because the leader has validated them.
func Inspect(p []byte) Facts {
	var in Inspector
	return in.Inspect(p)
}

// Inspect validates the records field of a produce request.
func (in *Inspector) Inspect(p []byte) Facts {
	var f Facts
	for len(p) > 0 {
		h, err := Check(p)
		if err != nil {
			f.Err = fmt.Errorf("batch %d: %w", f.Batches, err)
			return f
		}
		if f.Batches == 0 {
			f.Header = h
		}
		f.Batches++
		if err := f.inspectRecords(in, p[HeaderBytes:h.Length], &h); err != nil {
			f.Err = fmt.Errorf("batch %d: %w", f.Batches-1, err)
			return f
		}
		p = p[h.Length:]
	}
	return f
}

// inspectRecords validates a batch's records, and collects statistics for the first batch.
func (f *Facts) inspectRecords(in *Inspector, records []byte, h *Header) error {
	first := f.Batches == 1
	if first {
		f.MinTimestamp, f.MaxSeen = math.MaxInt64, NoTimestamp
	}
	next := int32(0)
	visit := func(_ int32, r Summary) error {
		if r.OffsetDelta < next || r.OffsetDelta > h.LastOffsetDelta {
			return fmt.Errorf("%w: record offset delta %d after %d", ErrInvalid, r.OffsetDelta, next-1)
		}
		next = r.OffsetDelta + 1
		if first {
			f.addRecord(r.Keyless, h.BaseTimestamp+r.TimestampDelta)
		}
		return nil
	}
	if h.Attributes.Codec() == 0 {
		if first {
			f.Opened, f.RecordsBytes = true, int64(len(records))
		}
		return in.scanner.Scan(records, h.Count, visit)
	}
	if in.Decompressor == nil {
		return nil
	}
	err := in.scanCompressed(records, h, visit)
	if first {
		f.Opened, f.RecordsBytes = true, in.DecompressedBytes()
	}
	return err
}

// scanCompressed scans a compressed batch and discards the decompressed bytes.
func (in *Inspector) scanCompressed(records []byte, h *Header, visit func(int32, Summary) error) error {
	in.decompressed = countingReader{}
	stream, err := in.Decompressor.Open(h.Attributes.Codec(), records, in.MaxDecompressedBytes)
	if err != nil {
		return err
	}
	defer in.Decompressor.Close()
	in.decompressed = countingReader{source: stream}
	return in.scanner.ScanStream(&in.decompressed, h.Count, visit)
}

// DecompressedBytes returns the decompressed size of the last compressed batch.
func (in *Inspector) DecompressedBytes() int64 { return in.decompressed.bytes }

// countingReader counts the bytes read.
type countingReader struct {
	source io.Reader
	bytes  int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.source.Read(p)
	c.bytes += int64(n)
	return n, err
}

func (f *Facts) addRecord(keyless bool, timestamp int64) {
	if keyless {
		f.Keyless++
	}
	if timestamp != NoTimestamp {
		f.MinTimestamp = min(f.MinTimestamp, timestamp)
	}
	f.MaxSeen = max(f.MaxSeen, timestamp)
}
