package compress

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/snappy"
)

// Kafka's clients write either a single snappy block or the framing of Java's xerial library:
//
//	 0 magic    0x82 "SNAPPY" 0
//	 8 version  int32 1
//	12 minimum compatible version  int32 1
//	16 blocks: length int32, block
const (
	framedMagic       = "\x82SNAPPY\x00"
	framedHeaderBytes = 16
	framedBlockBytes  = 32 << 10 // the block size of Java's library
)

// ratioMax is the maximum compression ratio of a block: three bytes expand to at most 64.
const ratioMax = 22

// snappyReader decompresses a framed stream or a single block.
type snappyReader struct {
	input   []byte // not decoded yet
	framed  bool
	limit   int64
	block   []byte // the current decoded block
	readPos int    // within block
	large   snappyBlockStream
}

func (s *snappyReader) reset(p []byte, most int64) {
	s.input, s.limit, s.readPos, s.block = p, most, 0, s.block[:0]
	s.large.close()
	s.framed = len(p) >= framedHeaderBytes && string(p[:len(framedMagic)]) == framedMagic
}

func (s *snappyReader) close() {
	s.input, s.readPos, s.block = nil, 0, s.block[:0]
	s.large.close()
	if cap(s.block) > maxRetainedBytes {
		s.block = nil
	}
}

// Read reads from the current block.
func (s *snappyReader) Read(p []byte) (int, error) {
	for s.readPos == len(s.block) {
		if n, err := s.large.Read(p); err == nil {
			return n, nil
		}
		if len(s.input) == 0 {
			return 0, io.EOF
		}
		if err := s.nextBlock(); err != nil {
			return 0, err
		}
	}
	n := copy(p, s.block[s.readPos:])
	s.readPos += n
	return n, nil
}

// nextBlock decodes the next block.
func (s *snappyReader) nextBlock() error {
	block := s.input
	if s.framed {
		if len(s.input) >= framedHeaderBytes && string(s.input[:len(framedMagic)]) == framedMagic { // streams may be concatenated
			s.input = s.input[framedHeaderBytes:]
			s.block, s.readPos = s.block[:0], 0
			return nil
		}
		if len(s.input) < 4 {
			return io.ErrUnexpectedEOF
		}
		length := int64(int32(binary.BigEndian.Uint32(s.input)))
		if length < 0 || length > int64(len(s.input)-4) {
			return fmt.Errorf("block length %d exceeds the remaining %d bytes", length, len(s.input)-4)
		}
		block, s.input = s.input[4:4+length], s.input[4+length:]
	} else {
		s.input = nil
	}
	return s.decodeBlock(block)
}

func (s *snappyReader) decodeBlock(block []byte) error {
	size, err := snappy.DecodedLen(block)
	if err != nil {
		return err
	}
	if int64(size) > ratioMax*int64(len(block)) {
		return fmt.Errorf("a block of %d bytes declares an impossible decompressed size of %d", len(block), size)
	}
	if int64(size) > s.limit {
		return ErrTooLarge
	}
	s.limit -= int64(size)
	s.block, s.readPos = s.block[:0], 0
	if size > maxOneShotBlockBytes {
		_, head := binary.Uvarint(block)
		return s.large.open(block[head:], size)
	}
	if cap(s.block) < size {
		s.block = make([]byte, size)
	}
	s.block, err = snappy.Decode(s.block[:cap(s.block)], block)
	return err
}

// snappyWriter writes the framing of Java's library.
type snappyWriter struct {
	out         io.Writer
	block       []byte // buffered input
	compressed  []byte
	wroteHeader bool
}

// Write writes every block that becomes full.
func (s *snappyWriter) Write(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		taken := min(framedBlockBytes-len(s.block), len(p)-n)
		s.block = append(s.block, p[n:n+taken]...)
		if n += taken; len(s.block) == framedBlockBytes {
			err = s.flush()
		}
	}
	return n, err
}

// Close writes the last block.
func (s *snappyWriter) Close() error {
	if len(s.block) == 0 && s.wroteHeader {
		return nil
	}
	return s.flush()
}

func (s *snappyWriter) flush() error {
	s.compressed = s.compressed[:0]
	if !s.wroteHeader {
		s.compressed = append(append(s.compressed, framedMagic...), 0, 0, 0, 1, 0, 0, 0, 1)
		s.wroteHeader = true
	}
	if len(s.block) > 0 {
		at := len(s.compressed) + 4
		s.compressed = slices.Grow(s.compressed, 4+snappy.MaxEncodedLen(len(s.block)))
		block := snappy.Encode(s.compressed[at:cap(s.compressed)], s.block)
		s.compressed = append(binary.BigEndian.AppendUint32(s.compressed, uint32(len(block))), block...)
		s.block = s.block[:0]
	}
	_, err := s.out.Write(s.compressed)
	return err
}
