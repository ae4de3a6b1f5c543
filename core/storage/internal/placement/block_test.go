package placement

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"barnabas/core/env"
	"barnabas/core/record"
)

var testSeed = SeedOf([16]byte{1}, 0, 0)

// testSegment is a segment file and its checksums.
type testSegment struct {
	file      []byte
	positions []int // of each batch, and the size
	checksums Checksums
	hasGaps   bool
}

// newTestSegment has batches of one record, whose offsets are step apart, in a little over three blocks.
func newTestSegment(step int, value func(i int) []byte) *testSegment {
	s := &testSegment{hasGaps: step > 1}
	for i := 0; len(s.file) < 3*env.BlockBytes+100; i++ {
		s.append(batchOf(i*step, value(i)))
	}
	s.positions = append(s.positions, len(s.file))
	return s
}

func (s *testSegment) append(p []byte) {
	b, _ := BatchAt(uint32(len(s.file)), p)
	s.checksums.Add(testSeed, b, uint32(len(p)))
	s.file, s.positions = append(s.file, p...), append(s.positions, len(s.file))
}

func batchOf(offset int, value []byte) []byte {
	b := record.NewBuilder(nil, 0, 1)
	b.Append(int64(offset), nil, value)
	return b.Finish(record.Offset(offset))
}

func padded(prefix string, size int) func(int) []byte {
	return func(i int) []byte { return fmt.Appendf(nil, "%s%0*d", prefix, size, i) }
}

// check fails unless the intact batches in a damaged file are contradicted exactly if they are not
// the original ones. A changed base offset or epoch may be left to inference if there are no gaps.
func (s *testSegment) check(t *testing.T, damaged []byte, damage string) {
	t.Helper()
	var block Block
	for at := 0; at+record.HeaderBytes <= len(damaged); at++ {
		if damaged[at+16] != 2 {
			continue
		}
		h, err := record.Check(damaged[at:])
		if err != nil {
			continue
		}
		b, _ := BatchAt(uint32(at), damaged[at:])
		source := Source{
			Seed: testSeed, Number: BlockOf(b.Position), Size: uint32(len(damaged)), Covered: s.checksums.Covered(), HasGaps: s.hasGaps,
		}
		if source.Entry = s.checksums.Unsaved(source.Number); source.Entry != 0 {
			source.Bytes = damaged[source.Entry.First(source.Number):min(End(source.Number), source.Size)]
		}
		if len(block.chain) == 0 || block.source.Number != source.Number {
			block.Load(source)
		}
		hasContents := slices.Contains(s.positions, at) && bytes.Equal(damaged[at+crcAt:at+h.Length], s.file[at+crcAt:at+h.Length])
		isOriginal := hasContents && bytes.Equal(damaged[at:at+crcAt], s.file[at:at+crcAt])
		got := block.Check(b)
		if isLeftToInference := hasContents && !s.hasGaps && got == Unknown; !isLeftToInference && isOriginal == (got == Contradicted) {
			t.Fatalf("%s: the batch at position %d has verdict %d; it is the original: %v", damage, at, got, isOriginal)
		}
	}
}

func TestForeignBlockIsContradicted(t *testing.T) {
	for size := 1; size < 5000; size += 1 + size/50 {
		s := newTestSegment(1, padded("order", size))
		for _, other := range []*testSegment{newTestSegment(1, padded("wages", size)), newTestSegment(1, padded("x", size))} {
			for from := 0; from < 3*env.BlockBytes; from += env.BlockBytes {
				damaged := bytes.Clone(s.file)
				copy(damaged[from:from+env.BlockBytes], other.file[from:])
				s.check(t, damaged, fmt.Sprintf("values of %d bytes, block at %d", size, from))
			}
		}
	}
}

// Each value has batches with the offsets of the next ones, which would pass for those.
func newNestingSegment(step int) *testSegment {
	return newTestSegment(step, func(i int) []byte {
		return slices.Concat(batchOf((i+1)*step, []byte("inner")), batchOf((i+2)*step, []byte("inner")))
	})
}

func TestFlippedHeaderCostsOnlyItsBatch(t *testing.T) {
	for _, s := range []*testSegment{newNestingSegment(1), newNestingSegment(4), newTestSegment(4, padded("", 1))} {
		second := slices.IndexFunc(s.positions, func(at int) bool { return BlockOf(uint32(at)) == 1 })
		for _, at := range []int{s.positions[second-1], s.positions[second], s.positions[second+3]} {
			for bit := range 8 * (crcEnd + 1) {
				damaged := bytes.Clone(s.file)
				damaged[at+bit/8] ^= 1 << (bit % 8)
				s.check(t, damaged, fmt.Sprintf("bit %d of the batch at %d", bit, at))
			}
		}
	}
}

func TestZeroedSectorCostsOnlyItsBatches(t *testing.T) {
	for _, s := range []*testSegment{newNestingSegment(1), newTestSegment(1, padded("", 1)), newTestSegment(4, padded("", 700))} {
		for from := 0; from < len(s.file); from += 512 {
			damaged := bytes.Clone(s.file)
			clear(damaged[from:min(from+512, len(damaged))])
			s.check(t, damaged, fmt.Sprint("sector at ", from))
		}
	}
}

func TestBaseOffsetThatMovesWithinAGapIsContradicted(t *testing.T) {
	s := newTestSegment(8, padded("", 5000))
	binary.BigEndian.PutUint64(s.file[s.positions[1]:], 8+3)
	b, _ := BatchAt(uint32(s.positions[1]), s.file[s.positions[1]:])
	var block Block
	block.Load(Source{
		Seed: testSeed, Number: 1, Entry: s.checksums.Unsaved(1), Bytes: s.file[b.Position:End(1)],
		Size: uint32(len(s.file)), Covered: s.checksums.Covered(), HasGaps: true,
	})
	if got := block.Check(b); got != Contradicted {
		t.Errorf("verdict: got %d, want Contradicted", got)
	}
}
