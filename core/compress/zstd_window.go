package compress

import (
	"bytes"
	"encoding/binary"
)

// A zstd frame says how far back it may refer, and the library takes as much memory for it. At their highest levels Kafka's clients say
// up to 128 MiB, however little a batch holds. Such a frame is opened with windowMax: whatever holds no more than that refers no further
// back. What does is an error, as it was before.

const (
	frameMagic       = 0xfd2fb528
	frameHeaderBytes = 6    // magic, descriptor, window
	singleSegment    = 0x20 // of the descriptor: there is no window, and the content's size takes its place
	minWindowLog     = 10   // the window's exponent begins there, in the upper five bits
	maxWindowLog     = 27   // what Kafka's clients use at most, and open
	windowMaxByte    = (23 - minWindowLog) << 3
)

// windowLimiter reads a frame with another window in its head than it has.
type windowLimiter struct {
	header  [frameHeaderBytes]byte
	readPos int
	rest    *bytes.Reader
}

// reset begins to read what rest holds, which is p, and says whether its window has to be another one.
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

// Read reads the head, and then the rest.
func (n *windowLimiter) Read(p []byte) (int, error) {
	if n.readPos == frameHeaderBytes {
		return n.rest.Read(p)
	}
	read := copy(p, n.header[n.readPos:])
	n.readPos += read
	return read, nil
}
