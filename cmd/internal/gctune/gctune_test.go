package gctune

import (
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"
)

func TestFollowReplacesTheEarlierFunction(t *testing.T) {
	var earlier, later atomic.Int32
	Follow(func(_, _ uint64) int { return 200 + int(earlier.Add(1)) })
	Follow(func(_, _ uint64) int { later.Add(1); return 150 })
	before := earlier.Load()
	for later.Load() < 5 {
		runtime.GC()
	}
	if calls, percent := earlier.Load()-before, debug.SetGCPercent(100); calls != 0 || percent != 150 {
		t.Errorf("got %d further calls of the earlier function and GOGC=%d, want 0 and 150", calls, percent)
	}
}
