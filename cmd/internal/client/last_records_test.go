package client

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

func TestFindLastCountsRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := OffsetRange{Start: rapid.Int64Range(0, 100).Draw(t, "start")}
		in.End = in.Start
		var offsets []int64
		for _, gap := range rapid.SliceOf(rapid.SampledFrom([]int64{0, 0, 1, 7, 3 * maxWindowOffsets})).Draw(t, "gaps") {
			offsets = append(offsets, in.End)
			in.End += 1 + gap
		}
		n := rapid.IntRange(1, len(offsets)+2).Draw(t, "n")
		want := in.Start
		if n <= len(offsets) {
			want = offsets[len(offsets)-n]
		}
		got, err := FindLast(int64(n), in, func(w OffsetRange) ([]int64, error) {
			return slices.DeleteFunc(slices.Clone(offsets), func(o int64) bool { return o < w.Start || o >= w.End }), nil
		})
		if got != want || err != nil {
			t.Fatalf("offset: got %d and error %v, want %d", got, err, want)
		}
	})
}
