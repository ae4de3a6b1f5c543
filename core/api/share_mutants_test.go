//go:build mutants

package api_test

import (
	"testing"

	"barnabas/core/mutant"
)

func TestQueuesFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.QueueStartUnwritten)
	if got := afterAnotherLeader(t); got == "2-4×1" {
		t.Error("TestTheStartOfAShareGroupOutlivesItsLeader does not notice that the start is not written")
	}
	mutant.Switch(mutant.FormerQueueWrites)
	if got := ackAtFormerLeader(t); got != "" {
		t.Errorf("a leader that was replaced confirms nothing, though its writes are taken: %q", got)
	}
}
