package blackbox

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// newPurgeCluster returns a controller and two replicas of the compacted topic t, whose tombstones
// expire at once. Both have the keys kept and deleted.
func newPurgeCluster(t *testing.T) (c *cluster, leader, follower *node) {
	c = newNodes(t, 1, 3, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"},
		config.Pair{Name: "log.cleaner.backoff.ms", Value: "100"}, config.Pair{Name: "scrub.bytes.per.second", Value: "0"},
		config.Pair{Name: "replica.lag.time.max.ms", Value: "2000"}, config.Pair{Name: "min.insync.replicas", Value: "1"},
		config.Pair{Name: "log.retention.check.interval.ms", Value: "200"}) // which advances a silent follower's clock
	for _, n := range c.nodes {
		if n.id > 1 {
			n.setConfig("process.roles", "broker")
		}
		n.start()
	}
	c.awaitAllReady()
	c.mustSucceed(protocoltest.CreateAssignedTopic("t", [][]int32{{2, 3}}, "cleanup.policy", "compact",
		"delete.retention.ms", "0", "min.cleanable.dirty.ratio", "0", "internal.segment.bytes", "1024"))
	c.advance(time.Second)
	c.put("kept", []byte("kept-value"))
	c.put("deleted", []byte("deleted-value"))
	return c, c.nodes[1], c.nodes[2]
}

func (c *cluster) put(key string, value []byte) {
	c.t.Helper()
	leader, b := c.leader("t"), record.NewBuilder(nil, 0, -1)
	b.Append(0, []byte(key), value)
	m := protocoltest.Produce(leader.partition("t").TopicID, 0, b.Finish(0), 20*time.Second)
	response, _ := c.request(leader, m).(*protocol.ProduceResponse)
	if response == nil || response.Responses[0].PartitionResponses[0].ErrorCode != protocol.ErrNone {
		c.t.Fatalf("writing %s: %+v", key, response)
	}
}

// compactRepeatedly causes enough passes to purge the tombstones that may be purged.
func (c *cluster) compactRepeatedly() {
	for range 6 {
		c.put("filler", []byte(strings.Repeat("=", 600)))
		c.advance(time.Second)
	}
}

func (n *node) purgedEnd() record.Offset {
	end, _ := storage.MatcherOf(n.log("t")).Purged()
	return end
}

// expectValuesAt checks the values that a replica serves on its own.
func (c *cluster) expectValuesAt(n *node, want string) {
	c.t.Helper()
	c.awaitVerifiedISR("t")
	c.mustSucceed(protocoltest.Reassign("t", 0, []int32{n.id}, time.Minute))
	c.wait("the replica leads", func() bool { return c.leader("t") == n })
	values := slices.DeleteFunc(c.consume("t"), func(v string) bool { return strings.HasPrefix(v, "=") })
	if got := strings.Join(values, " "); got != want {
		c.t.Errorf("values of broker %d: got %q, want %q", n.id, got, want)
	}
}

func TestRestoredReplicaForgetsAPurgedKey(t *testing.T) {
	for name, end := range map[string]func(*node){
		"stop": func(n *node) { n.cluster.stop(n) }, "power loss": func(n *node) { n.crash(true) },
	} {
		t.Run(name, func(t *testing.T) {
			c, leader, follower := newPurgeCluster(t)
			backup := follower.machine.Disk.Snapshot()
			c.put("deleted", nil)
			c.compactRepeatedly()
			follower.crash(true)
			end(leader)
			follower.machine.Disk.Restore(backup)
			leader.start()
			follower.start()
			c.awaitAllReady()
			if got := leader.purgedEnd(); got != 3 {
				t.Errorf("purged end after a restart: got %d, want 3", got)
			}
			if log := leader.log("t"); storage.MatcherOf(log).Checksum(log.End()) < 0 {
				t.Error("the checksum of the last batch is unknown after a restart")
			}
			c.expectValuesAt(follower, "kept-value")
		})
	}
}

func TestCompactionWithoutAPurgeCausesNoNewCopy(t *testing.T) {
	c, _, follower := newPurgeCluster(t)
	c.stop(follower)
	c.compactRepeatedly()
	follower.start()
	c.awaitAllReady()
	c.expectValuesAt(follower, "kept-value deleted-value")
	if c.logged("copied again") {
		t.Error("the follower has copied the log again")
	}
}

func TestLiveFollowerDelaysPurgingUntilItHasStalled(t *testing.T) {
	c, leader, follower := newPurgeCluster(t)
	c.Network.Block(leader.machine.Node, follower.machine.Node)
	c.put("deleted", nil)
	c.compactRepeatedly()
	if got := leader.purgedEnd(); got != 0 {
		t.Fatalf("purged end beside a live follower: got %d, want 0", got)
	}
	c.advance(200 * time.Second)
	c.compactRepeatedly()
	if got := leader.purgedEnd(); got != 3 {
		t.Errorf("purged end beside a stalled follower: got %d, want 3", got)
	}
}

// The leader's corruption is unknown when the follower returns, and the follower has the only copy.
func TestReturningReplicaKeepsItsLogUntilTheLeadersIsIntact(t *testing.T) {
	c, leader, follower := newPurgeCluster(t)
	c.stop(follower)
	c.put("deleted", nil)
	c.compactRepeatedly()
	c.stop(leader)
	leader.flipAt("kept-value")
	leader.start()
	follower.start()
	c.awaitAllReady()
	c.expectValuesAt(follower, "kept-value")
}

// The follower waits for an intact leader, whose removed segment spans the follower's end and the purged
// tombstone. The tombstone's offset is part of the loss, so its key returns, on both replicas.
func TestAcceptedLossEndsTheWaitOfAReturningReplica(t *testing.T) {
	for reader := range 2 {
		c, leader, follower := newPurgeCluster(t)
		c.stop(follower)
		c.put("deleted", nil)
		c.compactRepeatedly()
		c.stop(leader)
		for _, path := range leader.machine.Disk.Files() {
			if strings.HasSuffix(path, "/t-0/00000000000000000000.log") {
				leader.machine.Disk.Remove(path)
			}
		}
		leader.start()
		follower.start()
		row := leader.awaitBlocked("no-copy", "accept-loss")
		if row.Loss.Base != 2 {
			t.Fatalf("first lost offset: got %d, want 2", row.Loss.Base)
		}
		leader.acceptLoss(row)
		c.expectValuesAt([]*node{leader, follower}[reader], "kept-value deleted-value")
	}
}
