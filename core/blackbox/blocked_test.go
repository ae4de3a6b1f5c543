package blackbox

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/internal/history"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// blockedCounts returns the values of the metric barnabas_blocked.
func (n *node) blockedCounts() (counts map[string]int) {
	n.machine.Do(func() {
		n.machine.Node.Loop().Go("metrics", func(t *task.Task) { counts = n.broker.Metrics(t).Blocked })
	})
	n.cluster.wait("the metrics are collected", func() bool { return counts != nil })
	return counts
}

func (n *node) awaitCount(state string, isBlocked bool) {
	n.cluster.t.Helper()
	n.cluster.wait(fmt.Sprintf("broker %d is in the state %s: %t", n.id, state, isBlocked), func() bool {
		n.cluster.advance(100 * time.Millisecond)
		return n.blockedCounts()[state] > 0 == isBlocked
	})
}

// awaitBlocked waits for the state in the metrics. DescribeLogDirs must then advise the given step.
func (n *node) awaitBlocked(state, step string) protocol.DescribeLogDirsBlocked {
	c := n.cluster
	c.t.Helper()
	n.awaitCount(state, true)
	describe := &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{}}
	rows := c.request(n, describe).(*protocol.DescribeLogDirsResponse).Results[0].Blocked
	i := slices.IndexFunc(rows, func(b protocol.DescribeLogDirsBlocked) bool { return b.State == state })
	if i < 0 || !strings.Contains(rows[i].Remedy, step) {
		c.t.Fatalf("blocked: got %+v, want %s with the advice %q", rows, state, step)
	}
	return rows[i]
}

func TestBrokerWithoutReplicasDescribesALargeCluster(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	for i := range 10 {
		c.mustSucceed(protocoltest.CreateAssignedTopic(fmt.Sprint("t", i), slices.Repeat([][]int32{{1}}, 100)))
	}
	c.advance(time.Second)
	describe := &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{}}
	if rows := c.request(c.nodes[1], describe).(*protocol.DescribeLogDirsResponse).Results[0].Blocked; len(rows) > 0 {
		t.Errorf("blocked states: got %+v, want none", rows)
	}
}

func (n *node) acceptLoss(row protocol.DescribeLogDirsBlocked) protocol.Error {
	m := protocoltest.DeleteRecords(row.Topic, row.Partition, -2, time.Second)
	m.Topics[0].Partitions[0].Loss = (*protocol.DeleteRecordsLoss)(row.Loss)
	return n.cluster.request(n, m).(*protocol.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode
}

func (c *cluster) alterConfig(resourceType int8, name string, configs ...string) {
	c.t.Helper()
	r := c.request(c.nodes[0], protocoltest.IncrementalAlterConfigs(resourceType, name, configs...))
	if row := r.(*protocol.IncrementalAlterConfigsResponse).Responses[0]; row.ErrorCode != protocol.ErrNone {
		c.t.Fatalf("altering %q: %+v", configs, row)
	}
}

const topicResource, brokerResource = 2, 4

// corruptFirstBatch stops the replicas of topic t, and corrupts offset 0 on the given ones.
func corruptFirstBatch(c *cluster, nodes ...*node) {
	c.producePrecious()
	c.produce("t", strings.Repeat("x", 8000)) // checkpoints have a copy of the last block
	c.stop(c.nodes[2])
	c.stop(c.nodes[1])
	for _, n := range nodes {
		n.flipAt(preciousValue)
	}
}

// diverge leaves broker 2 stopped, with committed records that the new leader, broker 3, lacks.
func diverge(c *cluster) {
	a, b := c.nodes[1], c.nodes[2]
	c.stop(b)
	c.producePrecious()
	for range 30 {
		c.produce("t", strings.Repeat("x", 15000))
	}
	c.stop(a)
	b.start()
	c.wait("broker 3 is ready", func() bool { return b.ready })
	b.awaitBlocked("no-leader", "elect --unclean")
	c.electUnclean("t")
}

func blockSetAside(c *cluster, step string) protocol.DescribeLogDirsBlocked {
	n := c.nodes[1]
	diverge(c)
	n.machine.Disk.SetCapacity(n.machine.Disk.Used() + 300000)
	n.start()
	return n.awaitBlocked("set-aside", step)
}

// waysOut each enter the state in their name, and take one step that the broker advises. Topic t is
// on the brokers a and b, and node 1 is the only voter.
var waysOut = map[string]func(c *cluster, a, b *node){
	"disk-hung/repair the volume": func(c *cluster, a, _ *node) {
		a.hangDisk(30 * time.Second)
		c.produce("t", "x")
		a.awaitBlocked("disk-hung", "repair the volume")
	},
	"disk-slow/repair the volume": func(c *cluster, a, _ *node) {
		a.machine.Disk.SlowDown(task.Never, 6000)
		c.keepWriting(time.Minute, "t")
		a.awaitBlocked("disk-slow", "repair the volume")
		a.machine.Disk.SlowDown(0, 1)
		c.advance(time.Minute)
	},
	"unconfirmed/confirm the recovery": func(c *cluster, a, _ *node) {
		c.recoverAll()
		a.awaitBlocked("unconfirmed", "confirm-recovery")
		c.release(history.CleanupHold)
	},
	"recovering/wait": func(c *cluster, a, _ *node) {
		a.hangDisk(30 * time.Second)
		c.produce("t", "x")
		a.awaitBlocked("recovering", "wait")
	},
	"no-session/repair the network": func(c *cluster, a, _ *node) {
		c.Network.Block(a.machine.Node, c.nodes[0].machine.Node)
		a.awaitBlocked("no-session", "repair the network")
		c.Network.Unblock(a.machine.Node, c.nodes[0].machine.Node)
	},
	"startup/start the voters": func(c *cluster, a, _ *node) {
		c.stop(a)
		c.stop(c.nodes[0])
		a.start()
		a.awaitCount("startup", true)
		c.nodes[0].start()
	},
	"no-quorum/start the voters": func(c *cluster, a, _ *node) {
		c.nodes[0].crash(false)
		a.awaitBlocked("no-quorum", "start a majority")
		c.nodes[0].start()
	},
	"disk-full/delete a topic": func(c *cluster, a, _ *node) {
		c.createAssigned("large", a.id)
		for range 100 {
			c.produce("large", strings.Repeat("x", 15000))
		}
		c.fillDisk("large", a)
		a.awaitBlocked("disk-full", "topic delete")
		c.request(c.nodes[0], protocoltest.DeleteTopic("large", time.Minute))
	},
	"producer-limit/raise it": func(c *cluster, a, _ *node) {
		produce := func(producer int64) bool {
			b := record.NewBuilder(nil, 0, -1)
			b.SetProducer(producer, 0, 0)
			b.Append(1, nil, nil)
			r := c.request(a, protocoltest.Produce(a.partition("t").TopicID, 0, b.Finish(0), time.Second))
			return r.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].ErrorCode == protocol.ErrNone
		}
		c.alterConfig(brokerResource, "", "producer.state.max.entries", "1")
		produce(1)
		a.awaitBlocked("producer-limit", "raise producer.state.max.entries")
		c.alterConfig(brokerResource, "", "producer.state.max.entries", "10")
		c.wait("a new producer is accepted", func() bool { return produce(2) })
	},
	"client-state/raise it": func(c *cluster, a, _ *node) {
		b := record.NewBuilder(nil, 0, -1)
		b.SetProducer(1, 0, 0)
		b.Append(1, nil, nil)
		c.request(a, protocoltest.Produce(a.partition("t").TopicID, 0, b.Finish(0), time.Second))
		c.alterConfig(brokerResource, "", "client.state.max.bytes", "1")
		a.awaitBlocked("client-state", "raise client.state.max.bytes")
		c.alterConfig(brokerResource, "", "client.state.max.bytes", "1000")
	},
	"no-leader/start the replicas": func(c *cluster, a, b *node) {
		a.crash(true)
		b.crash(true)
		c.nodes[0].awaitBlocked("no-leader", "start the replicas")
		a.start()
		b.start()
	},
	"no-leader/elect uncleanly": func(c *cluster, a, _ *node) {
		diverge(c)
		c.producePrecious()
		a.start()
	},
	"under-min-isr/lower it": func(c *cluster, a, b *node) {
		c.alterConfig(topicResource, "t", "min.insync.replicas", "2")
		c.stop(b)
		a.awaitBlocked("under-min-isr", "lower min.insync.replicas")
		c.alterConfig(topicResource, "t", "min.insync.replicas", "1")
		c.producePrecious()
		b.start()
	},
	"cleanup/set the topic's configs": func(c *cluster, a, b *node) {
		c.producePrecious()
		c.stop(b)
		c.stop(a)
		a.setConfig("log.retention.bytes", "0")
		a.start()
		a.awaitBlocked("cleanup", "set cleanup.policy and retention.bytes")
		if c.advance(3 * time.Second); hasRemovedRecords(a) {
			c.t.Fatal("one broker's config has removed records")
		}
		c.alterConfig(topicResource, "t", "cleanup.policy", "delete", "retention.bytes", "0")
		c.wait("retention removes records", func() bool { return hasRemovedRecords(a) })
		c.alterConfig(topicResource, "t", "retention.bytes", "-1")
		b.start()
	},
	"repair/start the replica": func(c *cluster, a, b *node) {
		corruptFirstBatch(c, a)
		a.start()
		row := a.awaitBlocked("repair", "start the replicas")
		row.Loss = &protocol.DescribeLogDirsLoss{End: 1}
		if code := a.acceptLoss(row); code != protocol.ErrOffsetOutOfRange {
			c.t.Errorf("accepting a loss while a copy may exist: got %v, want OFFSET_OUT_OF_RANGE", code)
		}
		b.start()
	},
	"no-copy/accept the loss": func(c *cluster, a, b *node) {
		corruptFirstBatch(c, a, b)
		a.start()
		b.start()
		rowA, rowB := a.awaitBlocked("no-copy", "accept-loss"), b.awaitBlocked("no-copy", "accept-loss")
		wider := rowA
		wider.Loss = &protocol.DescribeLogDirsLoss{End: 2}
		if code := a.acceptLoss(wider); code != protocol.ErrOffsetOutOfRange {
			c.t.Errorf("accepting the loss of an intact record: got %v, want OFFSET_OUT_OF_RANGE", code)
		}
		a.acceptLoss(rowA)
		b.acceptLoss(rowB)
	},
	"set-aside/free space": func(c *cluster, a, _ *node) {
		blockSetAside(c, "free space")
		a.machine.Disk.SetCapacity(0)
		c.wait("the records are set aside", func() bool { return a.hasPreciousIn("quarantine-committed") })
	},
	"set-aside/accept the loss": func(c *cluster, a, _ *node) {
		row := blockSetAside(c, "accept-loss")
		if want := (protocol.DescribeLogDirsLoss{End: 31, IsDiverged: true}); *row.Loss != want {
			c.t.Errorf("loss: got %+v, want %+v", *row.Loss, want)
		}
		a.acceptLoss(row)
	},
	"set-aside/accept the loss at the limit": func(c *cluster, a, _ *node) {
		a.setConfig("quarantine.max.bytes", "1")
		diverge(c)
		a.start()
		c.wait("broker 2 is in sync", func() bool { return len(c.nodes[0].partition("t").ISR) == 2 })
		diverge(c)
		a.start()
		a.acceptLoss(a.awaitBlocked("set-aside", "accept-loss"))
	},
}

// statesInScenarios need an object store or share groups: see tiered-outages and queues-outages.
// For the first, see TestRecoveredCopyLeavesTheStoreAloneUntilItTakesOver.
// The last needs three voters: see TestBrokerWithStaleMetadataGivesWay.
var statesInScenarios = []string{"store-read-only", "tiering", "store-recovery", "dead-letter", "metadata-stale"}

func TestEveryBlockedStateHasAWayOut(t *testing.T) {
	for name, play := range waysOut {
		t.Run(name, func(t *testing.T) {
			c := newSingleVoterCluster(t,
				config.Pair{Name: "log.retention.check.interval.ms", Value: "1000"},
				config.Pair{Name: "log.segment.delete.delay.ms", Value: "100"},
				config.Pair{Name: "journal.max.bytes", Value: "1048576"},
				config.Pair{Name: "journal.checkpoint.bytes", Value: "131072"})
			c.createAssigned("t", 2, 3)
			play(c, c.nodes[1], c.nodes[2])
			c.awaitAllReady()
			for _, n := range c.nodes {
				for _, state := range slices.Sorted(maps.Keys(n.blockedCounts())) {
					n.awaitCount(state, false)
				}
			}
			c.wait("both replicas are in sync", func() bool { return len(c.nodes[0].partition("t").ISR) == 2 })
			c.wait("a record is acknowledged", func() bool { return c.produce("t", "last") })
			if !hasRemovedRecords(c.leader("t")) && !slices.Contains(c.consume("t"), "last") {
				t.Error("a consumer does not reach the last record")
			}
		})
	}
}

func TestEveryBlockedStateIsDocumentedAndTested(t *testing.T) {
	want := slices.Sorted(maps.Keys(newClusterOfOneVoter(t, 1).nodes[0].blockedCounts()))
	page, err := os.ReadFile("../../docs/TROUBLESHOOTING.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "### Blocked states")
	section, _, _ = strings.Cut(section, "\n#")
	var documented []string
	for _, m := range regexp.MustCompile("(?m)^\\| `([a-z-]+)`").FindAllStringSubmatch(section, -1) {
		documented = append(documented, m[1])
	}
	tested := slices.Clone(statesInScenarios)
	for name := range waysOut {
		state, _, _ := strings.Cut(name, "/")
		tested = append(tested, state)
	}
	for what, got := range map[string][]string{"documented": documented, "tested": tested} {
		if got = slices.Compact(slices.Sorted(slices.Values(got))); !slices.Equal(got, want) {
			t.Errorf("%s states: got %q, want %q", what, got, want)
		}
	}
}

// newOffsetsCluster returns a cluster whose stopped node has the only replica of __consumer_offsets.
func newOffsetsCluster(t *testing.T) (*cluster, *node) {
	c := newSingleVoterCluster(t, config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
		config.Pair{Name: "offsets.topic.replication.factor", Value: "1"})
	c.createAssigned("t", 1)
	c.createAssigned("other", 1)
	c.request(c.nodes[0], &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"g"}})
	c.commitOffset("t", 100, "")
	c.commitOffset("t", 900, "the newest commit")
	for range 2 { // checkpoints have a copy of the last block
		c.commitOffset("other", 1, strings.Repeat("x", 4000))
	}
	n := c.leader("__consumer_offsets")
	c.stop(n)
	return c, n
}

func TestAcceptedLossLetsConsumerOffsetsReplicate(t *testing.T) {
	const topic = "__consumer_offsets"
	c, n := newOffsetsCluster(t)
	n.flipAt("the newest commit")
	n.start()
	row, successor := n.awaitBlocked("no-copy", "accept-loss"), c.nodes[n.id%3]
	c.request(c.nodes[0], protocoltest.Reassign(topic, 0, []int32{successor.id}, time.Minute))
	n.acceptLoss(row)
	c.wait("the reassignment completes", func() bool { return c.leader(topic) == successor })
	if lost, kept := c.committedOffset("t"), c.committedOffset("other"); lost != 100 || kept != 1 {
		t.Errorf("committed offsets: got %d and %d, want 100 and 1", lost, kept)
	}
}

func TestCoordinatorLoadsSkippedOffsetsThatReturn(t *testing.T) {
	c, n := newOffsetsCluster(t)
	errors := n.machine.Disk.Fail(simdisk.Of(simdisk.OpReadAt), "data/__consumer_offsets-0/*.log", task.Never, 1)
	n.start()
	c.wait("the coordinator skips offsets", func() bool { return c.logged("skipping offsets") })
	errors.End()
	c.advance(30 * time.Second)
	if got := c.committedOffset("t"); got != 900 {
		t.Errorf("committed offset: got %d, want 900", got)
	}
}
