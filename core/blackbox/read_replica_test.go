package blackbox

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// fetchFor returns a long-polling fetch of one partition from a consumer in the given rack.
func fetchFor(at *node, topic, rack string, offset int64) *protocol.FetchRequest {
	m := protocoltest.Fetch(at.partition(topic).TopicID, 0, offset)
	m.RackId, m.MinBytes, m.MaxWaitMs = rack, 1, 5000
	m.Topics[0].Partitions[0].CurrentLeaderEpoch = at.partition(topic).LeaderEpoch
	return m
}

func (c *cluster) fetchFrom(at *node, topic, rack string, offset int64) protocol.FetchPartitionData {
	c.t.Helper()
	response, _ := c.request(at, fetchFor(at, topic, rack, offset)).(*protocol.FetchResponse)
	if response == nil {
		c.t.Fatalf("no response: %v", c.lastError)
	}
	return response.Responses[0].Partitions[0]
}

// A consumer is redirected to the replica in its rack, which serves the records that the leader has
// committed.
func TestAConsumerReadsInItsRack(t *testing.T) {
	c := newNodes(t, 7, 3, config.Pair{Name: "replica.selector.class", Value: config.RackAwareSelector})
	for i, rack := range []string{"east", "west", "south"} {
		c.nodes[i].setConfig("broker.rack", rack)
		c.nodes[i].start()
	}
	c.awaitAllReady()
	c.createAssigned("t", 1, 2)
	leader, follower, nonReplica := c.nodes[0], c.nodes[1], c.nodes[2]
	if !c.produce("t", "a") {
		t.Fatal("a")
	}
	for rack, want := range map[string]int32{"": -1, "east": -1, "west": 2, "south": -1, "north": -1} {
		row := c.fetchFrom(leader, "t", rack, 0)
		if row.ErrorCode != protocol.ErrNone || row.PreferredReadReplica != want || (want < 0) == (len(row.Records.Bytes) == 0) {
			t.Errorf("rack %q: read from %d, %d bytes, %v; want replica %d", rack, row.PreferredReadReplica, len(row.Records.Bytes), row.ErrorCode, want)
		}
	}
	if row := c.fetchFrom(follower, "t", "west", 0); row.ErrorCode != protocol.ErrNone || row.HighWatermark != 1 || len(row.Records.Bytes) == 0 {
		t.Errorf("the follower returned %v, high watermark %d, %d bytes", row.ErrorCode, row.HighWatermark, len(row.Records.Bytes))
	}
	if row := c.fetchFrom(follower, "t", "west", 2); row.ErrorCode != protocol.ErrOffsetOutOfRange {
		t.Errorf("beyond its log end, the follower returned %v", row.ErrorCode)
	}
	if row := c.fetchFrom(nonReplica, "t", "south", 0); row.ErrorCode == protocol.ErrNone {
		t.Error("a broker without a replica served the fetch")
	}

	// A fetch that is parked at the follower receives the next record immediately.
	peer := wire.NewPeer(c.env, fmt.Sprint(c.Network.HostOf(follower.machine.Node), ":9092"), "client", 1<<20, nil)
	var respondedAt task.Instant
	c.client.Do(func() {
		api, _ := protocol.APIByKey(protocol.KeyFetch)
		peer.Send(fetchFor(follower, "t", "west", 1), api.Max, 10*time.Second).Then(func(*wire.Reply, error) { respondedAt = c.Kernel.Now() })
	})
	c.advance(500 * time.Millisecond)
	begun := c.Kernel.Now()
	if respondedAt != 0 || !c.produce("t", "b") {
		t.Fatal("the fetch did not wait, or the produce failed")
	}
	if c.wait("the fetch completes", func() bool { return respondedAt != 0 }); respondedAt.Sub(begun) > 200*time.Millisecond {
		t.Errorf("the fetch completed %v after the record was sent", respondedAt.Sub(begun))
	}

	follower.crash(false)
	c.wait("only the leader is in sync", func() bool { return len(leader.partition("t").ISR) == 1 })
	if row := c.fetchFrom(leader, "t", "west", 0); row.PreferredReadReplica != -1 {
		t.Error("a consumer was redirected to a crashed replica")
	}
}

// Without replica.selector.class, only leaders serve consumers.
func TestConsumersReadFromLeadersByDefault(t *testing.T) {
	c := newNodes(t, 7, 3)
	for _, n := range c.nodes {
		n.setConfig("broker.rack", "r"+string(rune('0'+n.id)))
		n.start()
	}
	c.awaitAllReady()
	c.createAssigned("t", 1, 2)
	if !c.produce("t", "a") {
		t.Fatal("a")
	}
	if row := c.fetchFrom(c.nodes[0], "t", "r2", 0); row.PreferredReadReplica != -1 || len(row.Records.Bytes) == 0 {
		t.Errorf("preferred read replica: got %d, want -1 with records", row.PreferredReadReplica)
	}
	if row := c.fetchFrom(c.nodes[1], "t", "r2", 0); row.ErrorCode != protocol.ErrNotLeaderOrFollower {
		t.Errorf("the follower returned %v", row.ErrorCode)
	}
}
