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
