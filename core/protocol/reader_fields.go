package protocol

import (
	"fmt"
	"math"
)

// This file reads length-prefixed values: strings, bytes, arrays and tagged fields. In flexible
// versions the prefix is the length plus one as an unsigned varint, with 0 for null. In earlier
// versions it is an int16 for strings and otherwise an int32, with -1 for null.

// null is the length of a null value.
const null = -1

// stringLen reads a string's length, or null.
func (r *Reader) stringLen(flexible bool, field string) int {
	if flexible {
		n := int(r.Uvarint(field)) - 1
		if n > math.MaxInt16 {
			r.fail(field, fmt.Sprintf("a string of %d bytes is too long", n))
			return null
		}
		return n
	}
	return int(r.Int16(field))
}

// length reads the length of bytes, records or an array, or null.
func (r *Reader) length(flexible bool, field string) int {
	if flexible {
		return int(r.Uvarint(field)) - 1
	}
	return int(r.Int32(field))
}

// requireNonNull fails if the length is negative.
func (r *Reader) requireNonNull(n int, field string) bool {
	if n >= 0 {
		return true
	}
	r.failNegative(n, field)
	return false
}

func (r *Reader) failNegative(n int, field string) {
	if n == null {
		r.fail(field, "null is not allowed in this version")
	} else {
		r.fail(field, fmt.Sprintf("negative length %d", n))
	}
}

// isNonNull reports whether the length is that of a value rather than null.
func (r *Reader) isNonNull(n int, field string) bool {
	if n < null {
		r.failNegative(n, field)
	}
	return n >= 0
}

// minStringBytes returns the minimum encoded size of a string.
func minStringBytes(flexible bool) int {
	if flexible {
		return 1
	}
	return 2
}

// String reads a non-nullable string.
func (r *Reader) String(flexible bool, field string) string {
	n := r.stringLen(flexible, field)
	if r.err != nil || !r.requireNonNull(n, field) {
		return ""
	}
	return r.text(n, field)
}

// NullString reads a string that may be null if nullable is set.
func (r *Reader) NullString(flexible, nullable bool, field string) NullString {
	n := r.stringLen(flexible, field)
	if r.err != nil {
		return NullString{}
	}
	if nullable && !r.isNonNull(n, field) || !nullable && !r.requireNonNull(n, field) {
		return NullString{}
	}
	return NullString{Value: r.text(n, field), Valid: true}
}

func (r *Reader) text(n int, field string) string {
	b := r.take(n, field)
	if len(b) == 0 || !r.charge(n, field) {
		return ""
	}
	if r.names != nil {
		return r.names.intern(b)
	}
	return string(b)
}

// reuseSlice returns a slice of n elements with arbitrary contents, reusing s if it has the
// capacity.
func reuseSlice[T any](s []T, n int) []T {
	if n <= cap(s) {
		return s[:n]
	}
	return make([]T, n)
}

// Bytes reads bytes that may be null if nullable is set. They alias the input.
func (r *Reader) Bytes(flexible, nullable bool, field string) []byte {
	n := r.length(flexible, field)
	if r.err != nil {
		return nil
	}
	if nullable && !r.isNonNull(n, field) || !nullable && !r.requireNonNull(n, field) {
		return nil
	}
	return r.take(n, field)
}

// Records reads a records field; it aliases the input.
func (r *Reader) Records(flexible, nullable bool, field string) Records {
	return Records{Bytes: r.Bytes(flexible, nullable, field)}
}

// ArrayLen reads an array's length, or -1 for null. It checks that the input can hold that many
// elements of least bytes each, and charges size bytes of memory per element.
func (r *Reader) ArrayLen(flexible, nullable bool, least, size int, field string) int {
	n := r.length(flexible, field)
	if r.err != nil {
		return null
	}
	if nullable && !r.isNonNull(n, field) || !nullable && !r.requireNonNull(n, field) {
		return null
	}
	if n > len(r.b)/least {
		r.fail(field, fmt.Sprintf("%d elements of at least %d bytes do not fit in the remaining %d bytes", n, least, len(r.b)))
		return null
	}
	if r.elementBudget > 0 {
		if n >= r.elementBudget {
			r.fail(field, fmt.Sprintf("%d elements exceed the per-request limit, which allows %d more", n, r.elementBudget-1))
			return null
		}
		r.elementBudget -= n
	}
	if !r.charge(n*size, field) {
		return null
	}
	return n
}

// tags reads the number of a struct's tagged fields. Each takes at least two bytes.
func (r *Reader) tags(name string) int {
	if len(r.b) > 0 && r.b[0] == 0 {
		r.b = r.b[1:]
		return 0
	}
	n := int(r.Uvarint(name))
	if n > len(r.b)/2 {
		r.fail(name, fmt.Sprintf("%d tagged fields do not fit in the remaining %d bytes", n, len(r.b)))
		return 0
	}
	return n
}

// skipTags skips the tagged fields of a struct that defines none.
func (r *Reader) skipTags(name string) {
	for n := r.tags(name); n > 0 && r.err == nil; n-- {
		_, outer := r.enterTag(name)
		r.skipTag(outer)
	}
}

// savedSection holds the enclosing input while a tagged field is read.
type savedSection struct {
	b   []byte
	end int
}

// enterTag reads a tag and its size, and narrows the reader to the field's bytes.
func (r *Reader) enterTag(name string) (tag uint32, outer savedSection) {
	tag = r.Uvarint(name)
	size := int(r.Uvarint(name))
	if size > len(r.b) {
		r.failShort(name, size)
		return tag, savedSection{}
	}
	outer = savedSection{b: r.b[size:], end: r.end}
	r.end -= len(r.b) - size
	r.b = r.b[:size:size]
	return tag, outer
}

// leaveTag continues after the tagged field, which must have been read completely.
func (r *Reader) leaveTag(outer savedSection, field string) {
	if r.err != nil {
		return
	}
	if len(r.b) > 0 {
		r.fail(field, fmt.Sprintf("%d trailing bytes in the tagged field", len(r.b)))
		return
	}
	r.b, r.end = outer.b, outer.end
}

// skipTag continues after an unknown tagged field.
func (r *Reader) skipTag(outer savedSection) {
	if r.err == nil {
		r.b, r.end = outer.b, outer.end
	}
}

// badVersion fails for a version that the message does not support.
func (r *Reader) badVersion(message string, version int16) {
	r.fail(message, fmt.Sprintf("unsupported version %d", version))
}

// Present reads the marker of a nullable struct, and charges size bytes of memory if the struct
// follows.
func (r *Reader) Present(size int, field string) bool {
	n := r.Int8(field)
	if r.err != nil || n < 0 {
		return false
	}
	return r.charge(size, field)
}

// PresentTagged reads the marker of a nullable struct within a tagged field, and charges size bytes
// of memory if the struct follows.
func (r *Reader) PresentTagged(size int, field string) bool {
	if n := r.Uvarint(field); r.err != nil || n == 0 {
		return false
	}
	return r.charge(size, field)
}
