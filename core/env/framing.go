package env

import (
	"encoding/binary"
	"fmt"
)

// FrameMemory allocates a Splitter's frames. The network implements it and decides on pooling.
type FrameMemory interface {
	// Take returns a frame with size uninitialized bytes.
	Take(size int) *Frame
	// Give frees a frame that was never delivered.
	Give(f *Frame)
}

// Splitter splits a byte stream into frames. The real and the simulated network share it, so they
// parse streams identically. It cannot be used after an error.
type Splitter struct {
	frameBytesMax int
	memory        FrameMemory
	length        [frameLengthBytes]byte
	lengthFilled  int
	frame         *Frame // the one being filled, or nil
	size, filled  int    // total and received bytes of the current frame
	largestFrame  int
}

const frameLengthBytes = 4

// A length prefix is untrusted, so the buffer grows as bytes arrive: a peer cannot make the broker
// hold much more than growFactor times what it has sent. A stream that has had large frames starts
// with a larger buffer, which saves copies.
//
// The first frame of a connection may be as large as any other. Kafka allows that on listeners
// without authentication, and some producers start with a large Produce request. With SASL, frames
// before authentication are limited to sasl.server.max.receive.size.
const (
	initialBufferBytes    = 4 << 10
	maxInitialBufferBytes = 4 << 20
	growFactor            = 16
)

// NewSplitter returns a splitter at the start of a stream. A frame of more than frameBytesMax bytes
// is an error.
func NewSplitter(frameBytesMax int, memory FrameMemory) Splitter {
	return Splitter{frameBytesMax: frameBytesMax, memory: memory}
}

// SetMaxFrameBytes changes the size limit for subsequent frames.
func (s *Splitter) SetMaxFrameBytes(frameBytesMax int) { s.frameBytesMax = frameBytesMax }

// Next consumes p until a frame is complete, and returns the frame and the remaining bytes. A nil
// frame without an error means that p is exhausted. Errors: ErrFrameLength.
func (s *Splitter) Next(p []byte) (f *Frame, rest []byte, err error) {
	if s.frame == nil {
		n := copy(s.length[s.lengthFilled:], p)
		s.lengthFilled += n
		p = p[n:]
		if s.lengthFilled < frameLengthBytes {
			return nil, nil, nil
		}
		if err := s.beginFrame(); err != nil {
			return nil, nil, err
		}
	}
	for s.filled < s.size && len(p) > 0 {
		n := copy(s.Unfilled(), p)
		p = p[n:]
		s.filled += n
	}
	return s.takeFrame(), p, nil
}

// beginFrame validates the length prefix and allocates the frame.
func (s *Splitter) beginFrame() error {
	size := int64(int32(binary.BigEndian.Uint32(s.length[:])))
	if size < 0 || size > int64(s.frameBytesMax) {
		return &LengthError{size, s.frameBytesMax, s.length, s.largestFrame == 0}
	}
	s.lengthFilled, s.filled, s.size = 0, 0, int(size)
	s.frame = s.memory.Take(min(s.size, max(initialBufferBytes, min(s.largestFrame, maxInitialBufferBytes))))
	return nil
}

// LengthError is an ErrFrameLength with the invalid length, which may be the first bytes of another
// protocol.
type LengthError struct {
	Length  int64
	Max     int
	bytes   [frameLengthBytes]byte
	isFirst bool // this was the stream's first frame
}

// Is makes the error match ErrFrameLength.
func (e *LengthError) Is(target error) bool { return target == ErrFrameLength }

func (e *LengthError) Error() string {
	if speaks := e.GuessProtocol(); speaks != "" {
		return fmt.Sprintf("%v: these are the first bytes of %s (%q); this listener speaks Kafka's protocol without TLS",
			ErrFrameLength, speaks, e.bytes[:])
	}
	return fmt.Sprintf("%v: %d, at most %d are allowed (socket.request.max.bytes)", ErrFrameLength, e.Length, e.Max)
}

// GuessProtocol returns the protocol that the peer appears to speak, or "".
func (e *LengthError) GuessProtocol() string {
	b := e.bytes
	switch {
	case !e.isFirst:
		return ""
	case b[0] == 0x16 && b[1] == 3:
		return "a TLS handshake"
	case string(b[:]) == "SSH-":
		return "SSH"
	case string(b[:]) == "PRI ":
		return "HTTP/2"
	}
	for _, verb := range [...]string{"GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "CONN", "TRAC", "PATC"} {
		if string(b[:]) == verb {
			return HTTP
		}
	}
	return ""
}

// HTTP is the result of GuessProtocol for an HTTP/1 request.
const HTTP = "HTTP"

// Unfilled returns the buffer for the next bytes of the current frame, or nil between frames.
// Reading directly into it and then calling Filled saves large frames a copy.
func (s *Splitter) Unfilled() []byte {
	if s.frame == nil {
		return nil
	}
	if held := len(s.frame.Bytes); s.filled == held && held < s.size {
		larger := s.memory.Take(min(s.size, held*growFactor))
		copy(larger.Bytes, s.frame.Bytes)
		s.memory.Give(s.frame)
		s.frame = larger
	}
	return s.frame.Bytes[s.filled:]
}

// Filled records that n bytes were read into the buffer from Unfilled. It returns the frame if it
// is complete.
func (s *Splitter) Filled(n int) *Frame {
	s.filled += n
	return s.takeFrame()
}

func (s *Splitter) takeFrame() *Frame {
	if s.frame == nil || s.filled < s.size {
		return nil
	}
	f := s.frame
	s.frame, s.largestFrame = nil, max(s.largestFrame, s.size)
	return f
}

// FrameBytes returns the length of the current frame.
func (s *Splitter) FrameBytes() int { return s.size }

// Partial reports whether the stream is in the middle of a frame.
func (s *Splitter) Partial() bool { return s.frame != nil || s.lengthFilled > 0 }

// Drop frees a partial frame at the end of the stream.
func (s *Splitter) Drop() {
	if s.frame != nil {
		s.memory.Give(s.frame)
		s.frame = nil
	}
	s.lengthFilled = 0
}
