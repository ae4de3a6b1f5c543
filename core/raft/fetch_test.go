package raft

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// The replica's records may have diverged, so its offset must not count toward a majority.
func TestFetchThatNeedsASnapshotCommitsNothing(t *testing.T) {
	n, follower := electLeader(t)
	m, committed := n.log.(*member), n.Committed()
	m.log = append(m.log, entry{epoch: m.LastEpoch()})
	m.start, m.durableEnd = int(committed), len(m.log)
	a := n.HandleFetch(Fetch{
		Epoch: n.state.Epoch, Replica: follower.options.ID, Offset: m.End(), LastEpoch: m.EpochBeforeStart() - 1,
	})
	if !a.NeedsSnapshot || n.Committed() != committed {
		t.Errorf("needs a snapshot, committed: got %t, %d, want true, %d", a.NeedsSnapshot, n.Committed(), committed)
	}
}

// newFollower returns a node that follows node 2 in epoch 3, with an uncommitted record of epoch 2.
func newFollower(t *testing.T) *Node {
	c := newCluster(t, 3, 1)
	m := c.members[0]
	m.disk = disk{state: State{Epoch: 3, LeaderID: 2, VotedID: NoVoter}, log: []entry{{2, 1}}}
	c.start(m)
	return m.node
}

func TestOnlyTheHighWatermarkOfTheCurrentEpochCommits(t *testing.T) {
	for epoch, want := range map[int32]record.Offset{2: 0, 3: 1, 4: 0} {
		n := newFollower(t)
		n.UpdateCommitted(epoch, 1)
		if got := n.Committed(); got != want {
			t.Errorf("committed after a high watermark of epoch %d: got %d, want %d", epoch, got, want)
		}
	}
}

func TestObserverStopsFetchingFromAnUnresponsiveLeader(t *testing.T) {
	n := newFollower(t)
	n.SetVoters([]Voter{{ID: 2}, {ID: 3}}, 0)
	for range n.options.FetchTicks {
		n.Tick()
	}
	if leader, _, ok := n.NextFetch(); ok {
		t.Errorf("got a fetch for node %d, want none", leader)
	}
}

// The epoch without a leader is that of a candidate whose disk hangs, and the other voters never hear of it.
func TestObserverFindsTheLeaderDespiteAStalledCandidate(t *testing.T) {
	n := newFollower(t)
	n.SetVoters([]Voter{{ID: 2}, {ID: 3}, {ID: 4}}, 0)
	for range n.options.FetchTicks {
		n.Tick()
	}
	n.HandleDiscoveryResponse(Response{Epoch: 4, Leader: NoVoter})
	n.HandleDiscoveryResponse(Response{Epoch: 3, Leader: 2})
	if leader, f, ok := n.NextFetch(); !ok || leader != 2 || f.Epoch != 3 {
		t.Errorf("fetch: got %t, from node %d in epoch %d, want one from node 2 in epoch 3", ok, leader, f.Epoch)
	}
}

// The former leader has reached epoch 5 alone, while node 3 leads epoch 4.
func TestObserverLeavesAFormerLeaderWithoutItsEpoch(t *testing.T) {
	n := newFollower(t)
	n.SetVoters([]Voter{{ID: 2}, {ID: 3}, {ID: 4}}, 0)
	_, f, _ := n.NextFetch()
	n.HandleFetchResponse(f, FetchResponse{Error: protocol.ErrFencedLeaderEpoch, Epoch: 5, Leader: NoVoter})
	if leader, _, ok := n.NextFetch(); ok {
		t.Fatalf("got a fetch for node %d, want none", leader)
	}
	n.HandleDiscoveryResponse(Response{Epoch: 4, Leader: 3})
	if leader, f, ok := n.NextFetch(); !ok || leader != 3 || f.Epoch != 4 {
		t.Errorf("fetch: got %t, from node %d in epoch %d, want one from node 3 in epoch 4", ok, leader, f.Epoch)
	}
}

func TestRestartedLeaderCampaignsAfterItsFollowers(t *testing.T) {
	for seed := range uint64(20) {
		c := newCluster(t, 5, seed)
		for _, m := range c.members {
			m.disk = disk{state: State{Epoch: 3, LeaderID: 1, VotedID: 1}}
			c.start(m)
			m.node.OnLeaderRefused(3)
		}
		leader, lastFollower := c.members[0].node, c.members[4].node
		for lastFollower.Role() == Follower {
			lastFollower.Tick()
			if leader.Tick(); leader.Role() != Unattached {
				t.Fatalf("seed %d: the former leader is %v before the last follower has had its turn", seed, leader.Role())
			}
		}
	}
}
