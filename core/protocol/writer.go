package protocol

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
)

// Writer encodes messages into a buffer. [Records.Parts] are referenced rather than copied, and
// [Writer.Pieces] returns the buffer and those parts in order, for writev.
//
// Errors are sticky. The error names the first value that the version cannot carry.
type Writer struct {
	buf             []byte
	refs            []reference
	referencedBytes int // bytes in refs
	err             error
}

// reference is a slice that belongs in the output before buf[at].
type reference struct {
	at   int
	part []byte
}

// EncodeError names a field whose value the version cannot carry.
type EncodeError struct {
	Field  string
	Reason string
}

func (e *EncodeError) Error() string { return e.Field + ": " + e.Reason }

// NewWriter returns a writer that appends to buf, which may be nil.
func NewWriter(buf []byte) *Writer { return &Writer{buf: buf} }

// Reset makes w append to buf, and drops its previous output and references.
func (w *Writer) Reset(buf []byte) {
	clear(w.refs)
	*w = Writer{buf: buf, refs: w.refs[:0]}
}

// Err returns the first error.
func (w *Writer) Err() error { return w.err }

// Len returns the number of bytes written, including references.
func (w *Writer) Len() int { return len(w.buf) + w.referencedBytes }

// Buffer returns the writer's current buffer, which may have grown, for reuse with Reset.
func (w *Writer) Buffer() []byte { return w.buf }

// Bytes returns the whole output as one slice. It copies only if there are references.
func (w *Writer) Bytes() []byte {
	if len(w.refs) == 0 {
		return w.buf
	}
	out := make([]byte, 0, w.Len())
	for _, piece := range w.Pieces(nil) {
		out = append(out, piece...)
	}
	return out
}

// Pieces appends the output to dst as a sequence of slices. They alias the writer's buffer and the
// referenced parts, and are valid until Reset or the next write.
func (w *Writer) Pieces(dst [][]byte) [][]byte {
	dst = slices.Grow(dst, 2*len(w.refs)+1)
	from := 0
	for _, ref := range w.refs {
		if ref.at > from {
			dst = append(dst, w.buf[from:ref.at:ref.at])
			from = ref.at
		}
		dst = append(dst, ref.part)
	}
	if len(w.buf) > from {
		dst = append(dst, w.buf[from:])
	}
	return dst
}

func (w *Writer) fail(field, reason string) {
	if w.err == nil {
		w.err = &EncodeError{Field: field, Reason: reason}
	}
}

// absent reports a value in a field that the version does not have.
func (w *Writer) absent(field string, version int16) {
	w.fail(field, fmt.Sprintf("is set, but does not exist in version %d", version))
}

func (w *Writer) badVersion(message string, version int16) {
	w.fail(message, fmt.Sprintf("unsupported version %d", version))
}

// Raw appends bytes without a length.
func (w *Writer) Raw(b []byte) { w.buf = append(w.buf, b...) }

func (w *Writer) Bool(v bool) {
	if v {
		w.buf = append(w.buf, 1)
	} else {
		w.buf = append(w.buf, 0)
	}
}

func (w *Writer) Int8(v int8)     { w.buf = append(w.buf, byte(v)) }
func (w *Writer) Int16(v int16)   { w.Uint16(uint16(v)) }
func (w *Writer) Error(v Error)   { w.Uint16(uint16(v)) }
func (w *Writer) Uint16(v uint16) { w.buf = binary.BigEndian.AppendUint16(w.buf, v) }
func (w *Writer) Int32(v int32)   { w.Uint32(uint32(v)) }
func (w *Writer) Uint32(v uint32) { w.buf = binary.BigEndian.AppendUint32(w.buf, v) }
func (w *Writer) Int64(v int64)   { w.buf = binary.BigEndian.AppendUint64(w.buf, uint64(v)) }
func (w *Writer) UUID(v UUID)     { w.buf = append(w.buf, v[:]...) }

func (w *Writer) Float64(v float64) {
	w.buf = binary.BigEndian.AppendUint64(w.buf, math.Float64bits(v))
}

// Uvarint appends an unsigned varint.
func (w *Writer) Uvarint(v uint32) { w.buf = binary.AppendUvarint(w.buf, uint64(v)) }

// Varint appends a zigzag varint.
func (w *Writer) Varint(v int32) { w.buf = binary.AppendVarint(w.buf, int64(v)) }

// Varlong appends a zigzag varint.
func (w *Writer) Varlong(v int64) { w.buf = binary.AppendVarint(w.buf, v) }
