package storage

import (
	"flag"
	"os"
	"runtime"
	"testing"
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
}
