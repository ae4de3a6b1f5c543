package workload

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/linearizability"
)

func TestOnlyRequestsWithinOneEpochGetIt(t *testing.T) {
	p := newPartition(Producers, "t", 0)
	for i, epochs := range [][]int32{{3, 3}, {3, 3}, {3}, {3, 4}, {4, 4}} {
		views, sampled := map[int32]partitionState{}, int64(10*(i+1))
		for id, epoch := range epochs {
			view := partitionState{sampled: sampled}
			view.Replicas, view.LeaderEpoch = []int32{0, 1}, epoch
			views[int32(id)] = view
		}
		p.applyViews(views, sampled+1, &Recording{})
	}
	for request, want := range map[[2]int64]int32{{11, 20}: 3, {10, 20}: -1, {11, 21}: -1, {41, 50}: -1, {51, 60}: -1} {
		if got := p.epochDuring(request[0], request[1]); got != want {
			t.Errorf("epoch during %v: got %d, want %d", request, got, want)
		}
	}
}

func TestRedeliveryIsKeptUnlessItsLeaderMayBeDeposed(t *testing.T) {
	events := []shareEvent{
		{Kind: linearizability.ShareAckOK, Ack: linearizability.Accept, Partition: "p", Session: 1},
		{Kind: linearizability.ShareAcquire, Partition: "p", Session: 2, Call: 5, Time: 6},
		{Kind: linearizability.ShareAlive, Session: 2},
	}
	for name, c := range map[string]struct {
		given, want int
		epochs      []epochSpan
	}{"unconfirmed": {2, 1, nil}, "confirmed": {3, 3, nil}, "known epoch": {2, 2, []epochSpan{{0, 9, 1}}}} {
		if got := resolveEpochs(slices.Clone(events[:c.given]), []*partition{{name: "p", epochs: c.epochs}}); len(got) != c.want {
			t.Errorf("%s: got %d events, want %d", name, len(got), c.want)
		}
	}
}

func TestSkippedRecordIsLostUnlessLostResponsesExplainIt(t *testing.T) {
	lostResponses := []time.Time{time.Unix(10, 0), time.Unix(20, 0)}
	for created, wantLost := range map[int64]bool{5: false, 15: true} {
		h := &linearizability.ShareHistory{DeliveryLimit: 2, Events: []shareEvent{{Kind: linearizability.ShareReset, Partition: "p"}}}
		unknown := addDrained(h, []storedRecord{{position{"p", 0}, time.Unix(created, 0)}}, lostResponses, 1)
		found := findings(t, &linearizability.History{Shares: h})
		if strings.Contains(found, "QueueLost") != wantLost || (unknown == 0) != wantLost {
			t.Errorf("record created at %d: got %d unknown and findings %q, want lost=%t", created, unknown, found, wantLost)
		}
	}
}
