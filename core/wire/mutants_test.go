//go:build mutants

package wire_test

import (
	"testing"

	"barnabas/core/mutant"
)

func TestIdleFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.IdleSinceAsked)
	if _, c := respondLate(t); !c.closed {
		t.Error("TestAConnectionIsIdleSinceItsLastResponse does not detect a connection that is closed too early")
	}
}
