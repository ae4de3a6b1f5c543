package compress

import (
	"encoding/binary"
	"errors"
	"io"
)

// maxOneShotBlockBytes is how large an opened snappy block is at most that is opened as a whole, which is fast. The library can't open a
// block piece by piece, so that a larger one would take as much memory as it holds.
const maxOneShotBlockBytes = 4 << 20

var errSnappy = errors.New("a snappy block contradicts itself")

// snappyBlockStream opens a large block piece by piece. A block is a list of elements: literals, and copies of what came out before. Its
// memory is a window that has room for the copy that reaches back farthest. All known compressors reach back 64 KiB.
type snappyBlockStream struct {
	input     []byte // elements that were not looked at yet
	remaining int    // bytes that are still to come out
	maxOffset int    // how far back copies refer at most
	window    []byte
	readPos   int // window[given:end] came out and was not read yet
	end       int

	element snappyElement // the present one, as far as it did not come out yet
}

// snappyElement is a literal of so many bytes, or a copy of so many bytes from back bytes before.
type snappyElement struct {
	length, offset int
}

// nextElement takes the head of an element off p. ok is false where there is no whole one.
func nextElement(p []byte) (e snappyElement, rest []byte, ok bool) {
	tag := p[0]
	extra := int(tag & 3) // bytes of a copy's distance
	if extra == 0 && tag>>2 >= 60 {
		extra = int(tag>>2) - 59 // bytes of a literal's length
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

// maxCopyOffset returns how far back the copies of a block refer. Errors: the elements are not what makes size bytes.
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

// open begins a block, of which p are the elements. Errors: errSnappy; ErrTooLarge.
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

// Read reads what the block holds.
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

// fill opens as much as there is room for. What copies may refer to moves to the window's beginning.
func (b *snappyBlockStream) fill() {
	kept := copy(b.window, b.window[max(b.end-b.maxOffset, 0):b.end])
	b.readPos, b.end = kept, kept
	for b.remaining > 0 && b.end < len(b.window) {
		e := &b.element
		if e.length == 0 {
			*e, b.input, _ = nextElement(b.input) // it is whole: see maxCopyOffset
		}
		n := min(e.length, len(b.window)-b.end)
		if e.offset == 0 {
			copy(b.window[b.end:], b.input[:n])
			b.input = b.input[n:]
		} else {
			for to := b.end; to < b.end+n; { // a copy may reach into itself
				to += copy(b.window[to:b.end+n], b.window[b.end-e.offset:to])
			}
		}
		e.length, b.end, b.remaining = e.length-n, b.end+n, b.remaining-n
	}
}

// close lets go of the block, and of a window larger than what is usual.
func (b *snappyBlockStream) close() {
	window := b.window
	if len(window) > maxRetainedBytes {
		window = nil
	}
	*b = snappyBlockStream{window: window}
}
