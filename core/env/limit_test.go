package env

import "testing"

func TestLimitsAreTheUsualOnesUnlessDrawn(t *testing.T) {
	names := make(map[string]bool)
	for _, l := range AllLimits() {
		if names[l.String()] || l.String() == "" || l.Default() < 1 || Limits(nil).Of(l) != l.Default() {
			t.Errorf("limit %d: %q, %d", l, l, l.Default())
		}
		names[l.String()] = true
		drawn := make(Limits, l+1)
		if drawn[l] = 7; drawn.Of(l) != 7 || l > 0 && drawn.Of(l-1) != (l-1).Default() {
			t.Errorf("%v is %d", l, drawn.Of(l))
		}
	}
}
