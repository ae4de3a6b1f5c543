package inspect

import (
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

func TestDivergenceIsTheFirstOffsetWithDifferentEpochs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func() (*Replica, map[int64]int32) {
			start := rapid.Int64Range(0, 4).Draw(t, "start")
			r, epochs, epoch := &Replica{LogStart: start, LogEnd: start}, make(map[int64]int32), int32(0)
			for i, step := range rapid.SliceOfN(rapid.Int32Range(0, 1), 0, 8).Draw(t, "steps") {
				epoch += step
				if i == 0 || step > 0 {
					r.Epochs = append(r.Epochs, EpochStart{epoch, r.LogEnd})
				}
				epochs[r.LogEnd] = epoch
				r.LogEnd++
			}
			return r, epochs
		}
		a, ofA := draw()
		b, ofB := draw()
		want, end := max(a.LogStart, b.LogStart), min(a.LogEnd, b.LogEnd)
		for want < end && ofA[want] == ofB[want] {
			want++
		}
		if got, found := divergence(a, b); found != (want < end) || found && got != want {
			t.Fatalf("got %d, %t, want %d below %d", got, found, want, end)
		}
	})
}
