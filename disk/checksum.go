package disk

import (
	"hash/crc32"
	"unsafe"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const (
	// checksumPieceBytes is a multiple of what package crc32 processes as three streams in one step.
	// Its 16 cache lines are about as many as a core loads at once; more prefetches would not overlap
	// with the checksum.
	checksumPieceBytes = 2 * minPrefetchedBytes
	// prefetchDistanceBytes is how far the prefetches are ahead of the checksum.
	prefetchDistanceBytes = 4096
	// minPrefetchedBytes is the size below which package crc32 reads sequentially, as the processor predicts.
	minPrefetchedBytes = 504
)

// Checksum implements env.Disk. Package crc32 reads in short strides that the processor does not
// predict, and would mostly wait for memory. The prefetches pass the end of p, where the next batch is.
func (*Disk) Checksum(p []byte) (sum uint32) {
	if !canPrefetch || len(p) < minPrefetchedBytes {
		return crc32.Checksum(p, castagnoli)
	}
	for len(p) > 0 {
		// The streams begin at a multiple of 8, and a shorter piece would end in one slow stream.
		unaligned := int(-uintptr(unsafe.Pointer(&p[0])) & 7)
		n := min(len(p), unaligned+checksumPieceBytes)
		prefetch(&p[0], prefetchDistanceBytes, n)
		sum, p = crc32.Update(sum, castagnoli, p[:n]), p[n:]
	}
	return sum
}
