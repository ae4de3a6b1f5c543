package ledger

import "errors"

// fieldReader reads big-endian fields. It keeps the first error, and returns zeros after that.
type fieldReader struct {
	rest []byte
	err  error
}

var errShortFields = errors.New("state is truncated")

func (s *fieldReader) take(n int) []byte {
	if n < 0 || n > len(s.rest) {
		s.rest, s.err = nil, errShortFields
		return nil
	}
	p := s.rest[:n]
	s.rest = s.rest[n:]
	return p
}

// uint reads an unsigned integer of the given size.
func (s *fieldReader) uint(bytes int) (n uint64) {
	for _, b := range s.take(bytes) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (s *fieldReader) uuid() (id [16]byte) {
	copy(id[:], s.take(16))
	return id
}
