//go:build mutants

package api

import (
	"testing"

	"barnabas/core/mutant"
)

func TestHeldFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.HeldGoesOnTwice)
	defer func() {
		if recover() == nil {
			t.Error("TestBackpressureDoesNotResumeASuspendedRequest does not detect that a suspended request is resumed")
		}
	}()
	var h backpressureQueue
	h.requests.Push(&produceOp{isSuspended: true})
	h.resume()
}
