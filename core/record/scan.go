package record

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Summary describes a record without its key, value and headers.
type Summary struct {
	OffsetDelta    int32
	TimestampDelta int64
	Keyless        bool
}

// windowBytes is the size of a stream's read buffer. Every field fits into it except keys, values
// and header keys, which are skipped in pieces.
const windowBytes = 32 << 10

// Scanner validates records from a slice or a stream without retaining them. Its only allocation is
// the buffer for streams. The zero value is ready to use.
type Scanner struct {
	buf       []byte    // unread bytes
	source    io.Reader // nil if there is no more input
	window    []byte    // backs buf for a stream
	err       error     // why the input ended
	remaining int64     // unread bytes of the current record
	malformed bool      // the current record is invalid
}

// Scan calls visit, unless it is nil, for each record. p must hold exactly count records, and is
// not modified. Errors: ErrInvalid, and those of visit.
func (s *Scanner) Scan(p []byte, count int32, visit func(i int32, r Summary) error) error {
	s.buf, s.source, s.err = p, nil, nil
	return s.scan(count, visit)
}

// ScanStream reads count records from a stream and calls visit, unless it is nil, for each. Errors:
// ErrInvalid, and those of visit and of the stream.
func (s *Scanner) ScanStream(from io.Reader, count int32, visit func(i int32, r Summary) error) error {
	if s.window == nil {
		s.window = make([]byte, windowBytes)
	}
	s.buf, s.source, s.err = nil, from, nil
	err := s.scan(count, visit)
	s.source = nil
	return err
}

func (s *Scanner) scan(count int32, visit func(i int32, r Summary) error) error {
	var r Summary
	for i := range count {
		if n := s.nextFast(&r); n > 0 {
			s.buf = s.buf[n:]
		} else if err := s.next(&r); err != nil {
			return fmt.Errorf("record %d of %d: %w", i, count, err)
		}
		if visit != nil {
			if err := visit(i, r); err != nil {
				return err
			}
		}
	}
	if s.fill(1); s.err != nil && !errors.Is(s.err, io.EOF) {
		return s.err
	}
	if len(s.buf) > 0 {
		return fmt.Errorf("%w: bytes follow the last of %d records", ErrInvalid, count)
	}
	return nil
}

// nextFast is the fast path of next, for a record without headers that is not the last in the
// buffer. It returns the record's length, or 0 if the slow path is needed.
func (s *Scanner) nextFast(r *Summary) int {
	p := s.buf
	if len(p) < recordBytesMin {
		return 0
	}
	length, at := varintAt(p, 0)
	if length < recordBytesMin-1 || length > int64(len(p)-2-at) { // varintAt may read two bytes
		return 0
	}
	end := at + int(length)
	if p[end-1] != 0 { // the record has headers
		return 0
	}
	delta := int64(0)
	r.TimestampDelta, at = varintAt(p, at+1)
	if at < end {
		delta, at = varintAt(p, at)
	}
	r.OffsetDelta = int32(delta)
	for field := range 2 {
		if at >= end {
			return 0
		}
		size, from := varintAt(p, at)
		if size < -1 || size > int64(end-from) {
			return 0
		}
		if field == 0 {
			r.Keyless = size < 0
		}
		at = from + int(max(size, 0))
	}
	if at != end-1 || delta != int64(r.OffsetDelta) {
		return 0
	}
	return end
}

// varintAt reads the varint at a position that is followed by at least one more byte, and returns
// the position after it. For an invalid varint, that is beyond p.
func varintAt(p []byte, at int) (value int64, end int) {
	if a, b := int64(p[at]), int64(p[at+1]); a < 0x80 {
		return a>>1 ^ -(a & 1), at + 1
	} else if b < 0x80 {
		a = a&0x7f | b<<7
		return a>>1 ^ -(a & 1), at + 2
	}
	value, n := binary.Varint(p[at:])
	if n <= 0 {
		return 0, len(p)
	}
	return value, at + n
}

// next scans one record.
func (s *Scanner) next(r *Summary) error {
	s.malformed, s.remaining = false, binary.MaxVarintLen64
	length := s.varint()
	if s.malformed || length < recordBytesMin-1 {
		return s.invalid("record length %d", length)
	}
	s.remaining = length
	s.skip(1) // the unused attributes byte
	r.TimestampDelta = s.varint()
	delta := s.varint()
	r.OffsetDelta = int32(delta)
	s.malformed = s.malformed || delta != int64(r.OffsetDelta) // clients read it as 32 bits
	r.Keyless = s.bytes() < 0
	s.bytes()
	headers := s.varint()
	if s.malformed || headers < 0 || headers > s.remaining/2 {
		return s.invalid("%d record headers in %d bytes", headers, s.remaining)
	}
	for range headers {
		if s.bytes() < 0 { // only a value may be null
			s.malformed = true
		}
		s.bytes()
		if s.malformed {
			break
		}
	}
	if s.malformed || s.remaining != 0 {
		return s.invalid("record fields do not match the record length %d", length)
	}
	return nil
}

// invalid returns the error for a malformed record, or the stream's error if it caused the problem.
func (s *Scanner) invalid(format string, args ...any) error {
	if s.err != nil && !errors.Is(s.err, io.EOF) {
		return s.err
	}
	if len(s.buf) == 0 {
		return fmt.Errorf("%w: unexpected end of records", ErrInvalid)
	}
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, args...))
}

// varint reads a varint within the record.
func (s *Scanner) varint() int64 {
	if len(s.buf) < binary.MaxVarintLen64 {
		s.fill(binary.MaxVarintLen64)
	}
	v, n := binary.Varint(s.buf)
	if n <= 0 || int64(n) > s.remaining || s.malformed {
		s.malformed = true
		return 0
	}
	s.buf, s.remaining = s.buf[n:], s.remaining-int64(n)
	return v
}

// bytes skips a length-prefixed field and returns its length, or -1 for null.
func (s *Scanner) bytes() int64 {
	length := s.varint()
	if length < -1 {
		s.malformed = true
	}
	s.skip(max(length, 0))
	return length
}

// skip skips n bytes of the record.
func (s *Scanner) skip(n int64) {
	if n > s.remaining || s.malformed {
		s.malformed = true
		return
	}
	s.remaining -= n
	for n > int64(len(s.buf)) {
		n -= int64(len(s.buf))
		s.buf = nil
		if s.fill(1); len(s.buf) == 0 {
			s.malformed = true
			return
		}
	}
	s.buf = s.buf[n:]
}

// fill buffers at least n bytes, if the stream has that many.
func (s *Scanner) fill(n int) {
	if s.source == nil || s.err != nil || len(s.buf) >= n {
		return
	}
	held := copy(s.window, s.buf)
	idle := 0
	for held < n && s.err == nil {
		var got int
		got, s.err = s.source.Read(s.window[held:])
		held += got
		if idle++; got > 0 {
			idle = 0
		}
		if idle > maxEmptyReads && s.err == nil {
			s.err = io.ErrNoProgress
		}
	}
	s.buf = s.window[:held]
}

// maxEmptyReads bounds the reads that return neither data nor an error.
const maxEmptyReads = 100
