package mutant_test

import (
	"testing"

	"barnabas/core/internal/planted"
	"barnabas/core/mutant"
)

// Importing package planted also subjects its mutants to the other tests of this package.
func TestPlantedMutantIsFoundByName(t *testing.T) {
	if e, _ := mutant.Find("late-end-accepted"); e.ID != planted.LateEndAccepted {
		t.Errorf("ID: got %d, want %d", e.ID, planted.LateEndAccepted)
	}
}
