package batches

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"io"
	"slices"

	"barnabas/core/record"
)

// Record is the current record of a scan. Its fields are read from a stream, and therefore in
// order: the key, the value, the header count, and each header's key and value. The scan reports the
// first error.
type Record struct {
	Offset, Timestamp int64
	ProducerID        int64 // set if IsTransactional
	IsTransactional   bool
	IsAborted         bool // see Fetched.KeepsAborted

	isLegacy bool // the message format is from before Kafka 0.11
	in       *bufio.Reader
	left     int64 // the unread bytes of the record
	scratch  []byte
	err      error
}

// Field reads a key or a value, and returns up to limit bytes of it and its size. The bytes are nil
// for null, and valid until the next call.
func (r *Record) Field(limit int) (start []byte, size int) {
	length := r.fieldLength()
	kept := min(length, int64(limit))
	if length < 0 || !r.take(kept) {
		return nil, 0
	}
	r.scratch = slices.Grow(r.scratch[:0], int(kept)+1)[:kept] // never nil
	_, r.err = io.ReadFull(r.in, r.scratch)
	r.skip(length - kept)
	return r.scratch, int(length)
}

// CopyField reads a key or a value and writes it to w, which must not fail. It returns the size, or
// -1 for null.
func (r *Record) CopyField(w io.Writer) int {
	length := r.fieldLength()
	if length < 0 || !r.take(length) {
		return -1
	}
	for left := int(length); left > 0 && r.err == nil; {
		var p []byte
		p, r.err = r.in.Peek(min(left, r.in.Size()))
		_, _ = w.Write(p)
		_, _ = r.in.Discard(len(p))
		left -= len(p)
	}
	return int(length)
}

func (r *Record) fieldLength() int64 {
	if r.isLegacy {
		return r.fixed(4)
	}
	return r.varint()
}

// IsValid reports whether all reads of the record have succeeded so far.
func (r *Record) IsValid() bool { return r.err == nil }

// HeaderCount reads the number of headers.
func (r *Record) HeaderCount() int {
	if r.isLegacy {
		return 0
	}
	return int(r.varint())
}

// advance moves to the next record of a batch, and reads the fields before its key.
func (r *Record) advance(batch *record.Header) bool {
	r.skip(r.left)
	r.left = binary.MaxVarintLen32
	length := r.varint()
	r.left = length
	r.skip(1) // the unused attributes
	r.Timestamp = batch.BaseTimestamp + r.varint()
	r.Offset = int64(batch.BaseOffset) + r.varint()
	if batch.Attributes.IsLogAppendTime() {
		r.Timestamp = batch.MaxTimestamp
	}
	return r.err == nil
}

// hasNext skips the rest of the record, and reports whether the stream continues.
func (r *Record) hasNext() bool {
	if r.skip(r.left); r.err != nil {
		return false
	}
	_, err := r.in.Peek(1)
	if err != io.EOF {
		r.err = err
	}
	return err == nil
}

// take reports whether n more bytes of the record may be read, and counts them as read.
func (r *Record) take(n int64) bool {
	if r.err == nil && (n < 0 || n > r.left) {
		r.err = record.ErrInvalid
	}
	r.left -= n
	return r.err == nil
}

func (r *Record) skip(n int64) {
	if r.take(n) {
		_, r.err = r.in.Discard(int(n))
	}
}

func (r *Record) varint() int64 {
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

// fixed reads a signed big-endian integer of n bytes.
func (r *Record) fixed(n int) int64 {
	var p [8]byte
	if r.take(int64(n)) {
		_, r.err = io.ReadFull(r.in, p[:n])
	}
	return int64(binary.BigEndian.Uint64(p[:])) >> (64 - 8*n)
}
