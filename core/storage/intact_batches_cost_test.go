package storage

import (
	"math/rand/v2"
	"strings"
	"testing"

	"barnabas/core/record"
)

// Compressed records look random, and so hold many false headers with lengths that fit into the file.
func TestScanIgnoresFalseHeadersInACorruptBatch(t *testing.T) {
	const batches = 32
	noise, batch := make([]byte, 2<<20), newBatch(7, 1, 0, strings.Repeat("v", 2<<20))
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	largestRead, found := 0, 0
	read := func(p []byte, at int64) error {
		largestRead = max(largestRead, len(p))
		for n := copy(p, noise[min(int(at), len(noise)):]); n < len(p); {
			n += copy(p[n:], batch[(int(at)+n-len(noise))%len(batch):])
		}
		return nil
	}
	err := EachIntactBatch(int64(len(noise)+batches*len(batch)), read, func(*record.Header, []byte) error {
		found++
		return nil
	})
	if err != nil || found != batches || largestRead > len(batch) {
		t.Errorf("got %d batches, a read of %d bytes and error %v, want %d batches and at most %d bytes",
			found, largestRead, err, batches, len(batch))
	}
}
