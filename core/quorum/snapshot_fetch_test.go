package quorum_test

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/simnet"
)

// losesLeaderDuringDownload reports whether an observer forgets its leader while it downloads a
// snapshot for longer than the fetch timeout.
func losesLeaderDuringDownload(t *testing.T) (lost bool) {
	w := newClusterWithSnapshots(t, 1, 3, 1500)
	leader := w.awaitLeader()
	var told []string
	for i := range 80 {
		leader.append(&told, fmt.Sprint("v", i))
		w.advance(50 * time.Millisecond)
	}
	w.Network.SetFaults(simnet.Faults{DelayMin: 50 * time.Millisecond})
	observer := w.addObserver()
	observer.limits = make(simhook.Knobs, simhook.KnobSnapshotPart+1)
	observer.limits[simhook.KnobSnapshotPart] = 10
	observer.start()
	hasLeader := func() bool { return observer.quorum != nil && observer.quorum.Leader() == leader.id }
	w.waitUntil("the observer has a leader", hasLeader)
	began := w.Kernel.Now()
	w.waitUntil("the observer has a snapshot", func() bool {
		lost = lost || !hasLeader()
		return lost || observer.snapshots > 0
	})
	if took := w.Kernel.Now().Sub(began); !lost && took < 5*time.Second {
		t.Fatalf("the download took %v, which is too short to test the fetch timeout", took)
	}
	return lost
}

func TestSlowSnapshotDownloadKeepsTheLeader(t *testing.T) {
	if losesLeaderDuringDownload(t) {
		t.Error("the fetch timeout expired although snapshot chunks were arriving")
	}
}
