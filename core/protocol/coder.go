package protocol

import (
	"fmt"
	"math/bits"
)

// coder encodes or decodes messages that are not marked hot. Each such message has one method that
// lists its fields in wire order, and each call either writes or reads the field. Decoding starts
// from the message's defaults, so the checks for values that a version cannot carry never fire
// then.
type coder struct {
	w        *Writer // exactly one of w and r is set
	r        *Reader
	flexible bool
}

// has checks that the message supports the version.
func (c *coder) has(message string, version, least, greatest int16) bool {
	if least <= version && version <= greatest {
		return true
	}
	if c.w != nil {
		c.w.badVersion(message, version)
	} else {
		c.r.badVersion(message, version)
	}
	return false
}

// failed reports whether decoding has failed. Encoding always runs to the end.
func (c *coder) failed() bool { return c.r != nil && c.r.err != nil }

func (c *coder) absent(field string, version int16) {
	if c.w != nil {
		c.w.absent(field, version)
	}
}

func (c *coder) bool(p *bool, field string) {
	if c.w != nil {
		c.w.Bool(*p)
	} else {
		*p = c.r.Bool(field)
	}
}

func (c *coder) int8(p *int8, field string) {
	if c.w != nil {
		c.w.Int8(*p)
	} else {
		*p = c.r.Int8(field)
	}
}

func (c *coder) int16(p *int16, field string) {
	if c.w != nil {
		c.w.Int16(*p)
	} else {
		*p = c.r.Int16(field)
	}
}

func (c *coder) uint16(p *uint16, field string) {
	if c.w != nil {
		c.w.Uint16(*p)
	} else {
		*p = c.r.Uint16(field)
	}
}

func (c *coder) error(p *Error, field string) {
	if c.w != nil {
		c.w.Error(*p)
	} else {
		*p = c.r.Error(field)
	}
}

func (c *coder) int32(p *int32, field string) {
	if c.w != nil {
		c.w.Int32(*p)
	} else {
		*p = c.r.Int32(field)
	}
}

func (c *coder) uint32(p *uint32, field string) {
	if c.w != nil {
		c.w.Uint32(*p)
	} else {
		*p = c.r.Uint32(field)
	}
}

func (c *coder) int64(p *int64, field string) {
	if c.w != nil {
		c.w.Int64(*p)
	} else {
		*p = c.r.Int64(field)
	}
}

func (c *coder) float64(p *float64, field string) {
	if c.w != nil {
		c.w.Float64(*p)
	} else {
		*p = c.r.Float64(field)
	}
}

func (c *coder) uuid(p *UUID, field string) {
	if c.w != nil {
		c.w.UUID(*p)
	} else {
		*p = c.r.UUID(field)
	}
}

func (c *coder) string(p *string, field string) { c.text(p, c.flexible, field) }

// oldString codes a string with a non-compact length in every version.
func (c *coder) oldString(p *string, field string) { c.text(p, false, field) }

func (c *coder) text(p *string, flexible bool, field string) {
	if c.w != nil {
		c.w.String(flexible, *p, field)
	} else {
		*p = c.r.String(flexible, field)
	}
}

func (c *coder) nullString(p *NullString, inflexible, nullable bool, field string) {
	flexible := c.flexible && !inflexible
	if c.w != nil {
		c.w.NullString(flexible, nullable, *p, field)
	} else {
		*p = c.r.NullString(flexible, nullable, field)
	}
}

func (c *coder) bytes(p *[]byte, nullable bool, field string) {
	if c.w != nil {
		c.w.BytesField(c.flexible, nullable, *p)
	} else {
		*p = c.r.Bytes(c.flexible, nullable, field)
	}
}

func (c *coder) records(p *Records, nullable bool, field string) {
	if c.w != nil {
		c.w.Records(c.flexible, nullable, *p)
	} else {
		*p = c.r.Records(c.flexible, nullable, field)
	}
}

// present codes the marker of a nullable struct, and reports whether the struct follows. Decoding
// charges size bytes for it.
func (c *coder) present(present bool, size int, field string) bool {
	if c.w != nil {
		return c.w.Present(present)
	}
	return c.r.Present(size, field)
}

// presentTagged codes the marker of a nullable struct within a tagged field, and reports whether
// the struct follows.
func (c *coder) presentTagged(present bool, size int, field string) bool {
	if c.w != nil {
		return c.w.PresentTagged(present)
	}
	return c.r.PresentTagged(size, field)
}

// Special results of array and nullArray, besides the number of elements to allocate.
const (
	noAllocation = -1 // encoding, or a non-nullable array is empty
	gotNull      = -2 // null was read
)

// array writes an array's length, or reads it and returns the number of elements to allocate. See
// [Reader.ArrayLen].
func (c *coder) array(n, least, size int, field string) int {
	if c.w != nil {
		c.w.Length(c.flexible, n)
		return noAllocation
	}
	return c.r.ArrayLen(c.flexible, false, least, size, field)
}

// nullArray writes the length of an array that may be null if nullable is set, or reads it and
// returns the number of elements to allocate.
func (c *coder) nullArray(n int, isNull, nullable bool, least, size int, field string) int {
	if c.w != nil {
		c.w.ArrayLen(c.flexible, nullable, isNull, n, field)
		return noAllocation
	}
	if n = c.r.ArrayLen(c.flexible, nullable, least, size, field); n < 0 {
		return gotNull
	}
	return n
}

// noTags codes the tagged fields of a struct that defines none.
func (c *coder) noTags(name string) {
	switch {
	case !c.flexible:
	case c.w != nil:
		c.w.Uvarint(0)
	default:
		c.r.skipTags(name)
	}
}

// tagCoder iterates over the tagged fields of a struct that are being written or read.
type tagCoder struct {
	tag  uint32
	name string

	sent  uint64 // bit set of the tags to write
	start int    // position of the field being written, or 0

	remaining int    // fields still to read
	seen      uint64 // bit set of the tags read so far
	outer     savedSection
	inField   bool // a field is being read
}

func (c *coder) tags(sent uint64, name string) tagCoder {
	t := tagCoder{sent: sent, name: name}
	if c.w != nil {
		c.w.Uvarint(uint32(bits.OnesCount64(sent)))
	} else {
		t.remaining = c.r.tags(name)
	}
	return t
}

// next advances to the next field. Fields are written in tag order.
func (t *tagCoder) next(c *coder) bool {
	if c.w == nil {
		return t.nextRead(c.r)
	}
	if t.start > 0 {
		c.w.endTag(t.start)
	}
	if t.sent == 0 {
		return false
	}
	t.tag = uint32(bits.TrailingZeros64(t.sent))
	t.sent &= t.sent - 1
	t.start = c.w.beginTag(t.tag)
	return true
}

func (t *tagCoder) nextRead(r *Reader) bool {
	if t.inField {
		r.leaveTag(t.outer, t.name)
	}
	if t.remaining == 0 || r.err != nil {
		return false
	}
	t.remaining--
	t.tag, t.outer = r.enterTag(t.name)
	t.inField = true
	// A repeated tag would be decoded on top of the first value.
	if t.tag < 64 {
		if t.seen&(1<<t.tag) != 0 {
			r.fail(t.name, fmt.Sprintf("duplicate tag %d", t.tag))
		}
		t.seen |= 1 << t.tag
	}
	return r.err == nil
}

// skip skips an unknown tagged field.
func (t *tagCoder) skip(c *coder) {
	if c.w == nil {
		c.r.skipTag(t.outer)
		t.inField = false
	}
}
