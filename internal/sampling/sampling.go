// Package sampling selects how much of an expensive test runs: a fixed sample by default, and every
// case with BARNABAS_TEST_FULL=1. Only tests import it.
package sampling

import (
	"os"
	"testing"
)

const variable = "BARNABAS_TEST_FULL"

// IsFull reports whether tests run all their cases. The test cache does not track calls during
// initialization, as for the default of a flag, so a full run needs -count=1.
func IsFull() bool { return os.Getenv(variable) == "1" }

// Pick returns full in a full run, and otherwise sample.
func Pick[T any](sample, full T) T {
	if IsFull() {
		return full
	}
	return sample
}

// SkipUnlessFull skips a test that is not part of the sample.
func SkipUnlessFull(t testing.TB) {
	t.Helper()
	if !IsFull() {
		t.Skip("runs only with " + variable + "=1")
	}
}
