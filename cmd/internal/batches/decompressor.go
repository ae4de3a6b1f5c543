package batches

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/compress"
	"barnabas/core/record"
)

const (
	// maxDecodedBytes limits the memory of one batch: its uncompressed bytes, and franz-go's objects
	// for its records and headers.
	maxDecodedBytes = 1 << 30
	// singlePassBytes is the uncompressed size beyond which a batch is measured before it is kept.
	singlePassBytes = 16 << 20
)

var (
	// ErrBudget means that a batch must be fetched again after Decompressor.Refill.
	ErrBudget = errors.New("the budget for decoded records is used up")
	// ErrTooLarge means that a batch exceeds maxDecodedBytes.
	ErrTooLarge = fmt.Errorf("a compressed batch needs more memory than the limit of %d bytes", maxDecodedBytes)
)

// Decompressor is a kgo.Decompressor that limits the memory of the decoded records. The zero value
// limits each batch only.
type Decompressor struct {
	// Budget, unless it is 0, is the memory after which no batch is decoded until Refill.
	Budget int64

	used    atomic.Int64
	streams sync.Pool // of *stream
}

// stream is the reusable state of one Decompress call.
type stream struct {
	decoder compress.Decoder
	start   bytes.Buffer // up to singlePassBytes
	in      bufio.Reader
}

// Refill renews a budget that is used up, if a poll has returned records or ErrBudget. Renewing it
// earlier, as after a poll that timed out, would let a response that is being decoded grow further.
func (d *Decompressor) Refill(polled kgo.Fetches) {
	isRejected := func(e kgo.FetchError) bool { return errors.Is(e.Err, ErrBudget) }
	if d.isUsedUp() && (!polled.Empty() || slices.ContainsFunc(polled.Errors(), isRejected)) {
		d.used.Store(0)
	}
}

func (d *Decompressor) isUsedUp() bool { return d.Budget > 0 && d.used.Load() >= d.Budget }

// Backoff is the kgo.RetryBackoffFn of a consumer with a Budget. franz-go backs off after every
// fetch that ends in an error, but ErrBudget needs only the next poll. Otherwise the delay doubles
// from 250 ms to 5 s, like the default.
func (d *Decompressor) Backoff(failures int) time.Duration {
	if d.isUsedUp() {
		return 10 * time.Millisecond
	}
	return min(125*time.Millisecond<<min(max(failures, 1), 6), 5*time.Second)
}

// Decompress returns the uncompressed records of a batch. It may be called concurrently.
func (d *Decompressor) Decompress(src []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if d.isUsedUp() {
		return nil, ErrBudget
	}
	s, ok := d.streams.Get().(*stream)
	if !ok {
		s = new(stream)
	}
	defer d.streams.Put(s)
	defer s.decoder.Close()
	size, memory, err := s.measure(int(codec), src)
	if errors.Is(err, compress.ErrTooLarge) || memory > maxDecodedBytes {
		return nil, ErrTooLarge
	} else if err != nil {
		return nil, err
	}
	d.used.Add(memory)
	if size == int64(s.start.Len()) {
		return bytes.Clone(s.start.Bytes()), nil
	}
	from, err := s.decoder.Open(int(codec), src, size)
	if err != nil {
		return nil, err
	}
	records := make([]byte, size)
	_, err = io.ReadFull(from, records)
	return records, err
}

// measure returns the uncompressed size of a batch and its decoded memory, and keeps its start.
func (s *stream) measure(codec int, src []byte) (size, memory int64, err error) {
	from, err := s.decoder.Open(codec, src, maxDecodedBytes)
	if err != nil {
		return 0, 0, err
	}
	s.start.Reset()
	if _, err := s.start.ReadFrom(io.LimitReader(from, singlePassBytes)); err != nil {
		return 0, 0, err
	}
	rest := &io.LimitedReader{R: from, N: 2 * maxDecodedBytes} // counts the bytes
	s.in.Reset(io.MultiReader(bytes.NewReader(s.start.Bytes()), rest))
	r, batch := Record{in: &s.in}, new(record.Header)
	for memory <= maxDecodedBytes && r.hasNext() && r.advance(batch) {
		r.Field(0)
		r.Field(0)
		headers := min(int64(r.HeaderCount()), r.left)
		memory += int64(unsafe.Sizeof(kgo.Record{})) + max(headers, 0)*int64(unsafe.Sizeof(kgo.RecordHeader{}))
	}
	if errors.Is(r.err, compress.ErrTooLarge) || errors.Is(r.err, compress.ErrCorrupt) || memory > maxDecodedBytes {
		return 0, memory, r.err
	}
	// franz-go decides on what is not a record here, such as a message from before Kafka 0.11.
	_, err = io.Copy(io.Discard, rest)
	size = int64(s.start.Len()) + 2*maxDecodedBytes - rest.N
	return size, memory + size, err
}
