package placement

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"barnabas/core/env"
	"barnabas/core/record"
)

// checksumsOf covers that many bytes with batches of one size.
func checksumsOf(bytes, batchBytes uint32) (c Checksums) {
	for at := uint32(0); at < bytes; at += batchBytes {
		c.Add(testSeed, Batch{record.Offset(at), at, 1, at + 1}, batchBytes)
	}
	return c
}

func TestFileOfTinyBatchesIsSmallAndBoundToItsSegment(t *testing.T) {
	c := checksumsOf(1<<20, record.HeaderBytes)
	want := slices.Clone(c.unsaved)
	x, p := c.BeginSave(testSeed, c.Savable(c.Covered(), true), 7)
	if limit := int(c.Covered() / 500); len(p) > limit {
		t.Errorf("file size: got %d, want at most %d", len(p), limit)
	}
	if got, ok := x.Parse(p); !ok || !slices.Equal(got, want) {
		t.Fatalf("the entries differ; intact: %v", ok)
	}
	swapped := slices.Concat(p[pageBytes:2*pageBytes], p[:pageBytes], p[2*pageBytes:])
	flipped := bytes.Clone(p)
	flipped[len(p)-5] ^= 1
	for name, damaged := range map[string][]byte{"swapped pages": swapped, "a flip": flipped, "a truncation": p[:len(p)-1]} {
		if _, ok := x.Parse(damaged); ok {
			t.Errorf("%s went unnoticed", name)
		}
	}
	for _, other := range []Extent{{testSeed + 1, x.FileID, 0, x.End}, {testSeed, x.FileID + 1, 0, x.End}} {
		if _, ok := other.Parse(p); ok {
			t.Errorf("the file of %+v passes for that of %+v", x, other)
		}
	}
}

func TestStateRoundTrip(t *testing.T) {
	want := checksumsOf(300<<10, 1000)
	x, _ := want.BeginSave(testSeed, want.Savable(want.Covered(), false), 7)
	want.EndSave(x)
	want.Void(3, 5)
	want.Void(9, 10)
	want.Void(5, 6)
	want.Restore(4, 5)
	if ranges := []blockRange{{3, 4}, {5, 6}, {9, 10}}; want.Saved() != pageEntries || !slices.Equal(want.void, ranges) {
		t.Fatalf("got %d saved entries and the void blocks %v, want %d and %v", want.Saved(), want.void, pageEntries, ranges)
	}
	p := want.AppendTo(nil)
	var got Checksums
	if rest := got.Decode(p, want.Covered()); len(rest) > 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %d more bytes, want %+v", got, len(rest), want)
	}
	for size := range p {
		var c Checksums
		if c.Decode(p[:size], want.Covered()); c.Covered() > 0 {
			t.Fatalf("%d of %d bytes were accepted", size, len(p))
		}
	}
}

func TestStateOfAnUnsavedSegmentIsBounded(t *testing.T) {
	const batchBytes = 3 * env.BlockBytes
	c := checksumsOf(2*maxEncodedEntries*env.BlockBytes, batchBytes)
	var got Checksums
	got.Decode(c.AppendTo(nil), c.Covered())
	if n := len(got.unsaved); n < maxEncodedEntries || n > maxEncodedEntries+3 || got.Covered() != uint32(n)*env.BlockBytes {
		t.Errorf("got %d entries for %d bytes, want about %d", n, got.Covered(), maxEncodedEntries)
	}
}
