//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRealCluster runs a three-process cluster and repeatedly kills a topic's leader while records
// are produced with acks=all. Every acknowledged record must be stored exactly once.
func TestRealCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, shortSessions).start(1, 2, 3)
	c.createTopic("orders", 1, -1)
	load := &orderLoad{t: t, client: c.client(kgo.RecordPartitioner(kgo.ManualPartitioner()))}
	for range 3 {
		load.sendSync(100)
		leader := c.await("a full ISR", isInSync, "orders")
		load.send(500) // in flight when the leader dies
		c.kill(leader)
		load.sendSync(100)
		c.start(leader)
	}
	c.await("a full ISR", isInSync, "orders")
	load.verify(c.node(1))
	// A group resumes from its committed offsets after its coordinator is killed.
	member := func(want int) (values []string) {
		c := c.client(kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit())
		defer c.Close()
		for ctx := testContext(t); len(values) < want; {
			fetches := c.PollFetches(ctx)
			if ctx.Err() != nil {
				t.Fatalf("the group has read %d records of %d: %v", len(values), want, fetches.Errors())
			}
			fetches.EachRecord(func(r *kgo.Record) { values = append(values, string(r.Value)) })
		}
		must(t, c.CommitUncommittedOffsets(testContext(t)))
		return values
	}
	member(load.sent)
	coordinator := c.admin.FindGroupCoordinators(testContext(t), "readers")["readers"]
	if coordinator.Err != nil {
		t.Fatal(coordinator.Err)
	}
	c.kill(coordinator.NodeID)
	before := load.sent
	load.sendSync(10)
	if got := member(10); got[0] != fmt.Sprint(before) {
		t.Errorf("the group resumed at %s", got[0])
	}
	c.start(coordinator.NodeID)
	for i, n := range c.nodes {
		n.stop(t)
		if output := n.stderr(); strings.Contains(output, "failed") || strings.Contains(output, "refusing") || strings.Contains(output, "rejecting") {
			t.Errorf("node %d said:\n%s", i+1, output)
		}
	}
}
