//go:build mutants

package storage

import (
	"errors"
	"testing"

	"barnabas/core/mutant"
	"barnabas/sim/simdisk"
)

// In some crash of some scenario, each mutant loses acknowledged data or makes Open fail.
func TestLargeAppendsWithoutTheirRulesViolateGuarantees(t *testing.T) {
	for name, id := range map[string]mutant.ID{
		"the entry comes before the sync": mutant.FiledBeforeSync, "older pieces are not synced": mutant.OlderNotSynced,
		"stable before it is entered": mutant.StableBeforeEntered, "a cut does not enter": mutant.CutWithoutEntering,
		"a checkpoint does not enter": mutant.CheckpointWithoutEntering, "the unfinished block is not carried": mutant.BlockNotCarried,
		"what was written is trusted": mutant.WrittenTrusted, "the journal is told before the sync": mutant.SyncedBeforeSync,
		"what was written is not judged": mutant.WrittenNotJudged, "the torn block is left": mutant.TornBlockLeft, "a cut forgets the block": mutant.BlockForgottenAtCut,
	} {
		t.Run(name, func(t *testing.T) {
			mutant.Switch(id)
			defer mutant.Switch(mutant.None)
			if broken := largeAppendViolation(); broken == nil {
				t.Error("the mutant was not detected")
			} else {
				t.Logf("%.300v", broken)
			}
		})
	}
}

// largeAppendViolation explores the crash scenarios and returns the first violation. A failed
// assertion counts as one.
func largeAppendViolation() (wrong error) {
	defer func() {
		if r := recover(); r != nil {
			wrong = errors.New("an assertion failed")
		}
	}()
	// The sampled crash states can miss a torn block.
	if err := errors.Join(withTornBlock(truncateIntoBlock), withTornBlock(stopAndCheckFile)); err != nil {
		return err
	}
	for _, s := range []simdisk.Strictness{simdisk.Adversarial, simdisk.PosixMin} {
		for _, w := range largeAppendScenarios {
			if err := exploreLarge(w, s, 0, 48, false); err != nil {
				return err
			}
		}
	}
	return nil
}
