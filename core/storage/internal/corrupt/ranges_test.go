package corrupt

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/record"
	_ "barnabas/fuzz/seeded"
)

func TestRangesMatchASetOfOffsets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var c Ranges
		var set [24]bool
		for range 30 {
			from := rapid.IntRange(0, len(set)-1).Draw(t, "base")
			part := set[from:rapid.IntRange(from+1, len(set)).Draw(t, "end")]
			base, end := record.Offset(from), record.Offset(from+len(part))
			first := base + record.Offset(slices.Index(append(slices.Clone(part), true), true))
			if c.FirstIn(base, end) != first || c.Overlaps(base, end) != (first < end) || c.Covers(base, end) == slices.Contains(part, false) {
				t.Fatalf("[%d, %d) of %v differs from %v", base, end, c, part)
			}
			adds := rapid.Bool().Draw(t, "adds")
			copy(part, slices.Repeat([]bool{adds}, len(part)))
			if adds {
				c = c.With(Range{Base: base, End: end})
			} else {
				c = c.Without(base, end)
			}
			for i := 1; i < len(c); i++ {
				if c[i-1].End >= c[i].Base {
					t.Fatalf("the ranges %v are not apart", c)
				}
			}
		}
	})
}
