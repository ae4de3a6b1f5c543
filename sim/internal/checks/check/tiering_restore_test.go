package check

import (
	"testing"

	"barnabas/sim/internal/checks/ledger"
)

func TestRestoreExemptsOnlyReportedGaps(t *testing.T) {
	c := newCheckers(1).Tiering
	stored := &ledger.StoredPartition{Objects: []*ledger.Object{{Base: 0, End: 10}, {Base: 20, End: 30}, {Base: 40, End: 50}}}
	c.AcceptReportedGap("partition orders-0: no intact object has offsets 10 to 19; the next one is x")
	c.AcceptReportedGap("two topics are named orders")
	for log, want := range map[string]int64{"orders-0": 30, "orders-1": 10} {
		if got := c.accountedEnd(stored, log, 0, 0); got != want {
			t.Errorf("%s: first lost offset: got %d, want %d", log, got, want)
		}
	}
}
