package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/internal/history"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/sim/scenario"
)

// newClusterWithCoordinators returns three brokers whose internal topics have one partition.
func newClusterWithCoordinators(t *testing.T) *cluster {
	c := newCluster(t, 1, 3, config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
		config.Pair{Name: "transaction.state.log.num.partitions", Value: "1"})
	c.awaitAllReady()
	for _, kind := range []int8{0, 1} {
		c.request(c.nodes[0], &protocol.FindCoordinatorRequest{KeyType: kind, CoordinatorKeys: []string{"g"}})
	}
	c.advance(5 * time.Second)
	return c
}

// logEnd returns the log end offset of the topic's leader.
func (c *cluster) logEnd(topic string) record.Offset {
	n := c.leader(topic)
	return n.broker.Directory().Find(n.partition(topic).TopicID, 0).End()
}

const minOffsetGap = 1_000_000_000

func TestNewHistorySkipsOffsetsWithItsFirstWrite(t *testing.T) {
	c := newClusterWithCoordinators(t)
	c.createAssigned("t", 1, 2, 3)
	c.produceAll("t", 0, 3)
	c.recoverAll()
	c.advance(10 * time.Second)
	if got := c.logEnd("t"); got != 3 {
		t.Errorf("end of an idle log: got %d, want 3", got)
	}
	c.createAssigned("recreated", 1)
	c.release(history.CleanupHold)
	c.createAssigned("new", 1)
	for topic, hasGap := range map[string]bool{"t": true, "recreated": true, "new": false} {
		c.wait("a record is acknowledged", func() bool { return c.produce(topic, "v") })
		if got := c.logEnd(topic); got > minOffsetGap != hasGap {
			t.Errorf("%s: got the log end offset %d, want a gap: %t", topic, got, hasGap)
		}
	}
	end := c.logEnd("t")
	c.restartAt("")
	c.awaitVerifiedISR("t")
	c.wait("a record is acknowledged", func() bool { return c.produce("t", "v") })
	if got := c.logEnd("t"); got != end+1 {
		t.Errorf("after a restart: got the log end offset %d, want %d", got, end+1)
	}
}

// restartAt kills all nodes, gives the moved ones the location, and starts all.
func (c *cluster) restartAt(location string, moved ...*node) {
	c.advance(2 * time.Second)
	for _, n := range c.nodes {
		n.crash(false)
	}
	for _, n := range moved {
		n.machine.Disk.SetLocation(location)
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
}

func TestOnlyAClusterOfCopiesBeginsANewHistory(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.restartAt("original", c.nodes...)
	c.createAssigned("t", 1, 2, 3)
	c.produceAll("t", 0, 3)
	clock := func() int64 { return history.FirstProducerID.Of(c.nodes[0].broker.Image()) }
	for _, n := range c.nodes {
		if c.restartAt("moved", n); clock() != 0 {
			t.Fatalf("moving node %d has begun a new history", n.id)
		}
	}
	c.restartAt("copied", c.nodes...)
	first := clock()
	c.wait("a record is acknowledged", func() bool { return c.produce("t", "v") })
	if end := c.logEnd("t"); first == 0 || end < minOffsetGap || !history.CleanupHold.IsSet(c.nodes[0].broker.Image()) {
		t.Fatalf("got the first producer ID %d and the log end offset %d, want a new history", first, end)
	}
	if c.restartAt("copied"); clock() != first || c.nodes[0].broker.Quorum().VoterCount() != 3 {
		t.Errorf("a restart has begun another history, or the voters have changed")
	}
}

// The coordinator cannot remove the member while its partition is below min.insync.replicas.
func TestOldMemberIsNotServedBeforeItsRemoval(t *testing.T) {
	c := newClusterWithCoordinators(t)
	c.createAssigned("t", 1)
	c.alterConfig(topicResource, "__consumer_offsets", "min.insync.replicas", "3")
	join := protocoltest.JoinConsumerGroup("g", "member", time.Minute, "t")
	joined := c.request(c.leader("__consumer_offsets"), join).(*protocol.ConsumerGroupHeartbeatResponse)
	if joined.ErrorCode != protocol.ErrNone {
		t.Fatal(joined.ErrorCode)
	}
	heartbeat := func() protocol.Error {
		return scenario.Code(c.request(c.leader("__consumer_offsets"), protocoltest.ConsumerGroupHeartbeat("g", "member", joined.MemberEpoch)))
	}
	for _, n := range c.nodes {
		n.crash(false)
	}
	c.nodes[2].machine = c.Add(disk)
	c.nodes[0].recoverQuorum()
	for _, n := range c.nodes {
		n.start()
	}
	c.wait("two brokers are ready", func() bool { return c.nodes[0].ready && c.nodes[1].ready })
	for range 2000 {
		switch heartbeat() {
		case protocol.ErrNone:
			t.Fatal("a member of the old history has been served")
		case protocol.ErrUnknownMemberId:
			return
		}
		c.advance(5 * time.Millisecond)
	}
	t.Error("the member has not been removed")
}

func TestCopyOfAFormerOnlyVoterDoesNotStart(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.awaitAllReady()
	n := c.nodes[0]
	c.restartAt("original", n)
	c.advance(2 * time.Second)
	n.crash(false)
	n.machine.Disk.SetLocation("copy")
	n.setConfig("controller.quorum.voters", "1@n0:9093,2@n1:9093,3@n2:9093")
	n.start()
	c.advance(5 * time.Second)
	if n.ready || !strings.Contains(fmt.Sprint(n.failures), "could lead a second cluster") {
		t.Fatalf("ready: %t, failures: %q", n.ready, n.failures)
	}
	n.crash(false)
	n.recoverQuorum()
	n.start()
	c.awaitAllReady()
}
