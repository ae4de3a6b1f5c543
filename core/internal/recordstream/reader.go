// Package recordstream reads and rewrites the records of a stored batch in constant memory. A batch
// may be thousands of times larger when decompressed, and so may one key, value or header.
//
// A record begins with its length, so a rewrite takes two passes. The first measures the records with
// a Reader, and the second copies parts of them with Reader.Splice.
package recordstream

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"math"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// Reader reads one batch at a time. After an error, its methods do nothing, and Err returns the
// error. The zero value is ready for Open.
type Reader struct {
	in        bufio.Reader
	position  int64 // in the decompressed records
	recordEnd int64
	remaining int32 // records
	err       error
}

// Head is the part of a record before its key.
type Head struct {
	Attributes     byte
	TimestampDelta int64
	OffsetDelta    int32
	// The positions of the record, of its key's length and of its end.
	Start, KeyAt, End int64
}

// Open starts to read a batch, and uses the decoder until the caller closes that.
func (r *Reader) Open(decoder *compress.Decoder, batch []byte, h *record.Header) {
	r.position, r.recordEnd, r.remaining, r.err = 0, 0, h.Count, nil
	if h.Count > 0 { // an empty batch may name a codec without having its header
		var stream io.Reader
		stream, r.err = decoder.Open(h.Attributes.Codec(), batch[record.HeaderBytes:h.Length], compress.Unbounded)
		r.in.Reset(stream)
	}
}

// Err returns the first error since Open: record.ErrInvalid, or one of the decoder.
func (r *Reader) Err() error { return r.err }

// Position returns the position of the next field.
func (r *Reader) Position() int64 { return r.position }

// Next skips the rest of the current record, and reads the head of the next. It returns false at
// the end of the batch and after an error.
func (r *Reader) Next(h *Head) bool {
	r.consume(r.recordEnd-r.position, nil)
	if r.remaining <= 0 || r.err != nil {
		return false
	}
	r.remaining--
	h.Start, r.recordEnd = r.position, math.MaxInt64
	length := r.Varint()
	r.recordEnd = r.position + min(max(length, 0), compress.Unbounded)
	r.consume(1, func(p []byte) { h.Attributes = p[0] })
	h.TimestampDelta = r.Varint()
	h.OffsetDelta = int32(r.Varint())
	h.KeyAt, h.End = r.position, r.recordEnd
	return r.err == nil
}

// Varint reads a varint of the current record.
func (r *Reader) Varint() int64 {
	if r.err != nil {
		return 0
	}
	p, err := r.in.Peek(binary.MaxVarintLen64)
	value, n := binary.Varint(p)
	if n <= 0 || int64(n) > r.recordEnd-r.position || err != nil && err != io.EOF {
		r.fail(err)
		return 0
	}
	r.advance(n)
	return value
}

// Field reads a key or a value, and reports whether it is null. Unless visit is nil, it gets the
// bytes in pieces, which it must not retain.
func (r *Reader) Field(visit func([]byte)) (isNull bool) {
	length := r.Varint()
	if length != -1 {
		r.consume(length, visit)
	}
	return length == -1
}

// consume reads n bytes of the current record.
func (r *Reader) consume(n int64, visit func([]byte)) {
	if n < 0 || n > r.recordEnd-r.position {
		r.fail(nil)
	}
	for n > 0 && r.err == nil {
		p, err := r.in.Peek(int(min(n, int64(r.in.Size()))))
		if err != nil {
			r.fail(err)
			return
		}
		if visit != nil {
			visit(p)
		}
		r.advance(len(p))
		n -= int64(len(p))
	}
}

// advance discards n buffered bytes.
func (r *Reader) advance(n int) {
	_, _ = r.in.Discard(n) // cannot fail
	r.position += int64(n)
}

func (r *Reader) fail(err error) {
	if err == nil || err == io.EOF {
		err = fmt.Errorf("%w: malformed record at byte %d", record.ErrInvalid, r.position)
	}
	r.err = cmp.Or(r.err, err)
}
