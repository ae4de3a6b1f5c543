package cluster

import (
	"strings"
	"testing"

	"barnabas/core/protocol"
)

// Node 2 has just returned with a new disk. Node 3 had one too, and is back on its own.
func TestVoterWithANewDiskIsUnresponsive(t *testing.T) {
	fetchedAt := func(id int32, at int64) protocol.DescribeQuorumReplicaState {
		return protocol.DescribeQuorumReplicaState{ReplicaId: id, LogEndOffset: 10, LastFetchTimestamp: at}
	}
	voters := newVoterStatuses(&protocol.DescribeQuorumResponsePartitionData{
		LeaderId:      1,
		CurrentVoters: []protocol.DescribeQuorumReplicaState{fetchedAt(1, 9000), fetchedAt(2, 7000), fetchedAt(3, 8900)},
		Observers:     []protocol.DescribeQuorumReplicaState{fetchedAt(2, 8900), fetchedAt(3, 7000)},
	})
	for i, want := range []string{voterLeader, voterUnresponsive, voterFollower} {
		if got := voters[i].State; got != want {
			t.Errorf("voter %d: got %s, want %s", i+1, got, want)
		}
	}
}

func TestCountsAreUnknownWithoutAQuorum(t *testing.T) {
	for _, c := range []struct{ quorumError, brokerError, want string }{
		{"timed out", "refused", "under-replicated unknown"},
		{"timed out", "", "under-replicated 0"},
		{"", "refused", "under-replicated 0"},
	} {
		v := &clusterStatus{quorumError: c.quorumError, brokers: []brokerStatus{{Error: c.brokerError}}}
		v.markStale()
		if got := v.format(false); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got\n%s", c, got)
		}
	}
}

// Node 1 is the only voter. Broker 2 lacks the controller role, and node 8 has stopped.
func TestVoterAdviceFitsTheRoles(t *testing.T) {
	v := &clusterStatus{brokers: []brokerStatus{{Broker: 2}, {Broker: 3}}, voters: []voterStatus{{Voter: 1}}}
	v.observers = activeObservers(&protocol.DescribeQuorumResponsePartitionData{
		LeaderId: 1, CurrentVoters: []protocol.DescribeQuorumReplicaState{{ReplicaId: 1, LastFetchTimestamp: 9000}},
		Observers: []protocol.DescribeQuorumReplicaState{
			{ReplicaId: 2, LastFetchTimestamp: 8900},
			{ReplicaId: 3, LastFetchTimestamp: 8900},
			{ReplicaId: 8, LastFetchTimestamp: 1000},
			{ReplicaId: 9, LastFetchTimestamp: 8900},
		},
	})
	v.candidates = v.voterCandidates(map[int32]map[string]string{
		2: {"process.roles": "broker", "controller.quorum.voters": "1@a:1, 8@b:1, 9@c:1"},
		3: {"process.roles": "broker,controller"},
	})
	got := v.format(false)
	if strings.Count(got, "voter add") != 2 || !strings.Contains(got, "voter add 3\n") || !strings.Contains(got, "voter add 9 --listener c:1\n") {
		t.Errorf("got\n%s", got)
	}
}

func TestRackIsQuoted(t *testing.T) {
	v := &clusterStatus{brokers: []brokerStatus{{Rack: "north\x1b[2J\n"}}}
	if got := v.format(false); !strings.Contains(got, `"north\x1b[2J\n"`) {
		t.Errorf("got %q", got)
	}
}
