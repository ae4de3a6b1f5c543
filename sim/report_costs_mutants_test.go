//go:build mutants

package sim

import (
	"strings"
	"testing"

	"barnabas/core/mutant"
)

func TestCostsFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	_, kept := readBaselineCosts(t)
	names, plans := costPlans(t)
	for _, m := range mutant.All() {
		if m.Test != "sim TestCostsFindMutants" {
			continue
		}
		mutant.Switch(m.ID)
		found := ""
		for _, name := range names {
			costs := meanCosts(*plans[name], func(*Result) {}) // the mutant may also violate an invariant
			if changed := changedCosts(kept[name], costs); len(changed) > 0 {
				found = name + ": " + strings.Join(changed, "; ")
				break
			}
		}
		if t.Logf("%s: %s", m.Name, found); found == "" {
			t.Errorf("%s did not change any cost", m.Name)
		}
	}
}
