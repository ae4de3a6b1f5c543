package storage

import (
	"errors"
	"testing"

	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// exploreLarge explores the crashes of a large append scenario. It explores the first scenario
// twice more, to check that nothing after recovery depends on a block that the crash tore.
func exploreLarge(w crashScenario, s simdisk.Strictness, seed uint64, limit int, isSampled bool) error {
	explore := exploreThen
	if isSampled {
		explore = exploreSample
	}
	then := []func(*modelHarness, *task.Task) error{nil}
	if w.name == largeAppendScenarios[0].name && s == simdisk.Adversarial {
		then = append(then, appendToNewSegment, truncateIntoBlock)
	}
	for _, after := range then {
		if x := explore(w, s, seed, limit, after); len(x.violations) > 0 {
			return errors.Join(x.violations...)
		}
	}
	return nil
}

// TestEveryCrashOfASmallModelRecoversLargeAppends crashes the large append scenarios at every
// point. With one seed each scenario runs on one file system, and with more seeds on all.
func TestEveryCrashOfASmallModelRecoversLargeAppends(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: every crash of the small scenarios")
	}
	for i, w := range sample.Every(t, 4, largeAppendScenarios) {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(*exploreSeeds) {
				for s := simdisk.Ordered; s <= simdisk.Adversarial; s++ {
					if *exploreSeeds == 1 && int(s) != (i+2)%3 {
						continue
					}
					if err := exploreLarge(w, s, seed, maxCombinations(), true); err != nil {
						t.Errorf("%v, seed %d: %v", s, seed, err)
					}
				}
			}
		})
	}
}
