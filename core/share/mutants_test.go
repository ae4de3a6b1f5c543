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
		t.Error("TestAPauseEndsNoLocks does not notice that a pause counts")
	}
}
