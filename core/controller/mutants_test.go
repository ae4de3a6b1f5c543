//go:build mutants

package controller_test

import (
	"testing"

	"barnabas/core/mutant"
	"barnabas/fuzz/explore"
)

func TestSmallPartitionsFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.NewDiskInSync)
	r := explore.Walk(newModel(t, &modelRules{minISR: 1}, eventBudget{Records: 1, Restarts: 1, Disks: 1}, two...), 100_000)
	if t.Log(r); r.Err == nil {
		t.Error("the checker misses a broker that stays in the ISR with an empty disk")
	}
}
