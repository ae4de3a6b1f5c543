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
