package quorum_test

import (
	"fmt"
	"testing"
	"time"
)

func TestFollowerStallsOnceItsSpareSegmentIsUsed(t *testing.T) {
	w := newCluster(t, 1, 3)
	leader := w.awaitLeader()
	full := w.voters[leader.id%3]
	full.machine.Disk.Fill(w.Kernel.Now().Add(30*time.Second), 0)
	var told []string
	for i := range 200 {
		leader.append(&told, fmt.Sprint("v", i))
		w.advance(100 * time.Millisecond)
		if isCurrent := len(full.committed) == len(leader.committed); isCurrent && full.quorum.StalledFor() > 0 {
			t.Fatalf("after %d records, the follower reports a stall although it has applied them", i+1)
		}
	}
	if got := full.quorum.StalledFor(); got < 5*time.Second {
		t.Errorf("stall with %d of %d batches applied: got %v, want at least 5s", len(full.committed), len(leader.committed), got)
	}
	w.advance(15 * time.Second)
	if got := full.quorum.StalledFor(); got != 0 {
		t.Errorf("stall after space was freed: got %v, want 0", got)
	}
	w.checkAgreement(told)
}
