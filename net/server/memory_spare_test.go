package server

import (
	"fmt"
	"math"
	"runtime"
	"testing"
	"time"
)

func TestAutomaticSizeOfTheTailCache(t *testing.T) {
	for _, c := range []struct{ budget, machine, want int64 }{
		{0, 0, 0}, {0, 4096, 1024}, {0, 65536, 2048}, {256, 65536, 0}, {768, 0, 128}, {2048, 65536, 512}, {65536, 1024, 256},
	} {
		if got := tailCacheBytes(c.budget*mib, c.machine*mib) / mib; got != min(c.want, math.MaxInt/4/mib) {
			t.Errorf("%+v: got %d MiB", c, got)
		}
	}
}

func TestNoMemoryIsSpareAboveTheBudget(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports the resident size")
	}
	if spare := spareMemory(4096); spare >= 0 {
		t.Errorf("spare bytes: got %d, want less than 0", spare)
	}
}

func TestAContainerLimitsTheTailCacheWithoutABudget(t *testing.T) {
	s := WithMemoryBudget(parseConfigs(t, "memory.max.bytes=-1"), 256*mib)
	if got := WithMemoryBudget(s, 0).Long(tailCacheConfig); got != 0 {
		t.Errorf("%s: got %d, want 0", tailCacheConfig, got)
	}
}

func TestCachesGrowOnlyWhileProcessorsAreIdle(t *testing.T) {
	var gate growthGate
	for second, c := range []struct{ idleTicks, spare, want int }{{0, 7, 7}, {40, 7, 0}, {100, 7, 7}, {100, -7, -7}} {
		stat := procFile(fmt.Sprintf("cpu  1 2 3 %d 5 6\ncpu0 1", c.idleTicks))
		if got := gate.limit(c.spare, time.Unix(int64(second), 0), stat); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
