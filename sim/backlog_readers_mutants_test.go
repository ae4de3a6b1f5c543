//go:build mutants

package sim

import (
	"testing"

	"barnabas/core/mutant"
	"barnabas/sim/plan"
)

// Generated seeds bound no producer's latency, so only a written plan detects this mutant.
func TestBacklogReadersFindMutants(t *testing.T) {
	p, err := plan.Parse(readFiles(t, "testdata/cases/backlog-readers.plan"))
	if err != nil {
		t.Fatal(err)
	}
	m, _ := mutant.Find("io-unscheduled")
	mutant.Switch(m.ID)
	defer mutant.Switch(mutant.None)
	if got := RunPlan(p, Options{}).Violations; len(got) == 0 || got[0].Invariant != m.Invariant {
		t.Errorf("violations: got %v, want %s", got, m.Invariant)
	}
}
