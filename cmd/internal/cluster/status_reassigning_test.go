package cluster

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/core/protocol"
)

// Broker 0 is being added to a partition on brokers 1 and 2.
func TestCopyIsNoMissingReplica(t *testing.T) {
	for _, test := range []struct {
		leader int32
		isr    []int32
		want   string
	}{
		{1, []int32{1, 2}, "without leader 0  under-replicated 0\n1 partition being copied"},
		{1, []int32{1}, "without leader 0  under-replicated 1\nPARTITION"},
		{-1, []int32{1, 2}, "without leader 1  under-replicated 1\nPARTITION"},
	} {
		partitions := kadm.PartitionDetails{0: {Topic: "t", Leader: test.leader, Replicas: []int32{0, 1, 2}, ISR: test.isr}}
		status := newClusterStatus(kadm.Metadata{
			Brokers: kadm.BrokerDetails{{NodeID: 0}, {NodeID: 1}, {NodeID: 2}},
			Topics:  kadm.TopicDetails{"t": {Topic: "t", Partitions: partitions}},
		})
		status.discountCopies([]protocol.OngoingTopicReassignment{
			{Name: "t", Partitions: []protocol.OngoingPartitionReassignment{{AddingReplicas: []int32{0}}}},
		})
		wantHealthy := strings.Contains(test.want, "copied")
		if got := status.format(false); !strings.Contains(got, test.want) || status.isHealthy() != wantHealthy {
			t.Errorf("%+v: healthy %t\n%s", test, status.isHealthy(), got)
		}
		if wantHealthy && len((rollout{3, 3, restartHighestFirst}).restartHazards(status)) != 1 {
			t.Error("a rollout may begin during the copy")
		}
	}
}
