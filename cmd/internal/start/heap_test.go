package start

import "testing"

func TestLargeHeapsGetLessHeadroom(t *testing.T) {
	for live, want := range map[uint64]int{0: 100, 128 << 20: 100, 200 << 20: 60, 4 << 30: 40} {
		if got := gcPercent(live); got != want {
			t.Errorf("GOGC for %d live bytes: got %d, want %d", live, got, want)
		}
	}
}

func TestBuffersOfTieredStorageGetLessHeadroom(t *testing.T) {
	for mebibytes, want := range map[[2]uint64]int{{0, 0}: 100, {30, 5}: 100, {190, 5}: 20, {200, 200}: 60, {4096, 4000}: 30} {
		if got := tieredGCPercent(mebibytes[0]<<20, mebibytes[1]<<20); got != want {
			t.Errorf("GOGC for %d MiB, of which %d have pointers: got %d, want %d", mebibytes[0], mebibytes[1], got, want)
		}
	}
}
