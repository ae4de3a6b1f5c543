package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// produceAll produces the numbers in [first, end).
func (c *cluster) produceAll(topic string, first, end int) {
	c.t.Helper()
	for i := first; i < end; i++ {
		if !c.produce(topic, fmt.Sprint(i)) {
			c.t.Fatalf("record %d was not acknowledged", i)
		}
	}
}

func (c *cluster) awaitVerifiedISR(topic string) {
	c.t.Helper()
	c.wait("all replicas are verified and in sync", func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *node) bool {
			t := n.broker.Image().Topics.At(topic)
			if t == nil {
				return true
			}
			for _, p := range t.Partitions.All {
				if p.Leader == metadata.NoLeader || len(p.ISR) < len(p.Replicas) || len(p.Unverified()) > 0 {
					return true
				}
			}
			return false
		})
	})
}

// All brokers lose power. Nothing is lost, whichever one is restored from a disk snapshot and
// whichever other one stays down.
func TestRestoredSnapshotLosesNoRecord(t *testing.T) {
	for restored := range 3 {
		for absent := -1; absent < 3; absent++ {
			c := newCluster(t, uint64(restored), 3)
			c.awaitAllReady()
			c.createTopic("t", c.nodes[0])
			c.produceAll("t", 0, 3)
			backup := c.nodes[restored].machine.Disk.Snapshot()
			c.produceAll("t", 3, 10)
			for _, n := range c.nodes {
				n.crash(true)
			}
			c.nodes[restored].machine.Disk.Restore(backup)
			for i, n := range c.nodes {
				if i != absent {
					n.start()
				}
			}
			began := c.Kernel.Now()
			c.leader("t")
			if took := c.Kernel.Now().Sub(began); took > 14*time.Second {
				t.Errorf("restored %d, down %d: the election took %v", restored+1, absent+1, took)
			}
			if absent >= 0 {
				c.nodes[absent].start()
			}
			c.awaitAllReady()
			c.awaitVerifiedISR("t")
			c.produceAll("t", 10, 11)
			if got := c.consume("t"); len(got) != 11 || c.logged("DATA LOSS") {
				t.Errorf("restored %d, down %d: got %d records, want 11", restored+1, absent+1, len(got))
			}
		}
	}
}

// After a crash of all brokers, more partitions await a comparison than one heartbeat reports.
func TestLogComparisonOfManyPartitions(t *testing.T) {
	c := newCluster(t, 1, 3, config.Pair{Name: "journal.segment.bytes", Value: "1048576"})
	c.awaitAllReady()
	c.request(c.nodes[0], protocoltest.CreateTopic("t", 2*500+100, 3))
	c.awaitVerifiedISR("t")
	for _, n := range c.nodes {
		n.crash(false)
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	began := c.Kernel.Now()
	c.awaitVerifiedISR("t")
	if took := c.Kernel.Now().Sub(began); took >= 2*time.Second || !c.logged("compared replica logs") { // one heartbeat interval
		t.Errorf("the comparison took %v, and was logged: %t", took, c.logged("compared replica logs"))
	}
}

// After an unclean election of a replica that lacks committed records, the other replica logs and
// counts the loss.
func TestTruncationBelowTheHighWatermarkIsReported(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.createReplicatedTopic("t", c.nodes[0], 2)
	c.produceAll("t", 0, 3)
	leader := c.leader("t")
	behind := c.nodes[metadata.Except(leader.partition("t").Replicas, []int32{leader.id})[0]-1]
	c.stop(behind)
	c.produceAll("t", 3, 10)
	behind.start()
	c.stop(leader)
	c.wait("the other replica is back", func() bool { return behind.ready })
	c.request(behind, protocoltest.ElectAllLeaders(protocoltest.Unclean))
	leader.start()
	c.awaitAllReady()
	c.awaitVerifiedISR("t")
	if !c.logged("DATA LOSS: truncating t-0 to offset 3, below its high watermark 10") {
		t.Errorf("the former leader logs %q", leader.logs)
	}
	var metrics *core.Metrics
	leader.machine.Do(func() {
		leader.machine.Node.Loop().Go("metrics", func(t *task.Task) { m := leader.broker.Metrics(t); metrics = &m })
	})
	if c.wait("the metrics", func() bool { return metrics != nil }); metrics.DataLosses != 1 {
		t.Errorf("data losses: got %d, want 1", metrics.DataLosses)
	}
}

// A clone with the original's advertised address is rejected, even by a new controller, and
// eventually exits.
func TestCloneDoesNotEvictTheBroker(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	brokerOnly := func(advertised *node) *node {
		n := &node{cluster: c, id: 4, machine: c.Add(disk)}
		if advertised == nil {
			advertised = n
		}
		n.configs = []config.Pair{
			{Name: "process.roles", Value: "broker"},
			{Name: "listeners", Value: "PLAINTEXT://" + c.Network.HostOf(n.machine.Node) + ":9092"},
			{Name: "advertised.listeners", Value: "PLAINTEXT://" + c.Network.HostOf(advertised.machine.Node) + ":9092"},
		}
		return n
	}
	original := brokerOnly(nil)
	original.start()
	c.wait("the original is ready", func() bool { return original.ready })
	c.advance(time.Second)
	clone := brokerOnly(original)
	clone.machine.Disk.Restore(original.machine.Disk.Snapshot())
	clone.start()
	c.advance(5 * time.Second)
	controller := c.controller()
	controller.crash(false)
	c.advance(5 * time.Second)
	controller.start()
	c.advance(70 * time.Second)
	if clone.ready || len(original.failures) > 0 || !strings.Contains(fmt.Sprint(clone.failures), "is a copy of its data directory") {
		t.Fatalf("the clone is ready: %t, and failed with %q; the original failed with %q", clone.ready, clone.failures, original.failures)
	}

	original.crash(false)
	original.start()
	began := c.Kernel.Now()
	c.wait("the original is ready again", func() bool { return original.ready })
	if took := c.Kernel.Now().Sub(began); took > time.Second {
		t.Errorf("a restart after a kill took %v", took)
	}
}
