package topicrestore

import (
	"bytes"
	"cmp"
	"container/heap"
	"context"
	"errors"
	"iter"
	"math"
	"time"

	"barnabas/cmd/internal/batches"
	"barnabas/core/compress"
	"barnabas/core/record"
)

const (
	// mergeBytes is the memory for decoded records that the readers of a merger share. Each gets between
	// minReaderBytes and maxReaderBytes, and holds at least one record.
	mergeBytes     = 64 << 20
	minReaderBytes = 16 << 10
	maxReaderBytes = 8 << 20
	maxFetchBytes  = 1 << 20
)

var errNoBatch = errors.New("the leader returned no complete batch")

// origin is the place of a record in the source.
type origin struct {
	partition int32
	offset    int64
}

// fetchedRecord is a record of a running cluster. It owns its memory.
type fetchedRecord struct {
	sourceRecord
	partition int32
}

// reader reads a range of one partition.
type reader struct {
	*partition
	retrier  *retrier
	unread   offsetRange
	buffered []*fetchedRecord
	maxBytes int

	readsUncommitted bool
	// onDeleted is told of offsets that were deleted before they were read. Unless it returns an
	// error, the reader continues after them.
	onDeleted func(p *partition, deleted offsetRange) error
}

// position returns the offset below which all records have been taken.
func (r *reader) position() int64 {
	if len(r.buffered) > 0 {
		return r.buffered[0].offset
	}
	return r.unread.start
}

// fill returns once a record is buffered, or the range has no more.
func (r *reader) fill(ctx context.Context) error {
	for len(r.buffered) == 0 && r.unread.start < r.unread.end {
		err := r.retrier.retry(ctx, func(ctx context.Context) error {
			return r.onLeader(ctx, func(leader int32) error { return r.read(ctx, leader) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) read(ctx context.Context, leader int32) error {
	fetched, err := r.fetch(ctx, leader, r.unread.start, int32(min(r.maxBytes/2, maxFetchBytes)), !r.readsUncommitted)
	if errors.Is(err, errOutOfRange) {
		return r.skipDeleted(ctx, leader, err)
	}
	if err != nil {
		return err
	}
	codec := compress.None
	for h := range headersOf(fetched.Batches) {
		codec = max(codec, compress.Codec(h.Attributes.Codec()))
	}
	var records []*fetchedRecord
	size := 0
	next, err := fetched.Scan(time.Now().Add(r.retrier.timeout), func(scanned *batches.Record) bool {
		if scanned.Offset >= r.unread.end || size >= r.maxBytes {
			return false
		}
		decoded := sourceRecord{decode(scanned), scanned.Offset, scanned.Timestamp, codec}
		records, size = append(records, &fetchedRecord{decoded, r.index}), size+decoded.size()
		return true
	})
	switch {
	case err != nil:
		return permanentError{err}
	case next == r.unread.start:
		return errNoBatch
	}
	r.buffered, r.unread.start = records, min(next, r.unread.end)
	return nil
}

// skipDeleted returns cause if the offset is beyond the leader's end instead of below its start.
func (r *reader) skipDeleted(ctx context.Context, leader int32, cause error) error {
	start, err := r.listOffset(ctx, leader, earliestTimestamp)
	if err != nil || start <= r.unread.start {
		return cmp.Or(err, cause)
	}
	deleted := offsetRange{r.unread.start, min(start, r.unread.end)}
	if err := r.onDeleted(r.partition, deleted); err != nil {
		return err
	}
	r.unread.start = deleted.end
	return nil
}

func decode(scanned *batches.Record) *record.Record {
	field := func() []byte {
		data, _ := scanned.Field(math.MaxInt32)
		return bytes.Clone(data)
	}
	decoded := &record.Record{Key: field(), Value: field()}
	for n := scanned.HeaderCount(); n > 0 && scanned.IsValid(); n-- {
		decoded.Headers = append(decoded.Headers, record.RecordHeader{Key: string(field()), Value: field()})
	}
	return decoded
}

// headersOf yields the headers of the complete batches of a fetch.
func headersOf(data []byte) iter.Seq[record.Header] {
	return func(yield func(record.Header) bool) {
		for {
			h, err := record.ParseHeader(data)
			if err != nil || h.Length > len(data) || !yield(h) {
				return
			}
			data = data[h.Length:]
		}
	}
}

// merger returns the records of several partitions: each partition's in order, and otherwise the oldest
// first. A key that has moved to another partition, as when partitions were added, thus keeps its order.
type merger struct {
	readers  []*reader
	ready    readerHeap // those with a buffered record, except that the first may just have run out
	hasBegun bool
}

// peek returns the next record, or nil at the end.
func (m *merger) peek(ctx context.Context) (*fetchedRecord, error) {
	if !m.hasBegun {
		err := forEachIndex(ctx, len(m.readers), func(ctx context.Context, _ *worker, i int) error { return m.readers[i].fill(ctx) })
		if err != nil {
			return nil, err
		}
		for _, r := range m.readers {
			if len(r.buffered) > 0 {
				heap.Push(&m.ready, r)
			}
		}
		m.hasBegun = true
	}
	if len(m.ready) > 0 && len(m.ready[0].buffered) == 0 {
		first := m.ready[0]
		if err := first.fill(ctx); err != nil {
			return nil, err
		}
		if len(first.buffered) > 0 {
			heap.Fix(&m.ready, 0)
		} else {
			heap.Pop(&m.ready)
		}
	}
	if len(m.ready) == 0 {
		return nil, nil
	}
	return m.ready[0].buffered[0], nil
}

// pop removes the record that peek has returned.
func (m *merger) pop() {
	first := m.ready[0]
	first.buffered[0], first.buffered = nil, first.buffered[1:]
	if len(first.buffered) > 0 {
		heap.Fix(&m.ready, 0)
	}
}

func (m *merger) positions() (offsets []int64) {
	for _, r := range m.readers {
		offsets = append(offsets, r.position())
	}
	return offsets
}

// readerHeap orders readers by their next records.
type readerHeap []*reader

func (h readerHeap) Len() int      { return len(h) }
func (h readerHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *readerHeap) Push(r any)   { *h = append(*h, r.(*reader)) }

func (h readerHeap) Less(i, j int) bool {
	a, b := h[i].buffered[0], h[j].buffered[0]
	return a.timestamp < b.timestamp || a.timestamp == b.timestamp && a.partition < b.partition
}

func (h *readerHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
