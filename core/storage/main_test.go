package storage

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"testing"

	"barnabas/fuzz/sample"
)

var full = flag.Bool("full", os.Getenv("TEST_FULL") == "1", "run all cases of the exhaustive tests, not a sample")

// samplingInterval returns n if an exhaustive test runs only every nth case, and otherwise 1.
func samplingInterval(n int) int {
	if *full || *exploreSeeds > 1 || *sweepPerClass == 0 {
		return 1
	}
	return n
}

func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("rapid.checks"); *full && f.Value.String() == f.DefValue {
		_ = f.Value.Set("250")
	}
	// The tests clone thousands of machines on a tiny heap. Untouched memory makes collections rare.
	ballast := make([]byte, 32<<20)
	m.Run()
	runtime.KeepAlive(ballast)

	// Only the sample is checked, because the other runs have no fixed size.
	if live := liveHeapBytes(); sample.IsOn() && live > maxRetainedBytes {
		fmt.Printf("FAIL: live heap after the tests: got %d MiB, want at most %d; a test lacks `defer r.kernel.End()`\n",
			live>>20, maxRetainedBytes>>20)
		os.Exit(1)
	}
}

// maxRetainedBytes bounds the simulations that tests leave running. Their parked tasks are
// goroutines, which keep the simulated disks in memory until the process exits.
const maxRetainedBytes = 512 << 20

func liveHeapBytes() uint64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}
