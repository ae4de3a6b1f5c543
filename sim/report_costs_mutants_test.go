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
			if changed := changedCosts(kept[name], measureCosts(t, name, plans[name])); len(changed) > 0 {
				found = name + ": " + strings.Join(changed, "; ")
				break
			}
		}
		if t.Logf("%s: %s", m.Name, found); found == "" {
			t.Errorf("%s did not change any cost", m.Name)
		}
	}
}
