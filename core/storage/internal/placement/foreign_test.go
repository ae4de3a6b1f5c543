package placement

import (
	"bytes"
	"fmt"
	"testing"

	"barnabas/core/env"
	"barnabas/core/record"
)

// newCompactedSegment has the empty batches that compaction leaves between its records.
func newCompactedSegment(value func(i int) []byte) *testSegment {
	s := &testSegment{}
	for i := 0; len(s.file) < 3*env.BlockBytes+100; i += 2 {
		p := batchOf(i+1, value(i))
		b, _ := BatchAt(0, p)
		s.append(record.Empty(record.Offset(i), record.Offset(i+1), b.Epoch))
		s.append(p)
	}
	s.positions = append(s.positions, len(s.file))
	return s
}

// checkForeign replaces a range with that of a segment with the same layout, and fails unless all
// foreign batches are contradicted.
func (s *testSegment) checkForeign(t *testing.T, other *testSegment, from, to int) {
	t.Helper()
	damaged := bytes.Clone(s.file)
	copy(damaged[from:to], other.file[from:])
	var block Block
	for i, at := range s.positions[:len(s.positions)-1] {
		end := s.positions[i+1]
		if _, err := record.Check(damaged[at:]); err != nil || bytes.Equal(damaged[at:end], s.file[at:end]) {
			continue
		}
		b, _ := BatchAt(uint32(at), damaged[at:])
		number, size := BlockOf(b.Position), uint32(len(damaged))
		entry := s.checksums.Unsaved(number)
		if len(block.chain) == 0 || block.source.Number != number {
			block.Load(Source{
				Seed: testSeed, Number: number, Entry: entry, Bytes: damaged[entry.First(number):min(End(number), size)],
				Size: size, Covered: size, HasGaps: s.hasGaps,
			})
		}
		if got := block.Check(b); got != Contradicted {
			t.Fatalf("bytes %d to %d: the foreign batch from %d to %d has verdict %d", from, to, at, end, got)
		}
	}
}

func TestForeignBlockWithTheSameEmptyBatchesIsContradicted(t *testing.T) {
	for size := 1; size < 3000; size += 1 + size/50 {
		s, other := newCompactedSegment(padded("order", size)), newCompactedSegment(padded("wages", size))
		for _, s.hasGaps = range []bool{false, true} {
			for from := 0; from < 3*env.BlockBytes; from += env.BlockBytes {
				s.checkForeign(t, other, from, from+env.BlockBytes)
			}
		}
	}
}

func TestForeignSectorsAreContradicted(t *testing.T) {
	for size := 1; size < 1000; size += 1 + size/4 {
		for _, step := range []int{1, 4} {
			s, other := newTestSegment(step, padded("order", size)), newTestSegment(step, padded("wages", size))
			for from := env.BlockBytes; from < 2*env.BlockBytes; from += 512 {
				s.checkForeign(t, other, from, from+512)
				s.checkForeign(t, other, from, from+2048)
			}
			for i, at := range s.positions[:len(s.positions)-1] {
				s.checkForeign(t, other, at, s.positions[i+1])
			}
		}
	}
}

func TestCorruptByteInAHeaderCostsOnlyItsBatch(t *testing.T) {
	for _, s := range []*testSegment{newCompactedSegment(padded("", 900)), newTestSegment(1, padded("", 900))} {
		for _, at := range s.positions[:len(s.positions)-1] {
			for i := range crcEnd {
				damaged := bytes.Clone(s.file)
				damaged[at+i] ^= 0x5a
				s.check(t, damaged, fmt.Sprintf("byte %d of the batch at %d", i, at))
			}
		}
	}
}
