package storage

import (
	"errors"
	"testing"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// exploreLarge crashes a world of large appends, and the first of them twice more: what follows a start must not depend on a block that the
// crash has torn.
func exploreLarge(w crashScenario, s simdisk.Strictness, seed uint64, limit int) error {
	then := []func(*modelHarness, *task.Task) error{nil}
	if w.name == largeAppendScenarios[0].name && s == simdisk.Adversarial {
		then = append(then, appendToNewSegment, truncateIntoBlock)
	}
	for _, after := range then {
		if x := exploreThen(w, s, seed, limit, after); len(x.violations) > 0 {
			return errors.Join(x.violations...)
		}
	}
	return nil
}

// TestEveryCrashOfASmallWorldRecoversLargeAppends crashes worlds of large appends at every moment. One seed takes one file system for each
// world, more take all.
func TestEveryCrashOfASmallWorldRecoversLargeAppends(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: a crash at every moment of small worlds")
	}
	for i, w := range largeAppendScenarios {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(*exploreSeeds) {
				for s := simdisk.Ordered; s <= simdisk.Adversarial; s++ {
					if *exploreSeeds == 1 && int(s) != (i+2)%3 {
						continue
					}
					if err := exploreLarge(w, s, seed, maxCombinations()); err != nil {
						t.Errorf("%v, seed %d: %v", s, seed, err)
					}
				}
			}
		})
	}
}
