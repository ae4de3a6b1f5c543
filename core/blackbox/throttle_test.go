package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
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
		var throttled []string
		if side != "" {
			throttled = []string{side + ".replication.throttled.replicas", "*"}
		}
		m := protocoltest.CreateAssignedTopic("t", [][]int32{{1, 2}}, throttled...)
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

// A throttled copy runs within 20% of the rate, although one fetch uses far less of the quota than
// replica.fetch.wait.max.ms, and an idle topic keeps the follower's fetches parked.
func TestThrottledCopyReachesItsRate(t *testing.T) {
	const records, bytes, rate = 200, 10_000, 1_000_000
	for _, sides := range [][]string{{"leader"}, {"follower"}, {"leader", "follower"}} {
		for _, topics := range [][]string{{"a"}, {"a", "b", "c", "d"}} {
			configs := []config.Pair{{Name: "replica.fetch.max.bytes", Value: "3000"}}
			var throttled []string
			for _, side := range sides {
				configs = append(configs, config.Pair{Name: side + ".replication.throttled.rate", Value: fmt.Sprint(rate)})
				throttled = append(throttled, side+".replication.throttled.replicas", "*")
			}
			c := newCluster(t, 5, 3, configs...)
			c.awaitAllReady()
			c.createAssigned("idle", 1, 2, 3)
			for _, topic := range topics {
				c.request(c.nodes[0], protocoltest.CreateAssignedTopic(topic, [][]int32{{1, 3}}, throttled...))
				for range records / len(topics) {
					c.wait("a record is acknowledged", func() bool { return c.produce(topic, strings.Repeat("x", bytes)) })
				}
			}
			for _, topic := range topics {
				c.reassign(c.nodes[0], topic, 1, 3, 2)
			}
			c.wait("the copy begins", func() bool { return c.nodes[1].hasReplica("a") && c.nodes[1].log("a").End() > 0 })
			begun := c.Kernel.Now()
			for _, topic := range topics {
				c.wait("the new replica is in sync", func() bool { return len(c.nodes[0].partition(topic).ISR) == 3 })
			}
			got := records * bytes * int64(time.Second) / int64(c.Kernel.Now().Sub(begun))
			if got < rate*8/10 || got > rate*12/10 {
				t.Errorf("throttle on %v, %d topics: got %d bytes per second, want %d", sides, len(topics), got, rate)
			}
		}
	}
}

// socket.request.max.bytes limits requests, not the stored batches that a follower fetches.
func TestFollowerCopiesBatchAboveRequestLimit(t *testing.T) {
	c := newCluster(t, 5, 3)
	c.awaitAllReady()
	c.createAssigned("t", 1, 3)
	c.wait("the record is acknowledged", func() bool { return c.produce("t", strings.Repeat("x", 15_000)) })
	for _, n := range c.nodes {
		c.restartWith(n, func(n *node) { n.setConfig("socket.request.max.bytes", "12000") })
	}
	c.wait("the reassignment starts", func() bool { return c.reassign(c.nodes[0], "t", 1, 3, 2) == protocol.ErrNone })
	c.wait("the new replica is in sync", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
}

// laggingTable returns a table whose follower is stopped, and lacks all batches but the first.
// The leader has their checksums only on disk, so each comparison reads batches.
func laggingTable(t *testing.T, throttled string) *table {
	c := newTable(t, throttled)
	c.write("a", tableKeys(tableBatches)...)
	c.stop(c.follower)
	c.fill("a")
	c.stop(c.leader)
	c.leader.start()
	c.wait("the leader is ready", func() bool { return c.leader.ready })
	return c
}

// Repeated comparisons would use up the throttle (rule S34).
func TestEvictedFetchSessionNeedsNoComparison(t *testing.T) {
	c := laggingTable(t, "leader")
	c.follower.start()
	evict := protocol.NewFetchRequest() // a follower has only one session
	evict.ReplicaState.ReplicaId, evict.SessionEpoch = c.follower.id, 0
	deadline := c.Kernel.Now().Add(tableBytes * time.Second / tableRate * 3 / 2)
	for len(c.nodes[0].partition("t").ISR) < 2 {
		if c.Kernel.Now() > deadline {
			t.Fatalf("the follower's log end: got %d, want %d", c.follower.log("t").End(), c.leader.log("t").End())
		}
		c.request(c.leader, evict)
		c.advance(20 * time.Millisecond)
	}
}

// Another process may respond on the new connection, although no request has failed (rule S34).
func TestFollowerComparesAfterItsIdleConnectionCloses(t *testing.T) {
	c := laggingTable(t, "follower")
	var dialed []string
	c.follower.network = func(n env.Network) env.Network { return dialRecorder{n, &dialed} }
	c.follower.start()
	c.wait("the follower waits for its throttle", func() bool {
		return c.follower.ready && c.follower.log("t").Bytes() > tableBytes/4
	})
	dialed = nil
	c.Network.Reset(c.leader.machine.Node, c.follower.machine.Node)
	c.bytesUntilInSync(c.follower)
	if len(dialed) != 2 {
		t.Errorf("connections: got %q, want one for fetches and one for a comparison", dialed)
	}
}

// The leader may have been restored between the comparison and the next response (rule S34).
func TestFailedFetchDiscardsAFinishedComparison(t *testing.T) {
	c := laggingTable(t, "follower")
	leader, follower := c.leader.machine.Node, c.follower.machine.Node
	var dialed []string
	c.follower.network = func(n env.Network) env.Network { return dialRecorder{n, &dialed} }
	c.follower.start()
	c.wait("the comparison begins", func() bool {
		return strings.Count(fmt.Sprint(dialed), c.Network.HostOf(leader)) == 2
	})
	c.advance(20 * time.Millisecond) // the follower now waits for its throttle
	c.Network.Block(leader, follower)
	c.advance(time.Second)
	dialed = nil
	c.Network.Unblock(leader, follower)
	c.Network.Reset(leader, follower)
	c.bytesUntilInSync(c.follower)
	if len(dialed) != 2 {
		t.Errorf("connections: got %q, want one for fetches and one for a comparison", dialed)
	}
}

// Rule S16.
func TestRemovedReplicaDoesNotWaitForThrottle(t *testing.T) {
	const brokerResource = 4
	c := newTable(t, "leader")
	c.fill("a")
	c.stop(c.follower)
	c.mustSucceed(protocoltest.Reassign("t", 0, []int32{c.leader.id}, time.Minute))
	c.mustSucceed(protocoltest.IncrementalAlterConfigs(brokerResource, "", "leader.replication.throttled.rate", "100"))
	c.follower.start()
	c.awaitAllReady()
	c.advance(time.Second)
	if c.follower.broker.Directory().Find(c.leader.partition("t").TopicID, 0) != nil {
		t.Error("the removed replica still has its log")
	}
}
