package simhook

import (
	"slices"
	"testing"
	"time"
)

func TestNamesAreUnique(t *testing.T) {
	var knobNames []string
	for _, k := range AllKnobs() {
		knobNames = append(knobNames, k.String())
	}
	for _, names := range [][]string{ProbeNames(), BuggifyPointNames(), knobNames} {
		for i, name := range names {
			if name == "" || slices.Index(names, name) != i {
				t.Errorf("the name %q is empty or repeated", name)
			}
		}
	}
}

func TestKnobsHaveDefaultsUnlessOverridden(t *testing.T) {
	for _, k := range AllKnobs() {
		if k.Min() < 1 || k.Min() > k.Default() {
			t.Errorf("%v: minimum %d, default %d", k, k.Min(), k.Default())
		}
		knobs := Knobs(nil).With(k, 7)
		for _, other := range AllKnobs() {
			want := other.Default()
			if other == k {
				want = 7
			}
			if got := knobs.Of(other); got != want {
				t.Errorf("%v with an override of %v: got %d, want %d", other, k, got, want)
			}
		}
	}
	if got := Knobs(nil).With(KnobTailRetention.Knob, 9).Duration(KnobTailRetention); got != 9*time.Millisecond {
		t.Errorf("period: got %v, want 9ms", got)
	}
}
