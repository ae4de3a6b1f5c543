package locate

import (
	"bytes"
	"encoding/binary"

	"barnabas/core/record"
)

// The positions of the header fields that are read without a valid CRC, and the only magic byte.
const (
	lengthAt          = 8
	magicAt           = 16
	lastOffsetDeltaAt = 23
	countAt           = 57

	magic = 2
)

// header is the bytes at a position where a batch should begin. Any field may be corrupt.
type header struct {
	base   record.Offset
	length int64 // of the whole batch
	// offsets is the number of offsets by the last offset delta, or the number of records if that is
	// higher. Either field may be the corrupt one, so the other is kept as offsets minus surplus.
	offsets, surplus record.Offset
	hasMagic         bool
	isZeroed         bool
}

func parseHeader(p []byte) header {
	be := binary.BigEndian
	offsets, records := record.Offset(be.Uint32(p[lastOffsetDeltaAt:]))+1, record.Offset(be.Uint32(p[countAt:]))
	return header{
		base:     record.Offset(be.Uint64(p)),
		length:   int64(be.Uint32(p[lengthAt:])) + lengthAt + 4,
		offsets:  max(offsets, records),
		surplus:  max(offsets-records, records-offsets),
		hasMagic: p[magicAt] == magic,
		isZeroed: len(bytes.TrimLeft(p[:record.HeaderBytes], "\x00")) == 0,
	}
}

// reader reads a file through a window, which looking ahead does not move.
type reader struct {
	*File
	window   []byte
	windowAt int64
	scratch  []byte // for a header outside the window
}

// fits reports whether a batch with this header at this position would end within the file.
func (r *reader) fits(h header, at int64) bool {
	return h.length >= record.HeaderBytes && h.length <= r.Size-at
}

// buffered returns the part of the window from a position on.
func (r *reader) buffered(at int64) []byte {
	if at < r.windowAt || at > r.windowAt+int64(len(r.window)) {
		return nil
	}
	return r.window[at-r.windowAt:]
}

// slide returns at least need bytes from a position on. Each window has new memory, so a caller may
// keep the bytes of a span.
func (r *reader) slide(at, need int64) ([]byte, error) {
	if p := r.buffered(at); int64(len(p)) >= need {
		return p, nil
	}
	r.window, r.windowAt = make([]byte, min(max(need, int64(r.ReadBytes)), r.Size-at)), at
	return r.window, r.Read(r.window, at)
}

// header returns the header at a position, with zeros for the bytes beyond the end of the file.
func (r *reader) header(at int64) (header, error) {
	if p := r.buffered(at); len(p) >= record.HeaderBytes {
		return parseHeader(p), nil
	}
	if r.scratch == nil {
		r.scratch = make([]byte, record.HeaderBytes)
	}
	clear(r.scratch)
	err := r.Read(r.scratch[:min(record.HeaderBytes, r.Size-at)], at)
	return parseHeader(r.scratch), err
}

// isIntact reports whether the batch with this header has a valid CRC.
func (r *reader) isIntact(h header, at int64) (bool, error) {
	if !h.hasMagic || !r.fits(h, at) {
		return false, nil
	}
	p := r.buffered(at)
	if int64(len(p)) < h.length {
		p = make([]byte, h.length)
		if err := r.Read(p, at); err != nil {
			return false, err
		}
	}
	sum, from := record.StoredChecksum(p) // unlike record.Check, this accepts a negative base offset
	return record.Checksum(p[from:h.length]) == sum, nil
}

// search calls visit for each batch with a valid CRC from a position on, and for the start of each
// range of other bytes, until visit returns false. It does not look inside an intact batch.
func (r *reader) search(at int64, visit func(*Span) bool) error {
	var s Span
	for expectedAt := at; at < r.Size; {
		p, err := r.candidate(at, at == expectedAt)
		if err != nil {
			return err
		}
		s = Span{Position: at}
		s.Header, s.Err = record.Check(p)
		if s.Err != nil && at == expectedAt {
			p = restore(&s, p)
		}
		if s.Err == nil {
			s.Kind, s.Bytes = Unconfirmed, p[:s.Header.Length]
		}
		if (s.Err == nil || at == expectedAt) && !visit(&s) {
			return nil
		}
		if s.Err == nil {
			at, expectedAt = s.end(), s.end()
			continue
		}
		if at, err = r.nextMagic(at + 1); err != nil {
			return err
		}
	}
	return nil
}

// restore makes a span a batch if only its magic byte or the sign of its base offset is corrupt. The
// CRC covers neither, and each has one valid value. It returns the span's bytes.
func restore(s *Span, p []byte) []byte {
	if len(p) < record.HeaderBytes || p[magicAt] == magic && int8(p[0]) >= 0 {
		return p
	}
	p = bytes.Clone(p[:max(record.HeaderBytes, min(parseHeader(p).length, int64(len(p))))])
	p[magicAt], p[0] = magic, p[0]&0x7f
	if h, err := record.Check(p); err == nil {
		s.Header, s.Err, s.IsRestored = h, nil, true
	}
	return p
}

// candidate returns the whole batch that the header at a position describes, or only that header if
// the batch is implausible.
func (r *reader) candidate(at int64, isExpected bool) ([]byte, error) {
	p, err := r.slide(at, min(record.HeaderBytes, r.Size-at))
	if err != nil || len(p) < record.HeaderBytes {
		return p, err
	}
	// The records of a corrupt batch can resemble a thousand headers, and checking one may read the
	// rest of the file. So a large batch in an unexpected place needs a base offset below 2^48.
	h := parseHeader(p)
	isPlausible := isExpected || h.hasMagic && (h.length <= int64(r.ReadBytes) || h.base>>48 == 0)
	if !r.fits(h, at) || !isPlausible {
		return p[:record.HeaderBytes], nil
	}
	return r.slide(at, h.length)
}

// nextMagic returns the first position from the given one on whose header has the magic byte, or the
// size of the file.
func (r *reader) nextMagic(at int64) (int64, error) {
	for r.Size-at >= record.HeaderBytes {
		p, err := r.slide(at, record.HeaderBytes)
		if err != nil {
			return 0, err
		}
		if i := bytes.IndexByte(p[magicAt:], magic); i >= 0 {
			return at + int64(i), nil
		}
		at += int64(len(p) - magicAt)
	}
	return r.Size, nil
}
