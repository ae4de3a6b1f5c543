//go:build mutants

package api_test

import (
	"testing"

	"barnabas/core/mutant"
)

func TestEdgeCasesFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	for name, check := range map[string]func(*testing.T) error{
		"markers-given-up":          checkLateCommit,
		"loading-refuses-all":       checkLoadingShard,
		"late-markers-taken":        checkDelayedMarker,
		"verified-before-marker":    checkOvertakenVerification,
		"unread-has-no-time":        checkUnreadableLookup,
		"unread-is-empty":           checkUnreadableFetch,
		"forgotten-partition-stays": checkReaddedPartition,
	} {
		m, _ := mutant.Find(name)
		mutant.Switch(m.ID)
		if err := check(t); err == nil {
			t.Errorf("%s does not detect %s", m.Test, name)
		} else {
			t.Logf("%s: %v", name, err)
		}
	}
}
