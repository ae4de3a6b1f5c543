package start

import (
	"os"
	"runtime/debug"

	"barnabas/cmd/internal/gctune"
	"barnabas/net/server"
)

// Go lets the heap grow to twice its live size between two collections. A broker's heap is large
// only because of long-lived state, such as that of 100,000 partitions, so a large one gets a fixed
// headroom instead. The lower bound keeps the collector's work proportional to the allocations.
const (
	heapHeadroomBytes = 128 << 20
	minGCPercent      = 40
)

// Tiered storage keeps over 100 MiB of buffers in the heap, and replaces them as fast as it transfers
// data. They hold no pointers and cost the collector almost nothing, so they get less headroom.
const (
	bufferHeadroomBytes = 32 << 20
	minTieredGCPercent  = 20
)

// limitHeapHeadroom adjusts GOGC after each collection, unless the operator has set GOGC or
// GOMEMLIMIT.
func limitHeapHeadroom(isTiered bool) {
	switch {
	case os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "":
	case isTiered:
		gctune.Follow(tieredGCPercent)
	default:
		gctune.Follow(func(liveBytes, _ uint64) int { return gcPercent(liveBytes) })
	}
}

// limitHeap gives the Go runtime its part of memory.max.bytes, unless the operator has set
// GOMEMLIMIT.
func limitHeap(s BrokerSpec, brokers int) {
	if limit := server.HeapLimit(s.Settings, brokers); limit > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit)
	}
}

// gcPercent returns the GOGC for a live heap. It is a multiple of 10, because each change briefly
// stops all goroutines.
func gcPercent(liveBytes uint64) int {
	return max(int(heapHeadroomBytes*10/max(liveBytes, heapHeadroomBytes))*10, minGCPercent)
}

// tieredGCPercent is gcPercent with the usual headroom only for the part of the heap that has
// pointers.
func tieredGCPercent(liveBytes, scannedBytes uint64) int {
	headroom := bufferHeadroomBytes + scannedBytes*uint64(gcPercent(scannedBytes))/100
	return min(max(int(headroom*10/max(liveBytes, 1))*10, minTieredGCPercent), gcPercent(liveBytes))
}
