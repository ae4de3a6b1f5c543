package console

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// maxFieldBytes is how much of a key or value is read to tell whether it is JSON.
const maxFieldBytes = 1 << 20

var errReadTimeout = errors.New("reading the records takes too long; select a single partition")

// fetched is the result of one fetch from one replica. Its batches are decoded as a stream, because
// a small batch can expand to gigabytes. Memory use does not depend on what they contain.
type fetched struct {
	id      partitionID
	offset  int64
	batches []byte
	aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction // empty unless the fetch was read_committed
}

// scan calls visit for each record from the fetch offset on, except transaction markers and aborted
// records. It returns the offset to continue from, which is a record's own if visit returns false.
func (f fetched) scan(deadline time.Time, visit func(*recordReader) bool) (next int64, err error) {
	slices.SortFunc(f.aborted, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	isAborted := make(map[int64]bool) // by producer ID
	r := &recordReader{partition: f.id.index, in: bufio.NewReader(nil)}
	var decoder compress.Decoder
	for next = f.offset; len(f.batches) > 0; {
		h, err := record.Check(f.batches)
		if errors.Is(err, record.ErrTruncated) { // a fetch may end inside a batch
			break
		} else if err != nil {
			return next, fmt.Errorf("%v at offset %d: %w", f.id, next, err)
		}
		for ; len(f.aborted) > 0 && f.aborted[0].FirstOffset < int64(h.EndOffset()); f.aborted = f.aborted[1:] {
			isAborted[f.aborted[0].ProducerID] = true
		}
		if h.Attributes.IsControl() {
			delete(isAborted, h.ProducerID)
		} else if h.Count > 0 && !(h.Attributes.IsTransactional() && isAborted[h.ProducerID]) {
			stream, err := decoder.Open(h.Attributes.Codec(), f.batches[record.HeaderBytes:h.Length], compress.Unbounded)
			r.in.Reset(deadlineReader{stream, deadline})
			r.batch, r.left, r.err = h, 0, err
			isStopped := false
			for i := h.Count; i > 0 && !isStopped && r.advance(); i-- {
				isStopped = r.offset >= next && !visit(r)
			}
			if r.err != nil {
				return next, fmt.Errorf("%v at offset %d: %w", f.id, next, r.err)
			}
			if isStopped {
				return r.offset, nil
			}
		}
		next, f.batches = max(next, int64(h.EndOffset())), f.batches[h.Length:]
	}
	return next, nil
}

// deadlineReader bounds the time that decompression may take.
type deadlineReader struct {
	from     io.Reader
	deadline time.Time
}

func (r deadlineReader) Read(p []byte) (int, error) {
	if time.Now().After(r.deadline) {
		return 0, errReadTimeout
	}
	return r.from.Read(p)
}

// recordReader reads the records of a batch from a stream. It keeps only the first error.
type recordReader struct {
	partition         int32
	offset, timestamp int64 // of the current record

	batch   record.Header
	in      *bufio.Reader
	left    int64 // the unread bytes of the current record
	scratch []byte
	err     error
}

// advance moves to the next record, and reads the fields before its key.
func (r *recordReader) advance() bool {
	r.skip(r.left)
	r.left = binary.MaxVarintLen32
	length := r.varint()
	r.left = length
	r.skip(1) // the unused attributes
	r.timestamp = r.batch.BaseTimestamp + r.varint()
	r.offset = int64(r.batch.BaseOffset) + r.varint()
	if r.batch.Attributes.IsLogAppendTime() {
		r.timestamp = r.batch.MaxTimestamp
	}
	return r.err == nil
}

// view reads what is shown of the current record. It may be called once per record.
func (r *recordReader) view() recordView {
	v := recordView{
		Partition: r.partition, Offset: r.offset, Timestamp: r.timestamp, IsTransactional: r.batch.Attributes.IsTransactional(),
		Key: r.payload(maxKeyBytes), Value: r.payload(maxValueBytes), HeaderCount: int(r.varint()),
	}
	for range min(v.HeaderCount, maxHeaders) {
		v.Headers = append(v.Headers, [2]*payload{r.payload(maxKeyBytes), r.payload(maxKeyBytes)})
	}
	return v
}

// payload reads a key or a value. It returns nil for null.
func (r *recordReader) payload(limit int) *payload {
	length := r.varint()
	kept := min(length, maxFieldBytes)
	if length < 0 || !r.take(kept) {
		return nil
	}
	r.scratch = slices.Grow(r.scratch[:0], int(kept)+1)[:kept] // never nil
	_, r.err = io.ReadFull(r.in, r.scratch)
	r.skip(length - kept)
	p := newPayload(r.scratch, limit)
	p.Bytes = int(length)
	return p
}

// take reports whether n more bytes of the current record may be read, and counts them as read.
func (r *recordReader) take(n int64) bool {
	if r.err == nil && (n < 0 || n > r.left) {
		r.err = record.ErrInvalid
	}
	r.left -= n
	return r.err == nil
}

func (r *recordReader) skip(n int64) {
	if r.take(n) {
		_, r.err = r.in.Discard(int(n))
	}
}

func (r *recordReader) varint() int64 {
	if r.err != nil {
		return 0
	}
	p, err := r.in.Peek(binary.MaxVarintLen64) // shorter at the end of the batch
	value, n := binary.Varint(p)
	if n <= 0 {
		r.err = cmp.Or(err, record.ErrInvalid)
	}
	r.skip(int64(n))
	return value
}
