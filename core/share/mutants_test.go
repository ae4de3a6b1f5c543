//go:build mutants

package share

import (
	"testing"

	"barnabas/core/mutant"
)

func TestAPauseFindsMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.QueuePauseCounted)
	if !lockExpiresInPause(t) {
		t.Error("TestAPauseEndsNoLocks misses that a pause expires locks")
	}
}
