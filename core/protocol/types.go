package protocol

import (
	"encoding/base64"
)

// NullString is a nullable string whose zero value is null. Unlike a pointer, it needs no
// allocation and cannot cause a nil dereference.
type NullString struct {
	Value string
	Valid bool // false means null
}

// String returns s as a non-null NullString.
func String(s string) NullString { return NullString{Value: s, Valid: true} }

// String returns the string, empty if null.
func (s NullString) String() string { return s.Value }

// empty reports whether s is null or empty, so that omitting it loses nothing.
func (s NullString) empty() bool { return s.Value == "" }

// Records holds the concatenated record batches of a records field. Bytes comes first: decoding
// sets it to alias the input, and encoding copies it. Parts follow and are never copied, so their
// contents may be filled in after encoding as long as their lengths stay the same. If both are nil,
// the field is null.
type Records struct {
	Bytes []byte
	Parts [][]byte
}

// Len returns the total number of bytes.
func (r Records) Len() int {
	n := len(r.Bytes)
	for _, part := range r.Parts {
		n += len(part)
	}
	return n
}

// Null reports whether the field is null rather than empty.
func (r Records) Null() bool { return r.Bytes == nil && r.Parts == nil }

// UUID is a universally unique identifier, big-endian as on the wire.
type UUID [16]byte

// MetadataTopicID returns the topic ID of __cluster_metadata.
func MetadataTopicID() UUID { return UUID{15: 1} }

// IsZero reports whether u is the zero UUID, which means none.
func (u UUID) IsZero() bool { return u == UUID{} }

// String returns Kafka's format: 22 characters of unpadded URL-safe base64.
func (u UUID) String() string { return base64.RawURLEncoding.EncodeToString(u[:]) }
