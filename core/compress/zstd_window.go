package compress

import (
	"bytes"
	"encoding/binary"
)

// A zstd frame says how far back it may refer, and the library takes as much memory for it. At their highest levels Kafka's clients say
// up to 128 MiB, however little a batch holds. Such a frame is opened with windowMax: whatever holds no more than that refers no further
// back. What does is an error, as it was before.

const (
	frameMagic     = 0xfd2fb528
	frameHeadBytes = 6    // magic, descriptor, window
	singleSegment  = 0x20 // of the descriptor: there is no window, and the content's size takes its place
	windowLogFirst = 10   // the window's exponent begins there, in the upper five bits
	windowLogLast  = 27   // what Kafka's clients use at most, and open
	windowMaxByte  = (23 - windowLogFirst) << 3
)

// narrowed reads a frame with another window in its head than it has.
type narrowed struct {
	head  [frameHeadBytes]byte
	given int
	rest  *bytes.Reader
}

// narrow begins to read what rest holds, which is p, and says whether its window has to be another one.
func (n *narrowed) narrow(p []byte, rest *bytes.Reader) bool {
	if len(p) < frameHeadBytes || binary.LittleEndian.Uint32(p) != frameMagic || p[4]&singleSegment != 0 {
		return false
	}
	if p[5] <= windowMaxByte || p[5] > (windowLogLast-windowLogFirst)<<3 {
		return false
	}
	copy(n.head[:], p)
	n.head[5], n.given, n.rest = windowMaxByte, 0, rest
	rest.Reset(p[frameHeadBytes:])
	return true
}

// Read reads the head, and then the rest.
func (n *narrowed) Read(p []byte) (int, error) {
	if n.given == frameHeadBytes {
		return n.rest.Read(p)
	}
	read := copy(p, n.head[n.given:])
	n.given += read
	return read, nil
}
