package env

import (
	"testing"
	"time"

	"barnabas/core/internal/knob"
)

func TestLimitsHaveDefaultsUnlessRandomized(t *testing.T) {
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

func TestInternalKnobsReadTheLimitsWithTheirNames(t *testing.T) {
	var limits Limits
	for _, l := range AllLimits() {
		limits = append(limits, map[string]int{"scan": 7, "tail-retention": 9}[l.String()])
	}
	if bytes, age := knob.ScanBytes.Of(limits), knob.TailRetention.Of(limits); bytes != 7 || age != 9*time.Millisecond {
		t.Errorf("got %d and %v, want 7 and 9ms; knob.First must be %d", bytes, age, numLimits)
	}
}
