package raft

import (
	"slices"
	"testing"

	"barnabas/core/protocol"
)

// electLeader returns the leader of three voters, and a follower.
func electLeader(t *testing.T) (leader, follower *Node) {
	c := newCluster(t, 3, 4)
	if c.runUntilCommitted(200) < 0 {
		t.Fatal("no initial leader")
	}
	i := slices.IndexFunc(c.members, func(m *member) bool { return m.node.Role() == Leader })
	return c.members[i].node, c.members[(i+1)%3].node
}

func TestResigningLeaderStepsDownAndNamesItsSuccessors(t *testing.T) {
	n, _ := electLeader(t)
	n.Resign()
	if end := n.outbox[len(n.outbox)-1].End; n.Role() == Leader || end == nil || len(end.Successors) != 2 {
		t.Errorf("got role %v and request %+v, want no leader and two successors", n.Role(), end)
	}
}

// Accepting it would count records toward the majority that the leader has not written yet.
func TestFetchBeyondTheEndWithoutAnEpochIsRejected(t *testing.T) {
	n, follower := electLeader(t)
	a := n.PeekFetch(Fetch{Epoch: n.state.Epoch, Replica: follower.options.ID, Offset: n.log.End() + 1, LastEpoch: -1})
	if a.Error != protocol.ErrOffsetOutOfRange {
		t.Errorf("error: got %v, want OFFSET_OUT_OF_RANGE", a.Error)
	}
}
