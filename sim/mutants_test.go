//go:build mutants

package sim

import (
	"testing"
	"time"

	"barnabas/core/mutant"
)

// The client history alone reveals lost records, which the ledger merely finds earlier.
func TestClientsNoticeLostRecords(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.AckBeforeSync)
	for seed := uint64(1); seed <= 100; seed++ {
		for _, v := range Run(Options{Seed: seed, Virtual: time.Minute, Profile: "swarm", LedgerOff: true}).Violations {
			switch v.Invariant {
			case "lost-write", "unseen":
				t.Logf("found at seed %d: %s", seed, v.Detail)
				return
			case "AckedOnDisk", "RecoveredCoversPromised", "LostWrite":
				t.Fatalf("seed %d: %s with the ledger off", seed, v.Invariant)
			}
		}
	}
	t.Fatal("not found in 100 seeds")
}

// A plan that was recorded with a mutant still detects it, possibly with a different seed. Changes
// to the broker shift its timing, so a fault may miss the window that the plan was minimized for.
func TestPlansFindTheirMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	const tries = 100
	for file, p := range regressionPlans(t) {
		if p.Mutant == "" {
			continue
		}
		m, ok := mutant.Find(p.Mutant)
		if !ok {
			t.Errorf("%s: mutant %s does not exist", file, p.Mutant)
			continue
		}
		mutant.Switch(m.ID)
		found := 0
		for try := 1; try <= tries && found == 0; try++ {
			for _, v := range RunPlan(p, Options{UntilViolation: true}).Violations {
				if v.Invariant == p.Expect || Outside(v.Invariant, m.Package) {
					found = try
				}
			}
			p.Seed++
		}
		if t.Logf("%s: found on attempt %d", file, found); found == 0 {
			t.Errorf("%s no longer finds its mutant; regenerate it with: just regression %s", file, p.Mutant)
		}
	}
}
