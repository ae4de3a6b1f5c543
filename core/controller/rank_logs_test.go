package controller_test

import (
	"testing"

	"barnabas/core/controller"
	"barnabas/core/metadata"
)

// Against a member of an older release, a later epoch and a high watermark do not show that a log
// has every committed record.
func TestLogMustExtendAnUnrankedMemberToWin(t *testing.T) {
	member := metadata.LogSummary{End: 10, Epochs: []metadata.EpochStart{{Epoch: 1}}}
	diverged := metadata.LogSummary{
		End: 6, Epochs: []metadata.EpochStart{{Epoch: 1}, {Epoch: 2, Start: 5}}, HasRank: true, HighWatermark: 6,
	}
	candidates := []controller.Candidate{{LogSummary: diverged}, {LogSummary: member, IsMember: true}}
	if got := controller.BestLog(candidates); got != 1 {
		t.Errorf("best log: got %d, want the member's, 1", got)
	}
}
