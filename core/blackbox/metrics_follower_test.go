package blackbox

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
)

func TestMaxFollowerLag(t *testing.T) {
	const records = 20
	c := newCluster(t, 1, 3, config.Pair{Name: "follower.replication.throttled.rate", Value: "10000"})
	c.awaitAllReady()
	c.createAssigned("t", 1)
	c.alterConfig(topicResource, "t", "follower.replication.throttled.replicas", "*")
	for range records {
		c.wait("a record is acknowledged", func() bool { return c.produce("t", strings.Repeat("x", 10_000)) })
	}
	c.reassign(c.nodes[0], "t", 1, 2)
	c.advance(3 * time.Second)
	follower := c.nodes[1]
	if got, want := follower.metrics().MaxFollowerLag, records-int64(follower.log("t").End()); got != want || got == 0 {
		t.Errorf("lag during the copy: got %d, want %d and above 0", got, want)
	}
	c.advance(time.Minute)
	if got := follower.metrics().MaxFollowerLag; got != 0 {
		t.Errorf("lag after the copy: got %d, want 0", got)
	}
}
