package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// A request may need more metadata than one journal commit can hold. It is rejected, and the broker
// keeps running.
func TestCreatingMoreThanACommitHoldsIsRejected(t *testing.T) {
	f := func(what string, topics ...protocol.CreatableTopic) {
		t.Helper()
		r := newHarness(t)
		if code := codeIn(r.request(protocoltest.CreateTopics(time.Minute, topics...), 7)); code == protocol.ErrNone {
			t.Errorf("%s: the request succeeded", what)
		}
		if row := r.createTopic("after", 1); row.ErrorCode != protocol.ErrNone {
			t.Errorf("%s: a later request failed: %s", what, row.ErrorMessage.Value)
		}
	}
	f("many partitions", protocoltest.Topic("many", 2000, 1))
	var many []protocol.CreatableTopic
	for i := range 700 {
		many = append(many, protocoltest.Topic(fmt.Sprintf("topic-%d", i), 1, 1))
	}
	f("many topics", many...)
	name, long := "follower.replication.throttled.replicas", strings.Repeat("1:1,", 8_000)+"1:1"
	f("a long setting", protocoltest.Topic("long", 1, 1, name, long, name, long, name, long))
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
