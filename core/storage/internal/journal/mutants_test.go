//go:build mutants

package journal

import (
	"strings"
	"testing"

	"barnabas/core/mutant"
	"barnabas/sim/simdisk"
)

// TestMutantsAreFound checks that the crash scenarios detect each journal mutant.
func TestMutantsAreFound(t *testing.T) {
	for _, c := range []struct {
		id   mutant.ID
		want string
	}{
		{mutant.AckBeforeSync, "is lost"},
		{mutant.TornCommitAccepted, "was issued there"},
	} {
		mutant.Switch(c.id)
		found := map[string]bool{}
		for _, w := range crashScenarios {
			for _, strictness := range []simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial} {
				e := newCrashExplorer(w, strictness, 0)
				e.run()
				for _, wrong := range e.violation {
					if strings.Contains(wrong, c.want) {
						found[w.name] = true
					} else {
						t.Errorf("mutant %d in %s: %s", c.id, w.name, wrong)
					}
				}
			}
		}
		mutant.Switch(mutant.None)
		t.Logf("mutant %d is found in %d of %d worlds", c.id, len(found), len(crashScenarios))
		if len(found) == 0 {
			t.Errorf("mutant %d was not detected", c.id)
		}
	}
}
