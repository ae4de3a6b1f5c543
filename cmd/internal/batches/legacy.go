package batches

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/record"
)

// A Kafka cluster may still hold messages in the formats from before Kafka 0.11, with magic 0 or 1.
// A compressed message wraps other messages in its value, and has the offset of the last one.

const (
	messagePrefixBytes = 12 // the offset and the size
	magicPosition      = 16
)

// openMessage is openBatch for a message. The header has only its last offset and its length.
func (s *scanner) openMessage(p []byte) (h record.Header, advance func() bool, err error) {
	length := messagePrefixBytes + int64(binary.BigEndian.Uint32(p[8:]))
	if length > int64(len(p)) {
		return h, nil, record.ErrTruncated
	}
	var m kmsg.MessageV1
	if p = p[:length]; len(p) > magicPosition && p[magicPosition] == 0 {
		var old kmsg.MessageV0
		err = old.ReadFrom(p)
		m = kmsg.MessageV1{Offset: old.Offset, CRC: old.CRC, Attributes: old.Attributes, Value: old.Value}
	} else {
		err = m.ReadFrom(p)
	}
	if err != nil {
		return h, nil, record.ErrInvalid
	}
	if uint32(m.CRC) != crc32.ChecksumIEEE(p[magicPosition:]) {
		return h, nil, record.ErrCRC
	}
	h = record.Header{BaseOffset: record.Offset(m.Offset), Length: len(p)}
	attributes := record.Attributes(m.Attributes)
	if attributes.Codec() != 0 {
		p = m.Value
	}
	// Wrapped offsets may be relative, so a first pass finds the last one.
	s.err = s.open(attributes.Codec(), p)
	var last int64
	for s.advanceMessage() {
		last = s.Offset
	}
	if s.err != nil {
		return h, nil, s.err
	}
	return h, func() bool {
		if !s.advanceMessage() {
			return false
		}
		s.Offset += m.Offset - last
		if m.Magic == 1 && attributes.IsLogAppendTime() {
			s.Timestamp = m.Timestamp
		}
		return true
	}, s.open(attributes.Codec(), p)
}

// advanceMessage moves to the next message, if there is one, and reads the fields before its key.
func (r *Record) advanceMessage() bool {
	if !r.hasNext() {
		return false
	}
	r.left = messagePrefixBytes
	r.Offset, r.Timestamp = r.fixed(8), -1
	size := r.fixed(4)
	r.left = size
	r.skip(4) // the CRC
	magic := r.fixed(1)
	r.skip(1) // the attributes
	if magic == 1 {
		r.Timestamp = r.fixed(8)
	}
	return r.err == nil
}
