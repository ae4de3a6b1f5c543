package ledger

import "testing"

func TestGenerationMayRepeatOnlyAfterItsRecordsAreLost(t *testing.T) {
	for _, isLost := range []bool{false, true} {
		got := violationsOf(func(l *Ledger) {
			g := l.Group("g")
			g.persistent, g.syncedGeneration = true, 5
			atSend := g.Snapshot()
			if isLost {
				l.RewindGroups()
			}
			g.CheckJoin(atSend, "member", 4)
		})
		if isAllowed := len(got) == 0; isAllowed != isLost {
			t.Errorf("records lost: %t: got violations %v", isLost, got)
		}
	}
}
