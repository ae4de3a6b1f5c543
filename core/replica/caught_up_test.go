package replica

import (
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

func TestFollowerStoresEpochOnceCaughtUp(t *testing.T) {
	for name, c := range map[string]struct {
		epochStart int64
		isr        []int32
		want       bool
	}{
		"at the epoch start":      {1, []int32{2}, true},
		"below it":                {2, []int32{1, 2}, false},
		"without the epoch start": {-1, []int32{1, 2}, false},
	} {
		machine, p := newFollower(t)
		row := protocol.NewFetchPartitionData()
		row.EpochStartOffset, p.isr = c.epochStart, c.isr
		machine.Do(func() {
			respond(p, row, 1)
			if _, isDurable := p.fetchState.fetcher.buildRequest(); isDurable == c.want {
				t.Errorf("%s: fetches before the next journal commit: %t", name, isDurable)
			}
		})
		if machine.Kernel.Run(machine.Kernel.Now().Add(time.Second)); p.hasStoredEpoch() != c.want {
			t.Errorf("%s: stored the epoch: got %t, want %t", name, !c.want, c.want)
		}
	}
}

func TestDivergenceKeepsCaughtUpEpoch(t *testing.T) {
	machine, p := newFollower(t)
	row := protocol.NewFetchPartitionData()
	row.DivergingEpoch = protocol.FetchEpochEndOffset{}
	machine.Do(func() { p.Log.SetCaughtUpEpoch(3) })
	for range 2 {
		machine.Do(func() { respond(p, row, 1) })
		machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	}
	if end, epoch := p.Log.End(), p.Log.DurableCaughtUpEpoch(); end != 0 || epoch != 3 {
		t.Errorf("log end and caught-up epoch: got %d and %d, want 0 and 3", end, epoch)
	}
}

func TestLeaderCommitsOnlyOnceISRHasStoredEpoch(t *testing.T) {
	for _, followerIsLast := range []bool{false, true} {
		machine, p := newFollower(t)
		fetch := func(needsEpochStart, wantCommit bool) {
			p.SetNeedsEpochStart(2, needsEpochStart)
			if p.FollowerFetched(2, 1, 0); (p.HighWatermark() == 1) != wantCommit {
				t.Errorf("follower is last: %t: committed: got %t, want %t", followerIsLast, !wantCommit, wantCommit)
			}
		}
		machine.Do(func() {
			p.applyMetadata(&metadata.Partition{Leader: 1, LeaderEpoch: 5, Replicas: p.replicas, ISR: p.replicas}, 1)
			fetch(followerIsLast, false)
		})
		machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
		machine.Do(func() {
			fetch(followerIsLast, !followerIsLast)
			fetch(false, true)
		})
	}
}
