//go:build mutants

package api_test

import (
	"testing"

	"barnabas/core/mutant"
)

func TestMarkersFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.MarkerRepeatAnsweredEarly)
	if countEarlyResponses(t) == 0 {
		t.Error("TestRepeatedMarkerIsNotAcknowledgedEarly does not detect a response to a repeated marker before it is committed")
	}
}
