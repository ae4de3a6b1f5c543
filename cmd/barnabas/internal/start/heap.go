package start

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Go lets the heap grow to twice its live size between two collections. A broker's heap is large
// only because of long-lived state, such as that of 100,000 partitions, so a large one gets a fixed
// headroom instead. The lower bound keeps the collector's work proportional to the allocations.
const (
	heapHeadroomBytes = 128 << 20
	minGCPercent      = 40
)

// limitHeapHeadroom adjusts GOGC after each collection, unless the operator has set GOGC or
// GOMEMLIMIT.
func limitHeapHeadroom() {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		adjustGCPercent(gcPercent(0))
	}
}

// adjustGCPercent replaces the current GOGC if the live heap calls for another, and runs again
// after the next collection.
func adjustGCPercent(current int) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	percent := gcPercent(live[0].Value.Uint64())
	if percent != current {
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*byte), adjustGCPercent, percent)
}

// gcPercent returns the GOGC for a live heap. It is a multiple of 10, because each change briefly
// stops all goroutines.
func gcPercent(liveBytes uint64) int {
	return max(int(heapHeadroomBytes*10/max(liveBytes, heapHeadroomBytes))*10, minGCPercent)
}
