package replica

import (
	"testing"
	"time"

	"barnabas/core/protocol"
)

func TestATruncationWaitsForItsCopyAndKeepsTheCaughtUpEpoch(t *testing.T) {
	machine, p := newFollower(t)
	row := protocol.NewFetchPartitionData()
	row.DivergingEpoch = protocol.FetchEpochEndOffset{Epoch: 0, EndOffset: 0}
	machine.Do(func() {
		p.Log.SetCaughtUpEpoch(2)
		if respond(p, row, 1); p.Log.End() != 1 {
			t.Error("the log was truncated before the copy")
		}
	})
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	if copies := len(p.manager.directory.Quarantined()); p.Log.End() != 0 || p.Log.CaughtUpEpoch() != 2 || copies != 1 {
		t.Errorf("log end, caught-up epoch and copies: got %d, %d and %d, want 0, 2 and 1", p.Log.End(), p.Log.CaughtUpEpoch(), copies)
	}
}
