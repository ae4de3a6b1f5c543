package main

import "testing"

// The expected counts were computed with exact fractions.
func TestShareMarginFollowsSampleSize(t *testing.T) {
	for _, c := range []struct{ seeds, percent, fewestHits int }{
		{3, 90, 1},
		{60, 90, 46},
		{280, 80, 203},
		{3000, 80, 2331},
		{50, 100, 50},
	} {
		for hits := range c.seeds + 1 {
			if got, want := isBelowShare(hits, c.seeds, c.percent), hits < c.fewestHits; got != want {
				t.Errorf("%d of %d seeds are below %d%%: got %t, want %t", hits, c.seeds, c.percent, got, want)
			}
		}
	}
}
