package compress

import (
	"encoding/binary"
	"errors"
	"io"
)

// maxOneShotBlockBytes is the largest decoded block that the library decodes in one call, which is
// fastest. It cannot stream, so a larger block would need memory for its whole content.
const maxOneShotBlockBytes = 4 << 20

var errSnappy = errors.New("malformed snappy block")

// snappyBlockStream decodes a large block incrementally. A block is a sequence of elements:
// literals, and copies of earlier output. The window covers the largest copy offset, which is 64
// KiB for all known compressors.
type snappyBlockStream struct {
	input     []byte // elements not parsed yet
	remaining int    // bytes still to be produced
	maxOffset int    // the largest copy offset
	window    []byte
	readPos   int // window[readPos:end] is decoded but unread
	end       int

	element snappyElement // the rest of the current element
}

// snappyElement is a literal of length bytes, or a copy of length bytes from offset bytes back.
type snappyElement struct {
	length, offset int
}

// nextElement parses an element's header. ok is false if it is incomplete.
func nextElement(p []byte) (e snappyElement, rest []byte, ok bool) {
	tag := p[0]
	extra := int(tag & 3) // size of a copy's offset
	if extra == 0 && tag>>2 >= 60 {
		extra = int(tag>>2) - 59 // size of a literal's length
	}
	if extra == 3 && tag&3 == 3 {
		extra = 4
	}
	if len(p) <= extra {
		return e, nil, false
	}
	var number [8]byte
	copy(number[:], p[1:1+extra])
	n := int(binary.LittleEndian.Uint64(number[:]))
	switch {
	case tag&3 == 0 && extra == 0:
		e.length = int(tag>>2) + 1
	case tag&3 == 0:
		e.length = n + 1
	case tag&3 == 1:
		e.length, e.offset = int(tag>>2&7)+4, int(tag>>5)<<8|n
	default:
		e.length, e.offset = int(tag>>2)+1, n
	}
	return e, p[1+extra:], tag&3 == 0 || e.offset > 0
}

// maxCopyOffset returns the largest copy offset in a block. It fails unless the elements produce
// exactly size bytes.
func maxCopyOffset(p []byte, size int) (reach int, err error) {
	at := 0
	for len(p) > 0 {
		e, rest, ok := nextElement(p)
		if !ok || e.length > size-at || e.offset > at || e.offset == 0 && e.length > len(rest) {
			return 0, errSnappy
		}
		if p = rest; e.offset == 0 {
			p = rest[e.length:]
		}
		reach, at = max(reach, e.offset), at+e.length
	}
	if at != size {
		return 0, errSnappy
	}
	return reach, nil
}

// open starts decoding the block whose elements are p. Errors: errSnappy, ErrTooLarge.
func (b *snappyBlockStream) open(p []byte, size int) error {
	reach, err := maxCopyOffset(p, size)
	if err == nil && reach > windowMax {
		err = ErrTooLarge
	}
	if err != nil {
		return err
	}
	*b = snappyBlockStream{input: p, remaining: size, maxOffset: reach, window: b.window}
	if need := reach + framedBlockBytes; len(b.window) < need {
		b.window = make([]byte, need)
	}
	return nil
}

// Read reads decoded bytes.
func (b *snappyBlockStream) Read(p []byte) (int, error) {
	if b.readPos == b.end {
		if b.remaining == 0 {
			return 0, io.EOF
		}
		b.fill()
	}
	n := copy(p, b.window[b.readPos:b.end])
	b.readPos += n
	return n, nil
}

// fill moves the history that copies need to the start of the window, and decodes until the window
// is full.
func (b *snappyBlockStream) fill() {
	kept := copy(b.window, b.window[max(b.end-b.maxOffset, 0):b.end])
	b.readPos, b.end = kept, kept
	for b.remaining > 0 && b.end < len(b.window) {
		e := &b.element
		if e.length == 0 {
			*e, b.input, _ = nextElement(b.input) // validated by maxCopyOffset
		}
		n := min(e.length, len(b.window)-b.end)
		if e.offset == 0 {
			copy(b.window[b.end:], b.input[:n])
			b.input = b.input[n:]
		} else {
			for to := b.end; to < b.end+n; { // a copy may overlap its own output
				to += copy(b.window[to:b.end+n], b.window[b.end-e.offset:to])
			}
		}
		e.length, b.end, b.remaining = e.length-n, b.end+n, b.remaining-n
	}
}

// close releases the block, and the decoding window if it is unusually large.
func (b *snappyBlockStream) close() {
	window := b.window
	if len(window) > maxRetainedBytes {
		window = nil
	}
	*b = snappyBlockStream{window: window}
}
