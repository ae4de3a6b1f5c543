package record

import (
	"fmt"
	"io"
	"math"
)

// Facts is what one look at a batch before the loop yields (rule T6): no verdicts, only what is so. What it says of records
// is of the first batch, and only if that is open: uncompressed, or opened by an Inspector.
type Facts struct {
	Header
	Batches int  // how many batches the bytes hold; Header is the first one's
	Changed bool // the broker has changed codec or type of timestamp since: they are no longer what the producer sent
	Opened  bool // the records were looked at
	// RecordsBytes is how long the records are, when they are open.
	RecordsBytes int64

	Keyless int32 // how many records have no key
	// The least and the greatest timestamp. Records without timestamp (-1) are left out of the least; the greatest is -1
	// when none has one.
	MinTimestamp, MaxSeen int64

	Err error // what is wrong with the bytes, wrapping one of the errors above
}

// NoTimestamp is the timestamp of a record whose producer knows none.
const NoTimestamp int64 = -1

// Decompressor opens the records of compressed batches.
type Decompressor interface {
	// Open returns what p holds compressed, as a stream that fails after most bytes.
	Open(codec int, p []byte, most int64) (io.Reader, error)
	Close()
}

// Inspector looks at batches. It keeps what it needs from one to the next, and belongs to one user at a time. The zero
// value opens no compressed batch.
type Inspector struct {
	// Decompressor opens compressed batches, each once; nil: they stay closed.
	Decompressor Decompressor
	// MaxDecompressedBytes is how many bytes may come out of one batch.
	MaxDecompressedBytes int64

	scanner      Scanner
	decompressed countingReader
}

// Inspect looks at what a leader sent a follower: whole batches, each with a good CRC, and uncompressed ones with as many
// well-formed records as they say. Compressed batches stay closed: the leader has opened them.
func Inspect(p []byte) Facts {
	var in Inspector
	return in.Inspect(p)
}

// Inspect looks at the records field of a produce request.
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

// inspectRecords looks at the records of a batch. What it finds counts for the first.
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

// scanCompressed looks into a compressed batch, and throws away what comes out of it.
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

// DecompressedBytes returns how many bytes came out of the last compressed batch.
func (in *Inspector) DecompressedBytes() int64 { return in.decompressed.bytes }

// countingReader counts what is read.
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
