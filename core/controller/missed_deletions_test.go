package controller_test

import (
	"testing"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/record"
)

// The other log starts at offset 50 and ends at 60.
func TestRequiredStart(t *testing.T) {
	for _, c := range []struct {
		name        string
		best, other metadata.LogSummary
		isMember    bool
		want        record.Offset
	}{
		{"the same records", logOf(100, 0, 0, 3, 50), logOf(60, 0, 49), true, 50},
		{"a non-member", logOf(100, 0, 0), logOf(60, 0, 49), false, 0},
		{"reused offsets", logOf(100, 0, 0, 3, 20), logOf(60, 0, 49), true, 0},
		{"older divergent records", logOf(100, 0, 0, 3, 70), logOf(60, 1, 49), true, 0},
		{"an unknown epoch", logOf(100, 0, 0, 2, 50), logOf(60, 2, 50), true, 50},
		{"an unknown epoch and reused offsets", logOf(100, 0, 0, 3, 20), logOf(60, 2, 50), true, 0},
		{"a summary that may omit reused offsets", logOf(100, 9, 80), logOf(60, 2, 49), true, 0},
		{"a start beyond the end", logOf(40, 0, 0), logOf(60, 0, 49), true, 0},
	} {
		c.other.Start = 50
		best, other := controller.Candidate{LogSummary: c.best}, controller.Candidate{LogSummary: c.other, IsMember: c.isMember}
		if got := best.RequiredStart(&other); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}
