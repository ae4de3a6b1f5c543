// Package gctune lets GOGC follow the size of the live heap.
package gctune

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Follow sets GOGC to the result of percent, now and after each collection. percent gets the size of
// the live heap, and of its part with pointers. Each change briefly stops all goroutines, so percent
// should return few distinct values.
func Follow(percent func(liveBytes, scannedBytes uint64) int) { adjust(0, percent) }

func adjust(current int, percent func(liveBytes, scannedBytes uint64) int) {
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(heap)
	next := percent(heap[0].Value.Uint64(), heap[1].Value.Uint64())
	if next != current {
		debug.SetGCPercent(next)
	}
	runtime.AddCleanup(new(*byte), func(current int) { adjust(current, percent) }, next)
}
