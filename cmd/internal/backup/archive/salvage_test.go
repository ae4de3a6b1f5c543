package archive

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"barnabas/core/record"
)

const salvageBase = 100

func newBatch(base int64, values ...[]byte) []byte {
	b := record.NewBuilder(nil, 0, 0)
	for _, value := range values {
		b.Append(0, nil, value)
	}
	return b.Finish(record.Offset(base))
}

// newBatches returns batches of one record each.
func newBatches(base int64, count int, value string) (batches [][]byte) {
	for i := range int64(count) {
		batches = append(batches, newBatch(base+i, fmt.Appendf(nil, "%s %d", value, base+i)))
	}
	return batches
}

func pieceOf(batches [][]byte) Piece {
	last, _ := record.ParseHeader(batches[len(batches)-1])
	data := slices.Concat(batches...)
	return Piece{Chunk: Chunk{Base: salvageBase, End: int64(last.EndOffset()), Bytes: int64(len(data))}, Batches: data}
}

// lostBatches returns the indexes of the batches that Salvage leaves out. It fails the test unless the
// parts cover the chunk, and have only original batches at their offsets.
func lostBatches(t *testing.T, p Piece, batches [][]byte) (lost []int) {
	t.Helper()
	kept, end := map[record.Offset][]byte{}, p.Base
	for _, part := range p.Salvage() {
		if part.Base != end || part.End <= end {
			t.Fatalf("offsets of a part: got %d to %d, want them to begin at %d", part.Base, part.End-1, end)
		}
		end = part.End
		for rest := part.Batches; len(rest) > 0; {
			h, err := record.Check(rest)
			must(t, err)
			kept[h.BaseOffset], rest = slices.Clone(rest[:h.Length]), rest[h.Length:]
		}
	}
	for i, batch := range batches {
		h, _ := record.ParseHeader(batch)
		if kept[h.BaseOffset] == nil {
			lost = append(lost, i)
			continue
		}
		record.Patch(kept[h.BaseOffset], h.BaseOffset, h.LeaderEpoch)
		if bytes.Equal(kept[h.BaseOffset], batch) {
			delete(kept, h.BaseOffset)
		}
	}
	if len(kept) > 0 || end != p.End {
		t.Fatalf("got %d batches at wrong offsets and the end %d, want none and %d", len(kept), end, p.End)
	}
	return lost
}

func positionOf(batches [][]byte, i int) int { return len(slices.Concat(batches[:i]...)) }

func TestFlippedBitLosesAtMostItsBatch(t *testing.T) {
	const markerAt = 2
	batches := newBatches(salvageBase, 4, "v")
	batches[markerAt] = record.AppendMarker(nil, record.Marker{}, 7, 0, 0)
	record.Patch(batches[markerAt], salvageBase+markerAt, 0)
	for i, batch := range batches {
		for bit := range 8 * len(batch) {
			p, at := pieceOf(batches), bit/8
			p.Batches[positionOf(batches, i)+at] ^= 1 << (bit % 8)
			want := []int{i}
			if at >= leaderEpochAt && at < magicAt {
				want = nil
			}
			if got := lostBatches(t, p, batches); !slices.Equal(got, want) {
				t.Fatalf("batch %d, bit %d: lost batches: got %v, want %v", i, bit, got, want)
			}
			got := slices.ContainsFunc(p.Salvage(), func(part Part) bool { return part.MayLackMarker })
			mustBeSet := want != nil && (i == markerAt || at >= lengthAt && at < leaderEpochAt)
			if mustBeSet && !got || at >= record.HeaderBytes && got != mustBeSet {
				t.Fatalf("batch %d, bit %d: MayLackMarker: got %t, want %t", i, bit, got, mustBeSet)
			}
		}
	}
}

// Some records contain serialized batches with offsets near their own.
func TestTwoFlippedBitsLoseAtMostTheirBatches(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 5000 {
		batches := newBatches(salvageBase, 8, "value")
		for i := range batches {
			if base := salvageBase + int64(i); random.IntN(3) == 0 {
				nested := newBatches(base-1+random.Int64N(3), 1+random.IntN(2), "nested")
				batches[i] = newBatch(base, slices.Concat(nested...))
			}
		}
		p, hit := pieceOf(batches), []int{random.IntN(8), random.IntN(8)}
		for _, i := range hit {
			limit := []int{lastOffsetDeltaAt + 4, len(batches[i])}[random.IntN(2)]
			p.Batches[positionOf(batches, i)+random.IntN(limit)] ^= 1 << random.IntN(8)
		}
		for _, i := range lostBatches(t, p, batches) {
			isAlone := slices.Contains(hit, i-1) && slices.Contains(hit, i+1) // both headers may fail to support it
			if !slices.Contains(hit, i) && !isAlone {
				t.Fatalf("round %d: batch %d is lost, but only batches %v are damaged", round, i, hit)
			}
		}
	}
}

func TestSalvageKeepsOnlyConfirmedBatches(t *testing.T) {
	batches := newBatches(salvageBase, 20, "value")
	size := len(batches[0])
	foreign := func(base int64) []byte { return slices.Concat(newBatches(base, 2, "other")...) }
	for _, test := range []struct {
		name   string
		change func(data []byte) []byte
		want   []int
	}{
		{"two zeroed ranges", func(d []byte) []byte {
			clear(d[2*size : 4*size])
			clear(d[15*size : 16*size+9])
			return d
		}, []int{2, 3, 15, 16}},
		{"a flip and a truncation", func(d []byte) []byte { d[size-1]++; return d[:18*size+70] }, []int{0, 18, 19}},
		{"removed bytes", func(d []byte) []byte { return slices.Delete(d, 3*size+65, 3*size+68) }, []int{3}},
		{"inserted bytes", func(d []byte) []byte { return slices.Insert(d, 3*size+65, 1, 2, 3)[:len(d)] }, []int{3, 19}},
		{"a later range written too early", func(d []byte) []byte {
			d[size-1]++
			d[20*size-1]++
			copy(d[4*size+9:], d[12*size-3:15*size])
			return d
		}, []int{0, 4, 5, 6, 7, 19}},
		{"batches of another log", func(d []byte) []byte { copy(d[5*size:], foreign(salvageBase+9)); return d }, []int{5, 6}},
		{"batches of another log beside a hole", func(d []byte) []byte {
			clear(d[5*size : 12*size])
			copy(d[5*size:], foreign(salvageBase+7))
			return d
		}, []int{5, 6, 7, 8, 9, 10, 11}},
		{"a single batch without a neighbor", func(d []byte) []byte {
			clear(d[4*size : 6*size])
			clear(d[7*size : 9*size])
			d[6*size+7] ^= 1
			return d
		}, []int{4, 5, 6, 7, 8}},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := pieceOf(batches)
			p.Batches = test.change(p.Batches)
			if got := lostBatches(t, p, batches); !slices.Equal(got, test.want) {
				t.Errorf("lost batches: got %v, want %v", got, test.want)
			}
		})
	}
}
