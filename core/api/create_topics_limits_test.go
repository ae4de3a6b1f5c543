package api_test

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core/protocol"
)

// A request may need more metadata than one journal commit can hold. It is rejected, and the broker
// keeps running.
func TestCreatingMoreThanACommitHoldsIsRefused(t *testing.T) {
	f := func(what string, topics ...protocol.CreatableTopic) {
		t.Helper()
		r := newHarness(t)
		m := protocol.NewCreateTopicsRequest()
		m.Topics = topics
		if code := codeIn(r.request(m, 7)); code == protocol.ErrNone {
			t.Errorf("%s: the request succeeded", what)
		}
		if row := r.createTopic("after", 1); row.ErrorCode != protocol.ErrNone {
			t.Errorf("%s: a later request failed: %s", what, row.ErrorMessage.Value)
		}
	}
	f("many partitions", protocol.CreatableTopic{Name: "many", NumPartitions: 2000, ReplicationFactor: 1})
	var many []protocol.CreatableTopic
	for i := range 700 {
		many = append(many, protocol.CreatableTopic{Name: fmt.Sprintf("topic-%d", i), NumPartitions: 1, ReplicationFactor: 1})
	}
	f("many topics", many...)
	long := protocol.CreatableTopicConfig{
		Name: "follower.replication.throttled.replicas", Value: protocol.String(strings.Repeat("1:1,", 8_000) + "1:1"),
	}
	f("a long setting", protocol.CreatableTopic{
		Name: "long", NumPartitions: 1, ReplicationFactor: 1, Configs: []protocol.CreatableTopicConfig{long, long, long},
	})
}

// A restart writes a record for each of the broker's partitions, which is more than one batch can
// hold.
func TestABrokerOfManyPartitionsStartsAgain(t *testing.T) {
	r := newHarness(t)
	for i := range 5 {
		r.createTopic(fmt.Sprint("t", i), 300)
	}
	for range 2 {
		r.crash(true)
		r.start()
	}
	for _, topic := range r.broker.Image().Topics.All {
		for _, p := range topic.Partitions.All {
			if p.Leader != 1 || p.LeaderEpoch != 4 {
				t.Fatalf("%+v", *p)
			}
		}
	}
}
