package start

import "testing"

func TestLargeHeapsGetLessHeadroom(t *testing.T) {
	for live, want := range map[uint64]int{0: 100, 128 << 20: 100, 200 << 20: 60, 4 << 30: 40} {
		if got := gcPercent(live); got != want {
			t.Errorf("GOGC for %d live bytes: got %d, want %d", live, got, want)
		}
	}
}
