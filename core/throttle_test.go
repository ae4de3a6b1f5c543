package core_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
)

// An added replica catches up no faster than the leader or follower throttle allows, and in-sync
// replicas are not throttled.
func TestAMoveIsSlowedDown(t *testing.T) {
	const records, bytes, rate = 40, 10_000, 50_000
	took := make(map[string]time.Duration)
	for _, side := range []string{"", "leader", "follower"} {
		var configs []config.Pair
		if side != "" {
			configs = append(configs, config.Pair{Name: side + ".replication.throttled.rate", Value: "50000"})
		}
		c := newCluster(t, 5, 3, configs...)
		c.awaitAllReady()
		m := protocol.NewCreateTopicsRequest()
		topic := protocol.CreatableTopic{
			Name: "t", NumPartitions: -1, ReplicationFactor: -1, Assignments: []protocol.CreatableReplicaAssignment{{BrokerIds: []int32{1, 2}}},
		}
		if side != "" {
			topic.Configs = []protocol.CreatableTopicConfig{{Name: side + ".replication.throttled.replicas", Value: protocol.String("*")}}
		}
		m.Topics = []protocol.CreatableTopic{topic}
		if response, ok := c.request(c.nodes[0], m).(*protocol.CreateTopicsResponse); !ok || response.Topics[0].ErrorCode != protocol.ErrNone {
			t.Fatalf("%s: %+v", side, response)
		}
		begun := c.Kernel.Now()
		for range records {
			if !c.produce("t", strings.Repeat("x", bytes)) {
				t.Fatal("produce failed")
			}
		}
		if d := c.Kernel.Now().Sub(begun); d > 3*time.Second {
			t.Errorf("%s: in-sync replicas are throttled: %v", side, d)
		}
		c.consume("t") // consumers are not throttled and do not count against the rate
		begun = c.Kernel.Now()
		if code := c.reassign(c.nodes[0], "t", 1, 2, 3); code != protocol.ErrNone {
			t.Fatal(code)
		}
		c.wait("the third replica is in sync", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
		took[side] = c.Kernel.Now().Sub(begun)
	}
	slow := time.Duration(records*bytes/rate) * time.Second
	for _, side := range []string{"leader", "follower"} {
		if took[side] < slow*7/10 || took[side] > slow*2 {
			t.Errorf("reassignment with a %s throttle: took %v, want about %v", side, took[side], slow)
		}
	}
	if took[""] > 2*time.Second {
		t.Errorf("an unthrottled reassignment took %v", took[""])
	}
}
