package core_test

import (
	"slices"
	"testing"
	"time"
)

// After a restart, the leader has to read older records from disk before a lagging follower can
// copy them. acks=all producers are paced from the follower's first fetch on (rule S23).
func TestProducersArePacedWhileARestartedLeaderReadsForAFollower(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	lagging, others := c.nodes[2], c.nodes[:2]
	if !c.produce("t", "on all replicas") {
		t.Fatal("produce failed")
	}
	c.stop(lagging)
	if !c.produce("t", "on two replicas") {
		t.Fatal("produce failed")
	}
	c.stop(others...)
	for _, n := range others {
		n.start()
	}
	c.wait("two replicas are in sync", func() bool {
		return others[0].ready && others[1].ready && len(others[0].partition("t").ISR) == 2
	})
	c.advance(time.Second)
	leader := c.leader("t")
	p := leader.broker.Replicas().Find(leader.partition("t").TopicID, 0)

	lagging.start()
	for limit := c.Kernel.Now().Add(time.Minute); ; c.advance(10 * time.Microsecond) {
		if _, end := p.FollowerOffsets(lagging.id); end >= 0 {
			break
		}
		if c.Kernel.Now() > limit {
			t.Fatal("the lagging follower does not fetch")
		}
	}
	if _, end := p.FollowerOffsets(lagging.id); end != 1 || slices.Contains(p.ISR(), lagging.id) {
		t.Fatalf("lagging follower: got offset %d and ISR %v, want offset 1 outside the ISR", end, p.ISR())
	}
	if !p.Charge(100 << 20) {
		t.Error("a producer that is 100 MiB ahead of the waiting follower is not paused")
	}
}
