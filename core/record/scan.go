package record

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Summary is what is looked at of a record whose key, value and headers are passed over.
type Summary struct {
	OffsetDelta    int32
	TimestampDelta int64
	Keyless        bool
}

// windowBytes is how much of a stream is held at once. It has room for every field but keys, values and header keys, which
// are passed over piece by piece.
const windowBytes = 32 << 10

// Scanner looks at records one after another and keeps none of them: of a batch as it stands, or of a stream. It takes no
// memory but one window, for streams. The zero value is ready.
type Scanner struct {
	buf       []byte    // at hand
	source    io.Reader // of more; nil: there is no more
	window    []byte    // where p of a stream lies
	err       error     // why there is no more
	remaining int64     // bytes of the present record that are not read yet
	malformed bool      // the present record contradicts itself
}

// Scan calls visit for each of count records, which must be all there are. visit may be nil. Errors: ErrInvalid; the
// stream's; visit's. p is not changed.
func (s *Scanner) Scan(p []byte, count int32, visit func(i int32, r Summary) error) error {
	s.buf, s.source, s.err = p, nil, nil
	return s.scan(count, visit)
}

// ScanStream does the same with what a stream gives.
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

// nextFast is next for the usual record, with no headers and another one behind it, in a fraction of the time. It returns the
// record's length, or 0 for any that wants a closer look.
func (s *Scanner) nextFast(r *Summary) int {
	p := s.buf
	if s.source != nil || len(p) < recordBytesMin {
		return 0
	}
	length, at := varintAt(p, 0)
	if length < recordBytesMin-1 || length > int64(len(p)-2-at) { // number may read two bytes
		return 0
	}
	end := at + int(length)
	if p[end-1] != 0 { // there are headers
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

// varintAt reads a varint at a place with at least another byte behind it, and returns the place after it. What is no varint ends
// beyond p.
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

// next looks at one record.
func (s *Scanner) next(r *Summary) error {
	s.malformed, s.remaining = false, binary.MaxVarintLen64
	length := s.varint()
	if s.malformed || length < recordBytesMin-1 {
		return s.invalid("record length %d", length)
	}
	s.remaining = length
	s.skip(1) // the attributes, which nothing uses
	r.TimestampDelta = s.varint()
	delta := s.varint()
	r.OffsetDelta = int32(delta)
	s.malformed = s.malformed || delta != int64(r.OffsetDelta) // 32 bits, as every client reads it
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
		return s.invalid("record fields do not fill its %d bytes", length)
	}
	return nil
}

// invalid says what is wrong with a record, or with the stream it should have come from.
func (s *Scanner) invalid(format string, args ...any) error {
	if s.err != nil && !errors.Is(s.err, io.EOF) {
		return s.err
	}
	if len(s.buf) == 0 {
		return fmt.Errorf("%w: the records end early", ErrInvalid)
	}
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, args...))
}

// varint reads a number within the record.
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

// bytes passes over a field with a length and returns the length, -1 for null.
func (s *Scanner) bytes() int64 {
	length := s.varint()
	if length < -1 {
		s.malformed = true
	}
	s.skip(max(length, 0))
	return length
}

// skip passes over n bytes of the record.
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

// fill has at least n bytes at hand, if the stream has so many.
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

// maxEmptyReads bounds how often a reader may give nothing.
const maxEmptyReads = 100
