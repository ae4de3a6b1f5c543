package placement

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"barnabas/core/env"
	"barnabas/core/record"
)

// flippedBytes has a byte of each header field that the package reads, and one of the first record.
var flippedBytes = []int{
	lengthAt - 1, epochAt - 1, magicAt - 1, magicAt, crcAt, lastOffsetDeltaAt + 3, countAt + 3, record.HeaderBytes + 2,
}

// newBlockOfFive has five batches in its first block. The last one ends in the next block.
func newBlockOfFive() *testSegment {
	s := &testSegment{}
	for i, padding := range []int{0, 200, 0, 200, env.BlockBytes} {
		p := batchOf(i, slices.Concat(batchOf(i+1, []byte("inner")), make([]byte, padding)))
		p[magicAt-1] = 5 // an epoch that a flip can lower or raise
		s.append(p)
	}
	return s
}

// Each of up to three batches of a block has a flipped bit, in any field or in its record.
func TestFlipsInSeveralBatchesCostOnlyThoseBatches(t *testing.T) {
	s := newBlockOfFive()
	var flip func(damaged []byte, from int, flips []string)
	flip = func(damaged []byte, from int, flips []string) {
		s.check(t, damaged, fmt.Sprint(flips))
		for i := from; i < len(s.positions) && len(flips) < maxCorrections; i++ {
			for _, at := range flippedBytes {
				for bit := range 2 {
					damaged[s.positions[i]+at] ^= 1 << bit
					flip(damaged, i+1, append(flips, fmt.Sprintf("batch %d byte %d bit %d;", i, at, bit)))
					damaged[s.positions[i]+at] ^= 1 << bit
				}
			}
		}
	}
	flip(bytes.Clone(s.file), 0, nil)
}

// The candidates of so many corrupt batches are not combined, but each is still tried alone.
func TestCorruptCRCAmongManyCorruptBatchesCostsOnlyItsBatch(t *testing.T) {
	s := newTestSegment(1, padded("", 1))
	damaged := bytes.Clone(s.file)
	damaged[crcAt] ^= 1
	for i := range maxCombined {
		damaged[s.positions[2*i+2]+record.HeaderBytes] ^= 1
	}
	s.check(t, damaged, "the first CRC, and every second batch")
}

// Corrections must not turn a foreign batch into the one that it has replaced, nor excuse it.
func TestForeignBatchBesideCorruptHeadersIsContradicted(t *testing.T) {
	s, other := newTestSegment(1, padded("order", 700)), newTestSegment(1, padded("wages", 700))
	for foreign := range 5 {
		for corrupt := range 6 {
			for _, at := range []int{crcAt, record.HeaderBytes} {
				from, to := s.positions[foreign], s.positions[foreign+1]
				mixed := *other
				mixed.file = bytes.Clone(s.file)
				copy(mixed.file[from:to], other.file[from:])
				mixed.file[s.positions[corrupt]+at] ^= 1
				s.checkForeign(t, &mixed, 0, env.BlockBytes)
			}
		}
	}
}

// A match restores a void entry, which would then contradict the batch that was corrected.
func TestCorrectedBlockIsNoMatch(t *testing.T) {
	s := newBlockOfFive()
	s.file[s.positions[1]+magicAt-1] ^= 1
	size := uint32(len(s.file))
	var block Block
	block.Load(Source{Seed: testSeed, Entry: s.checksums.Unsaved(0), Bytes: s.file[:End(0)], Size: size, Covered: size})
	first, _ := BatchAt(0, s.file)
	if got := block.Check(first); got != Confirmed || block.IsMatch() {
		t.Errorf("got verdict %d and a match %t, want Confirmed and false", got, block.IsMatch())
	}
}

// Neighbors whose base offsets are wrong by the same amount agree with each other, and may be too many
// to be corrected.
func TestShiftedNeighborsAreContradicted(t *testing.T) {
	s := newTestSegment(1, padded("", 1))
	for _, also := range []struct {
		name      string
		first     int // of the shifted batches
		batch, at int // of the other damage
	}{
		{"nothing", 8, -1, 0},
		{"nothing, from the first batch on", 0, -1, 0},
		{"an earlier length", 8, 1, lengthAt},
		{"a later length", 8, 20, lengthAt},
		{"a later CRC", 8, 20, crcAt},
	} {
		for count := 1; count <= 8; count++ {
			damaged := bytes.Clone(s.file)
			for i := also.first; i < also.first+count; i++ {
				damaged[s.positions[i]+lengthAt-2] ^= 1
			}
			if also.batch >= 0 {
				damaged[s.positions[also.batch]+also.at] ^= 0x80
				damaged[s.positions[also.batch]+record.HeaderBytes] ^= 1
			}
			size := uint32(len(damaged))
			var block Block
			block.Load(Source{Seed: testSeed, Entry: s.checksums.Unsaved(0), Bytes: damaged[:End(0)], Size: size, Covered: size})
			for i := also.first; i < also.first+count; i++ {
				shifted, _ := BatchAt(uint32(s.positions[i]), damaged[s.positions[i]:])
				if got := block.Check(shifted); got != Contradicted {
					t.Errorf("%d shifted batches and %s: batch %d: got verdict %d, want Contradicted", count, also.name, i, got)
				}
			}
			s.check(t, damaged, fmt.Sprintf("%d shifted batches and %s", count, also.name))
		}
	}
}
