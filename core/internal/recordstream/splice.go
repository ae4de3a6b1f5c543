package recordstream

import (
	"encoding/binary"
	"io"
)

// Piece is a part of the output of Splice: new bytes, and then a range of the decompressed input.
// Either may be empty.
type Piece struct {
	Prefix   []byte
	From, To int64
}

// Len returns the size of the piece.
func (p Piece) Len() int64 { return int64(len(p.Prefix)) + p.To - p.From }

// Append appends the encoded head of a record in which rest bytes follow the head.
func (h *Head) Append(dst []byte, rest int64) []byte {
	var buffer [1 + 2*binary.MaxVarintLen64]byte
	fields := binary.AppendVarint(append(buffer[:0], h.Attributes), h.TimestampDelta)
	fields = binary.AppendVarint(fields, int64(h.OffsetDelta))
	return append(binary.AppendVarint(dst, int64(len(fields))+rest), fields...)
}

// Splice returns a stream of the pieces that next returns, until it returns false. Their ranges must
// ascend. next is called when the previous piece has been read, and may call Next.
func (r *Reader) Splice(next func() (Piece, bool)) io.Reader { return &splice{reader: r, next: next} }

type splice struct {
	reader *Reader
	next   func() (Piece, bool)
	unread Piece
}

func (s *splice) Read(p []byte) (n int, _ error) {
	r, piece := s.reader, &s.unread
	for n < len(p) && r.err == nil {
		switch {
		case len(piece.Prefix) > 0:
			copied := copy(p[n:], piece.Prefix)
			piece.Prefix, n = piece.Prefix[copied:], n+copied
		case piece.From < piece.To:
			r.recordEnd = max(r.recordEnd, piece.To)
			r.consume(piece.From-r.position, nil)
			r.consume(min(piece.To-piece.From, int64(len(p)-n)), func(q []byte) { n += copy(p[n:], q) })
			piece.From = r.position
		default:
			next, ok := s.next()
			if !ok && r.err == nil {
				return n, io.EOF
			}
			*piece = next
		}
	}
	return n, r.err
}
