package check

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/sim/internal/checks/view"
)

func TestMajorityDuringVoterChange(t *testing.T) {
	const end = 10
	voters := func(ids ...int32) (all []raft.Voter) {
		for _, id := range ids {
			all = append(all, raft.Voter{ID: id})
		}
		return all
	}
	for _, test := range []struct {
		name      string
		committed []raft.Voter
		appended  appendedVoterSet
		durable   []int32
		want      bool
	}{
		{"half of the voters", voters(1, 2), appendedVoterSet{}, []int32{1}, false},
		{"committed majority", voters(1, 2, 3), appendedVoterSet{voters(1, 2, 3, 4), end}, []int32{1, 2}, true},
		{"with the joining voter", voters(1, 2), appendedVoterSet{voters(1, 2, 3), end}, []int32{1, 3}, true},
		{"without the joining voter", voters(1, 2), appendedVoterSet{voters(1, 2, 3), end}, []int32{1}, false},
		{"remaining voter", voters(1, 2), appendedVoterSet{voters(1), end}, []int32{1}, true},
		{"leaving voter", voters(1, 2), appendedVoterSet{voters(1), end}, []int32{2}, false},
		{"change of an earlier leader", voters(1, 2), appendedVoterSet{voters(1), end - 1}, []int32{1}, false},
		{"two changes at once", voters(1, 2, 3), appendedVoterSet{voters(1), end}, []int32{1}, false},
	} {
		c := newCheckers(4).Quorum
		c.env.VoterSet, c.appendedVoters = test.committed, []appendedVoterSet{test.appended}
		for _, id := range test.durable {
			c.env.Obligations.Promise(c.env.Broker(id), view.MetadataKey, end)
		}
		if got := c.isOnMajority(end); got != test.want {
			t.Errorf("%s: got %t, want %t", test.name, got, test.want)
		}
	}
}

func TestVoterOnAWrongDirectoryCountsWhileItsOwnExists(t *testing.T) {
	const end = 10
	c := newCheckers(3).Quorum
	c.env.VoterSet = []raft.Voter{{ID: 1}, {ID: 2}, {ID: 3}}
	leader, follower := c.env.Broker(1), c.env.Broker(2)
	c.env.Obligations.Promise(leader, view.MetadataKey, end)
	c.env.Obligations.Promise(follower, view.MetadataKey, end)
	c.env.Obligations.SwapDirectories(follower)
	follower.Unmounted = struct{ view.Disk }{}
	if !c.isOnMajority(end) || c.isOnMajority(end+1) {
		t.Errorf("majority up to %d and %d: got %t and %t, want true and false",
			end, end+1, c.isOnMajority(end), c.isOnMajority(end+1))
	}
	follower.Unmounted = nil
	if c.isOnMajority(end) {
		t.Error("a deleted directory counts")
	}
}

func TestOnlyAFaultExplainsAnEmptyMetadataLog(t *testing.T) {
	for _, test := range []struct{ isRolledBack, hadMetadata, want bool }{{true, false, true}, {false, false, false}, {true, true, false}} {
		c := newCheckers(3).Quorum
		b := c.env.Broker(1)
		b.LostAckedData, c.nodes.of(b).hadMetadata = test.isRolledBack, test.hadMetadata
		if got := c.hasLostMetadata(b); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}

func TestRepeatedDeletionNeedsAControllerChange(t *testing.T) {
	c, deletion := newCheckers(3).Quorum, protocol.ScramCredentialDeletion{Name: "alice", Mechanism: 1}
	c.LastControllerChange = 5
	if during, before := c.MayHaveRepeated(deletion, 4), c.MayHaveRepeated(deletion, 6); !during || before {
		t.Errorf("change during and before the request: got %t and %t, want true and false", during, before)
	}
}
