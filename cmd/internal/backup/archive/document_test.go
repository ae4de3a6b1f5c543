package archive

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"testing"

	"barnabas/core/env"
)

// paddedStore extends its objects with zeros, and records the largest read.
type paddedStore struct {
	*memoryStore
	size        int64
	largestRead int
}

func (s *paddedStore) Get(name string, offset int64, p []byte, _ env.GetMode) (int, error) {
	s.largestRead = max(s.largestRead, len(p))
	if data := s.objects[name]; offset < int64(len(data)) {
		copy(p, data[offset:])
	}
	return int(min(int64(len(p)), max(s.size-offset, 0))), nil
}

func TestOversizedDocumentIsRejectedUnloaded(t *testing.T) {
	intact, err := encodeDocument("text")
	if err != nil {
		t.Fatal(err)
	}
	for _, start := range [][]byte{nil, intact} {
		for _, size := range []int64{3 * smallDocumentBytes, 1 << 40} {
			s := &paddedStore{memoryStore: &memoryStore{objects: map[string][]byte{"point": start}}, size: size}
			_, err := (&Archive{Store: s}).readDocument("point", size)
			if !errors.Is(err, ErrCorrupt) || s.largestRead > smallDocumentBytes {
				t.Errorf("%d bytes after %.20q: got %v and a read of %d bytes, want ErrCorrupt and at most %d",
					size, start, err, s.largestRead, smallDocumentBytes)
			}
		}
	}
}

func TestLargeDocumentIsReadWhole(t *testing.T) {
	const headerBytes = len(formatName+" 1 \n") + 2*sha256.Size
	for _, size := range []int{smallDocumentBytes, 2*smallDocumentBytes + 1} {
		a, s := newMemoryArchive()
		text := bytes.Repeat([]byte("x"), size-headerBytes)
		s.objects["point"] = append(fmt.Appendf(nil, "%s 1 %x\n", formatName, sha256.Sum256(text)), text...)
		if got, err := a.readDocument("point", 10); err != nil || !bytes.Equal(got, text) {
			t.Errorf("got %d bytes and %v, want %d bytes", len(got), err, len(text))
		}
	}
}
