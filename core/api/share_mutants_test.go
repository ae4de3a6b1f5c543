//go:build mutants

package api_test

import (
	"testing"

	"barnabas/core/mutant"
)

func TestShareGroupsFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.QueueStartUnwritten)
	if got := afterAnotherLeader(t); got == "2-4×1" {
		t.Error("TestTheStartOfAShareGroupOutlivesItsLeader does not detect that the start offset is not persisted")
	}
	mutant.Switch(mutant.FormerQueueWrites)
	if got := ackAtFormerLeader(t); got != "" {
		t.Errorf("a replaced leader confirms nothing although its writes are accepted: %q", got)
	}
}
