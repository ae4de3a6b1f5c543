package raft

import (
	"slices"
	"testing"
)

// A record of an earlier epoch can be on a majority and still be overwritten, because a voter with
// a later epoch can be elected. It is committed only together with a record of the leader's own
// epoch (KAFKA-12619).
func TestRecordsOfEarlierEpochsAreCommittedWithOneOfThisEpoch(t *testing.T) {
	c := newCluster(t, 3, 1)
	leader := c.members[0]
	leader.disk = disk{state: State{Epoch: 2, LeaderID: NoVoter, VotedID: NoVoter}, log: []entry{{1, 1}, {2, 2}}}
	c.start(leader)
	for leader.node.Role() != Prospective {
		leader.node.Tick()
	}
	for _, asked := range []Vote{{Epoch: 2, PreVote: true}, {Epoch: 3}} {
		leader.node.HandleVoteResponse(&asked, 2, Response{Epoch: asked.Epoch, Leader: NoVoter, Granted: true})
		leader.node.OnPersisted(leader.node.State())
	}
	if leader.node.Role() != Leader {
		t.Fatalf("role: got %v, want leader", leader.node.Role())
	}
	if a := leader.node.HandleFetch(Fetch{Epoch: 3, Replica: 2, Offset: 2, LastEpoch: 2}); a.HighWatermark != -1 || leader.node.Committed() != 0 {
		t.Errorf("a majority has records of epochs 1 and 2: the leader of epoch 3 reports %d and commits %d", a.HighWatermark, leader.node.Committed())
	}
	leader.log, leader.durableEnd = append(leader.log, entry{3, 0}), 3
	if a := leader.node.HandleFetch(Fetch{Epoch: 3, Replica: 2, Offset: 3, LastEpoch: 3}); a.HighWatermark != 3 || leader.node.Committed() != 3 {
		t.Errorf("a majority has a record of epoch 3: the leader reports %d and commits %d", a.HighWatermark, leader.node.Committed())
	}
}

// soleVoterRole returns the initial role of a sole voter whose last leader removed itself.
func soleVoterRole(t *testing.T) Role {
	c := newCluster(t, 1, 1)
	last := c.members[0]
	last.disk = disk{state: State{Epoch: 2, LeaderID: 9, VotedID: NoVoter}, log: []entry{{1, 1}, {2, 2}}}
	c.start(last)
	last.node.Tick()
	return last.node.Role()
}

func TestSoleVoterBecomesACandidate(t *testing.T) {
	if role := soleVoterRole(t); role != Candidate {
		t.Errorf("role: got %v, want candidate", role)
	}
}

// A leader with a stalled disk cannot commit, so it resigns in favor of a healthy voter.
func TestALeaderWhoseDiskHangsResigns(t *testing.T) {
	c := newCluster(t, 3, 4)
	if c.runUntilCommitted(200) < 0 {
		t.Fatal("no initial leader")
	}
	leads := func(m *member) bool { return m.node.Role() == Leader }
	old := c.members[slices.IndexFunc(c.members, leads)]
	c.propose(old)
	writes := old.writes
	for range 100 { // the leader still exchanges messages, but only the other disks sync
		old.writes = nil
		old.node.Tick()
		c.afterCall(old)
		for _, m := range c.members {
			if m != old {
				m.node.Tick()
				c.afterCall(m)
				for len(m.writes) > 0 {
					c.sync(m)
				}
			}
			c.fetch(m)
		}
		flying := c.inFlight
		c.inFlight = nil
		for _, f := range flying {
			f()
		}
	}
	if leads(old) || !slices.ContainsFunc(c.members, leads) || len(writes) == 0 {
		t.Errorf("the old leader is %v, and the others are %v, %v, %v", old.node.Role(), c.members[0].node.Role(), c.members[1].node.Role(), c.members[2].node.Role())
	}
}
