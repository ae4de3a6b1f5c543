//go:build mutants

package storage

import (
	"testing"

	"barnabas/core/mutant"
)

// Each mutant violates a compaction guarantee.
func TestCompactionWithoutItsRulesViolatesGuarantees(t *testing.T) {
	for name, id := range map[string]mutant.ID{
		"deletions go early": mutant.TombstoneTooEarly, "the last batch of a producer goes": mutant.ProducersLastRemoved,
		"replaced out of order": mutant.ReplacedOutOfOrder, "the old file goes early": mutant.ReplacedGoesEarly,
		"the clean point stands above a cut": mutant.CleanAboveCut,
	} {
		t.Run(name, func(t *testing.T) {
			mutant.Switch(id)
			defer mutant.Switch(mutant.None)
			broken := compactionViolation(t)
			if t.Log(broken); broken == "" {
				t.Error("the mutant was not detected")
			}
		})
	}
}
