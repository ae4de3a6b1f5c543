package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/fuzz/sample"
)

// Every transaction outcome must occur, or the checkers for it are never exercised.
func TestTransactionsEndInAllWays(t *testing.T) {
	sample.Skip(t)
	missing := []string{"transaction-committed", "transaction-aborted", "transaction-forgotten", "chain-committed", "transaction-PRODUCER_FENCED"}
	for seed := uint64(1); seed <= 8 && len(missing) > 0; seed++ {
		r := mustBeClean(t, Options{Seed: seed, Virtual: 10 * time.Second, Profile: "transactions"})
		missing = slices.DeleteFunc(missing, r.Hit)
	}
	if len(missing) > 0 {
		t.Errorf("never reached: %v", missing)
	}
}
