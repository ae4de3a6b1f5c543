package batches

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// ErrTimeout means that a scan has passed its deadline.
var ErrTimeout = errors.New("reading the records takes too long")

// Fetched is the result of one fetch from one partition.
type Fetched struct {
	Offset  int64 // the fetch offset
	Batches []byte
	Aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction // empty unless the fetch was read_committed

	KeepsAborted bool // Scan also visits aborted records, and marks them
}

// scanner is the state of one Scan.
type scanner struct {
	Record
	decoder  compress.Decoder
	deadline time.Time
}

// Scan calls visit for each record from the fetch offset on, except transaction markers and aborted
// records. It returns the offset to continue from, which is a record's own if visit returns false.
// Memory use does not depend on what the batches contain.
func (f Fetched) Scan(deadline time.Time, visit func(*Record) bool) (next int64, err error) {
	slices.SortFunc(f.Aborted, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	isAborted := make(map[int64]bool) // by producer ID
	s := &scanner{Record: Record{in: bufio.NewReader(nil)}, deadline: deadline}
	for next = f.Offset; len(f.Batches) > 0; {
		h, advance, err := s.openBatch(f.Batches)
		if errors.Is(err, record.ErrTruncated) { // a fetch may end inside a batch
			break
		} else if err != nil {
			return next, fmt.Errorf("at offset %d: %w", next, err)
		}
		for ; len(f.Aborted) > 0 && f.Aborted[0].FirstOffset < int64(h.EndOffset()); f.Aborted = f.Aborted[1:] {
			isAborted[f.Aborted[0].ProducerID] = true
		}
		s.ProducerID = h.ProducerID
		if s.IsTransactional = h.Attributes.IsTransactional(); h.Attributes.IsControl() {
			delete(isAborted, h.ProducerID)
		} else if s.IsAborted = s.IsTransactional && isAborted[h.ProducerID]; !s.IsAborted || f.KeepsAborted {
			isStopped := false
			for !isStopped && advance() {
				isStopped = s.Offset >= next && !visit(&s.Record)
			}
			if s.err != nil {
				return next, fmt.Errorf("at offset %d: %w", next, s.err)
			}
			if isStopped {
				return s.Offset, nil
			}
		}
		next, f.Batches = max(next, int64(h.EndOffset())), f.Batches[h.Length:]
	}
	return next, nil
}

// Measure returns the stored size and the record count of the complete batches, and the offset that
// follows them.
func (f Fetched) Measure() (bytes, records, next int64) {
	s := &scanner{Record: Record{in: bufio.NewReader(nil)}, deadline: time.Now().Add(time.Minute)}
	for next = f.Offset; bytes < int64(len(f.Batches)); {
		h, _, err := s.openBatch(f.Batches[bytes:])
		if err != nil {
			break
		}
		bytes, next = bytes+int64(h.Length), max(next, int64(h.EndOffset()))
		records += int64(h.Count)
	}
	return bytes, records, next
}

// openBatch verifies the first batch of p. advance moves to its next record, if there is one.
func (s *scanner) openBatch(p []byte) (h record.Header, advance func() bool, err error) {
	if s.isLegacy = len(p) > magicPosition && p[magicPosition] < 2; s.isLegacy {
		return s.openMessage(p)
	}
	if h, err = record.Check(p); err == nil && h.Count > 0 {
		err = s.open(h.Attributes.Codec(), p[record.HeaderBytes:h.Length])
	}
	remaining := h.Count
	return h, func() bool {
		remaining--
		return remaining >= 0 && s.advance(&h)
	}, err
}

// open makes the decompressed bytes of p the input of the record.
func (s *scanner) open(codec int, p []byte) error {
	stream, err := s.decoder.Open(codec, p, compress.Unbounded)
	s.in.Reset(deadlineReader{stream, s.deadline})
	s.left = 0
	return err
}

// deadlineReader bounds the time that decompression may take.
type deadlineReader struct {
	from     io.Reader
	deadline time.Time
}

func (r deadlineReader) Read(p []byte) (int, error) {
	if time.Now().After(r.deadline) {
		return 0, ErrTimeout
	}
	return r.from.Read(p)
}
