// Package gctune lets GOGC follow the size of the live heap.
package gctune

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

// Follow sets GOGC to the result of percent, now and after each collection. percent gets the size of
// the live heap, and of its part with pointers. Each change briefly stops all goroutines, so percent
// should return few distinct values. It replaces the function of an earlier call.
func Follow(percent func(liveBytes, scannedBytes uint64) int) {
	mu.Lock()
	calls++
	call := calls
	mu.Unlock()
	adjust(call, 0, percent)
}

var (
	mu    sync.Mutex
	calls int // of Follow
)

func adjust(call, current int, percent func(liveBytes, scannedBytes uint64) int) {
	mu.Lock()
	defer mu.Unlock()
	if call != calls {
		return
	}
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(heap)
	next := percent(heap[0].Value.Uint64(), heap[1].Value.Uint64())
	if next != current {
		debug.SetGCPercent(next)
	}
	runtime.AddCleanup(new(*byte), func(current int) { adjust(call, current, percent) }, next)
}
