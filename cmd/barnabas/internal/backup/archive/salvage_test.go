package archive

import (
	"bytes"
	"slices"
	"testing"

	"barnabas/core/record"
)

func TestFlippedBitLosesAtMostItsBatch(t *testing.T) {
	const base, markerAt = 100, 2
	var batches [][]byte
	for i := range record.Offset(4) {
		b := record.NewBuilder(nil, 0, 0)
		b.Append(0, nil, []byte("value"))
		batches = append(batches, b.Finish(base+i))
	}
	batches[markerAt] = record.AppendMarker(nil, record.Marker{}, 7, 0, 0)
	record.Patch(batches[markerAt], base+markerAt, 0)
	intact, position := slices.Concat(batches...), 0
	for i, batch := range batches {
		for bit := range 8 * len(batch) {
			p := Piece{Chunk: Chunk{Base: base, End: base + 4, Bytes: int64(len(intact))}, Batches: slices.Clone(intact)}
			p.Batches[position+bit/8] ^= 1 << (bit % 8)
			s := p.Salvage()
			if isInEpoch := bit/8 >= 12 && bit/8 < 16; isInEpoch {
				if s.LostBase != s.LostEnd || len(s.Before)+len(s.After) != len(intact) {
					t.Fatalf("batch %d, bit %d of the leader epoch: lost offsets %d to %d, want none", i, bit, s.LostBase, s.LostEnd-1)
				}
				continue
			}
			isRestKept := bytes.Equal(s.Before, intact[:position]) && bytes.Equal(s.After, intact[position+len(batch):])
			if !isRestKept || s.LostBase != int64(base+i) || s.LostEnd != s.LostBase+1 {
				t.Fatalf("batch %d, bit %d: lost offsets %d to %d, want only %d", i, bit, s.LostBase, s.LostEnd-1, base+i)
			}
			if want := i == markerAt || bit/8 >= 8 && bit/8 < 12; want && !s.MayLackMarker || bit/8 >= record.HeaderBytes && s.MayLackMarker != want {
				t.Fatalf("batch %d, bit %d: MayLackMarker: got %t, want %t", i, bit, s.MayLackMarker, want)
			}
		}
		position += len(batch)
	}
}
