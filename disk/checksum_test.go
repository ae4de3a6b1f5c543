package disk

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestChecksumMatchesTheStandardLibrary(t *testing.T) {
	p := make([]byte, 3*checksumPieceBytes+minPrefetchedBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(p)
	for from := range p {
		if got, want := new(Disk).Checksum(p[from:]), crc32.Checksum(p[from:], castagnoli); got != want {
			t.Fatalf("%d bytes: got %08x, want %08x", len(p)-from, got, want)
		}
	}
}

// BenchmarkChecksum verifies batches in more memory than the processor caches.
func BenchmarkChecksum(b *testing.B) {
	memory := make([]byte, 256<<20)
	for i := 0; i < len(memory); i += 64 {
		memory[i] = byte(i >> 6)
	}
	forms := []struct {
		name     string
		checksum func([]byte) uint32
	}{
		{"plain", func(p []byte) uint32 { return crc32.Checksum(p, castagnoli) }},
		{"prefetching", new(Disk).Checksum},
	}
	for _, batchBytes := range []int{256, 1 << 10, 16 << 10, 512 << 10} {
		for _, form := range forms {
			b.Run(fmt.Sprintf("%d/%s", batchBytes, form.name), func(b *testing.B) {
				b.SetBytes(int64(len(memory)))
				for b.Loop() {
					for batch := range slices.Chunk(memory, batchBytes) {
						form.checksum(batch)
					}
				}
			})
		}
	}
}
