package metadata

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

func TestRecoveriesAtDifferentTimesChooseDistantEpochs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		known, clock := rapid.Int32Range(0, 1<<30).Draw(t, "known"), rapid.Int32Range(0, 1<<29).Draw(t, "clock")
		elapsed := rapid.Int32Range(1, leaderEpochGap/2).Draw(t, "elapsed")
		first, second := SkipLostEpochs(known, clock), SkipLostEpochs(known, clock+elapsed)
		if first < known+leaderEpochGap || max(second-first, first-second) < elapsed {
			t.Fatalf("got epochs %d and %d", first, second)
		}
	})
}

func TestSkippedEpochsDoNotOverflow(t *testing.T) {
	if got := SkipLostEpochs(math.MaxInt32-10, 1<<29); got != math.MaxInt32-5 {
		t.Errorf("got %d, want %d", got, math.MaxInt32-5)
	}
}
