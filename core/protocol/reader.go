package protocol

import (
	"encoding/binary"
	"fmt"
	"math"
)

// Reader decodes untrusted bytes from clients, peers and files. It never panics on them. Before any
// allocation, it checks a count against the remaining input, assuming the minimum encoded size per
// element, and against a memory budget.
//
// Errors are sticky: after the first one, every read returns zero and has no effect. Callers check
// once at the end, with [Reader.Done] or [Reader.Err]. Field names are used only in error messages.
type Reader struct {
	b             []byte // the unread part of the current section: the input, or one tagged field
	end           int    // position of the end of b in the whole input
	budget        int    // bytes that may still be allocated
	elementBudget int    // array elements still allowed, plus one; 0 means unlimited
	names         *Names // nil disables interning
	err           error
}

// Names interns recently decoded strings, so that recurring ones such as client IDs and topic names
// are allocated once. Only one Reader may use it at a time.
type Names struct {
	known [8]string
	next  uint8
}

// nameBytesMax is the longest interned string, and the maximum length of a topic name.
const nameBytesMax = 249

// intern returns b as a string, reusing a known one if possible.
func (n *Names) intern(b []byte) string {
	for _, known := range n.known {
		if string(b) == known {
			return known
		}
	}
	s := string(b)
	if len(s) <= nameBytesMax {
		n.known[n.next%uint8(len(n.known))] = s
		n.next++
	}
	return s
}

// Keep makes the reader intern strings in names.
func (r *Reader) Keep(names *Names) { r.names = names }

// DecodeError reports invalid input, with the field and the byte position.
type DecodeError struct {
	Field    string
	Position int
	Reason   string
}

func (e *DecodeError) Error() string {
	return fmt.Sprintf("%s at byte %d: %s", e.Field, e.Position, e.Reason)
}

// NewReader returns a reader of b that allocates at most budget bytes.
func NewReader(b []byte, budget int) *Reader {
	return &Reader{b: b, end: len(b), budget: budget}
}

// Reset makes r read from b, so that one Reader can serve many frames.
func (r *Reader) Reset(b []byte, budget int) {
	*r = Reader{b: b, end: len(b), budget: budget}
}

// Err returns the first error.
func (r *Reader) Err() error { return r.err }

// Done returns the first error. Trailing bytes count as one.
func (r *Reader) Done() error {
	if r.err == nil && len(r.b) > 0 {
		r.fail("end", fmt.Sprintf("%d trailing bytes", len(r.b)))
	}
	return r.err
}

// Position returns the number of bytes read so far.
func (r *Reader) Position() int { return r.end - len(r.b) }

// Limit bounds the total number of array elements, because the cost of serving an element is not
// proportional to its size.
func (r *Reader) Limit(elements int) { r.elementBudget = elements + 1 }

// Left returns the number of array elements that are still allowed.
func (r *Reader) Left() int { return r.elementBudget - 1 }

// Budget returns how many bytes may still be allocated.
func (r *Reader) Budget() int { return r.budget }

// Remaining returns the number of unread bytes.
func (r *Reader) Remaining() int { return len(r.b) }

// Fail sets the reader's error, for a caller that rejects a well-formed value.
func (r *Reader) Fail(field, reason string) { r.fail(field, reason) }

// fail records the first error and discards the input, so that every later read fails at its first
// check.
func (r *Reader) fail(field, reason string) {
	if r.err == nil {
		r.err = &DecodeError{Field: field, Position: r.Position(), Reason: reason}
	}
	r.b, r.end = nil, 0
}

func (r *Reader) failShort(field string, need int) {
	if r.err == nil {
		r.fail(field, fmt.Sprintf("needs %d bytes, but only %d remain", need, len(r.b)))
	}
}

// charge takes n bytes from the memory budget.
func (r *Reader) charge(n int, field string) bool {
	if n > r.budget {
		r.fail(field, fmt.Sprintf("needs %d bytes of memory, but only %d remain in the budget", n, r.budget))
		return false
	}
	r.budget -= n
	return true
}

// take returns the next n bytes, aliasing the input. Their capacity is capped, so an append cannot
// overwrite what follows.
func (r *Reader) take(n int, field string) []byte {
	if n < 0 || n > len(r.b) {
		r.failShort(field, n)
		return nil
	}
	b := r.b[:n:n]
	r.b = r.b[n:]
	return b
}

// Raw returns the next n bytes, aliasing the input.
func (r *Reader) Raw(n int, field string) []byte { return r.take(n, field) }

func (r *Reader) Bool(field string) bool { return r.Int8(field) != 0 }

func (r *Reader) Int8(field string) int8 {
	if len(r.b) < 1 {
		r.failShort(field, 1)
		return 0
	}
	v := r.b[0]
	r.b = r.b[1:]
	return int8(v)
}

func (r *Reader) Uint16(field string) uint16 {
	if len(r.b) < 2 {
		r.failShort(field, 2)
		return 0
	}
	v := binary.BigEndian.Uint16(r.b)
	r.b = r.b[2:]
	return v
}

func (r *Reader) Uint32(field string) uint32 {
	if len(r.b) < 4 {
		r.failShort(field, 4)
		return 0
	}
	v := binary.BigEndian.Uint32(r.b)
	r.b = r.b[4:]
	return v
}

func (r *Reader) uint64(field string) uint64 {
	if len(r.b) < 8 {
		r.failShort(field, 8)
		return 0
	}
	v := binary.BigEndian.Uint64(r.b)
	r.b = r.b[8:]
	return v
}

func (r *Reader) Int16(field string) int16     { return int16(r.Uint16(field)) }
func (r *Reader) Error(field string) Error     { return Error(r.Uint16(field)) }
func (r *Reader) Int32(field string) int32     { return int32(r.Uint32(field)) }
func (r *Reader) Int64(field string) int64     { return int64(r.uint64(field)) }
func (r *Reader) Float64(field string) float64 { return math.Float64frombits(r.uint64(field)) }

func (r *Reader) UUID(field string) UUID {
	if len(r.b) < len(UUID{}) {
		r.failShort(field, len(UUID{}))
		return UUID{}
	}
	v := UUID(r.b)
	r.b = r.b[len(v):]
	return v
}

// Uvarint reads an unsigned varint of at most 32 bits in at most 5 bytes.
func (r *Reader) Uvarint(field string) uint32 {
	if len(r.b) > 0 && r.b[0] < 0x80 {
		v := r.b[0]
		r.b = r.b[1:]
		return uint32(v)
	}
	return uint32(r.uvarint(field, 5, math.MaxUint32))
}

// Varint reads a zigzag varint of at most 32 bits.
func (r *Reader) Varint(field string) int32 {
	v := r.Uvarint(field)
	return int32(v>>1) ^ -int32(v&1)
}

// Varlong reads a zigzag varint of at most 64 bits in at most 10 bytes.
func (r *Reader) Varlong(field string) int64 {
	v := r.uvarint(field, 10, math.MaxUint64)
	return int64(v>>1) ^ -int64(v&1)
}

func (r *Reader) uvarint(field string, most int, limit uint64) uint64 {
	var v uint64
	for i, c := range r.b {
		if i == most {
			break
		}
		low := uint64(c & 0x7f)
		if low > limit>>(7*i) {
			break
		}
		v |= low << (7 * i)
		if c < 0x80 {
			r.b = r.b[i+1:]
			return v
		}
	}
	if len(r.b) < most {
		r.fail(field, "unterminated varint")
	} else {
		r.fail(field, "varint too large")
	}
	return 0
}
