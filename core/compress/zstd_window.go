package compress

import (
	"bytes"
	"encoding/binary"
)

// A zstd frame declares a window size, which the library allocates. At their highest levels Kafka's
// clients declare up to 128 MiB even for tiny batches. Such a frame is decoded with windowMax
// instead, which is safe for any content up to that size. A frame that really refers further back
// is an error.

const (
	frameMagic       = 0xfd2fb528
	frameHeaderBytes = 6    // magic, descriptor, window
	singleSegment    = 0x20 // descriptor flag: the content size replaces the window size
	minWindowLog     = 10   // the window byte's upper five bits are the exponent minus this
	maxWindowLog     = 27   // the largest that Kafka's clients write or accept
	windowMaxByte    = (23 - minWindowLog) << 3
)

// windowLimiter presents a zstd frame with a smaller window in its header.
type windowLimiter struct {
	header  [frameHeaderBytes]byte
	readPos int
	rest    *bytes.Reader
}

// reset starts reading the frame p from rest, and reports whether its window needs to be reduced.
func (n *windowLimiter) reset(p []byte, rest *bytes.Reader) bool {
	if len(p) < frameHeaderBytes || binary.LittleEndian.Uint32(p) != frameMagic || p[4]&singleSegment != 0 {
		return false
	}
	if p[5] <= windowMaxByte || p[5] > (maxWindowLog-minWindowLog)<<3 {
		return false
	}
	copy(n.header[:], p)
	n.header[5], n.readPos, n.rest = windowMaxByte, 0, rest
	rest.Reset(p[frameHeaderBytes:])
	return true
}

// Read returns the modified header and then the rest of the frame.
func (n *windowLimiter) Read(p []byte) (int, error) {
	if n.readPos == frameHeaderBytes {
		return n.rest.Read(p)
	}
	read := copy(p, n.header[n.readPos:])
	n.readPos += read
	return read, nil
}
