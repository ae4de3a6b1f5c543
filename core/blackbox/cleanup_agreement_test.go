package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/fuzz/sample"
)

// shiftedClock is a wall clock that is wrong by its node's clockShift, and by nothing else.
type shiftedClock struct {
	env.Clock
	node *node
}

func (c shiftedClock) Wall() env.Timestamp {
	gained := max(c.node.loop.Now().Sub(c.node.cluster.Kernel.Now()), 0) // by a fast monotonic clock
	return c.Clock.Wall() + env.Timestamp((c.node.clockShift - gained).Milliseconds())
}

func (n *node) log(topic string) *storage.Log {
	return n.broker.Directory().Find(n.partition(topic).TopicID, 0)
}

// cleanupCauses each make a node want to remove the records of newCleanupCluster.
var cleanupCauses = []struct {
	name    string
	apply   func(*node)
	warning string
}{
	{"age", func(n *node) { n.setConfig("log.retention.ms", "168") }, "retention.ms=168 "},
	{"size", func(n *node) { n.setConfig("log.retention.bytes", "1") }, "retention.bytes=1"},
	{"policy", func(n *node) { n.setConfig("log.cleanup.policy", "compact") }, "cleanup.policy=compact"},
	{"clock", func(n *node) { n.clockShift = 30 * 24 * time.Hour }, "the clock of broker"},
}

const cleanupRecords = 80

// newCleanupCluster returns three brokers with two segments of topic t on the given replicas.
func newCleanupCluster(t *testing.T, replicas ...int32) *cluster {
	c := newCluster(t, 1, 3,
		config.Pair{Name: "log.retention.check.interval.ms", Value: "1000"},
		config.Pair{Name: "log.cleaner.backoff.ms", Value: "1000"},
		config.Pair{Name: "log.segment.bytes", Value: "1048576"},
		config.Pair{Name: "log.segment.delete.delay.ms", Value: "100"},
		config.Pair{Name: "journal.max.bytes", Value: "1048576"},
		config.Pair{Name: "journal.checkpoint.bytes", Value: "131072"},
		config.Pair{Name: "min.insync.replicas", Value: "1"},
		config.Pair{Name: "leader.imbalance.check.interval.seconds", Value: "5"})
	c.awaitAllReady()
	c.createAssigned("t", replicas...)
	for i := range cleanupRecords {
		if !c.produce("t", strings.Repeat("x", 15000)) {
			t.Fatalf("record %d was rejected", i)
		}
	}
	return c
}

func (c *cluster) restartWith(n *node, change func(*node)) {
	c.stop(n)
	change(n)
	n.start()
	c.awaitAllReady()
}

func hasRemovedRecords(n *node) bool { return n.log("t").Start() > 0 || n.log("t").CleanEnd() > 0 }

func TestOneNodesConfigOrClockRemovesNothing(t *testing.T) {
	for _, cause := range sample.Every(t, 4, cleanupCauses) {
		for wrong, role := range []string{"leader", "follower"} {
			t.Run(cause.name+"/"+role, func(t *testing.T) {
				c := newCleanupCluster(t, 1, 2, 3)
				c.restartWith(c.nodes[wrong], cause.apply)
				c.wait("broker 1 leads", func() bool { return c.leader("t").id == 1 })
				c.advance(70 * time.Second)
				if i := slices.IndexFunc(c.nodes, hasRemovedRecords); i >= 0 {
					t.Fatalf("broker %d has removed records", i+1)
				}
				if got := len(c.consume("t")); got != cleanupRecords {
					t.Fatalf("records: got %d, want %d", got, cleanupRecords)
				}
				if !slices.ContainsFunc(c.nodes[0].logs, func(line string) bool {
					return strings.Contains(line, "do not agree") && strings.Contains(line, cause.warning)
				}) {
					t.Errorf("the leader logged no warning with %q: %q", cause.warning, c.nodes[0].logs)
				}
				c.restartWith(c.nodes[1-wrong], cause.apply)
				c.restartWith(c.nodes[2], cause.apply)
				if cause.name == "clock" { // it must also have been ahead for the retention (rule S61)
					c.skip(8 * day)
				}
				for _, n := range c.nodes {
					c.wait(fmt.Sprintf("broker %d removes records once all agree", n.id), func() bool { return hasRemovedRecords(n) })
				}
			})
		}
	}
}

func TestOneNodesClockExpiresNoProducer(t *testing.T) {
	const producer = 7
	setClockAhead := func(n *node) { n.clockShift = 30 * 24 * time.Hour }
	c := newCluster(t, 1, 3, config.Pair{Name: "producer.id.expiration.check.interval.ms", Value: "100"})
	c.awaitAllReady()
	c.createAssigned("t", 1, 2, 3)
	b := record.NewBuilder(nil, 0, -1)
	b.SetProducer(producer, 0, 0)
	b.Append(1, nil, []byte("once"))
	c.request(c.leader("t"), protocoltest.Produce(c.leader("t").partition("t").TopicID, 0, b.Finish(0), time.Second))
	hasExpired := func(n *node) bool { return !n.log("t").HasProducer(producer) }

	for i, wrong := range c.nodes[:2] { // the leader, and then a follower
		setClockAhead(wrong)
		if c.advance(5 * time.Second); slices.ContainsFunc(c.nodes, hasExpired) {
			t.Fatalf("the clock of broker %d has expired the producer", i+1)
		}
		if c.restartWith(wrong, func(*node) {}); hasExpired(wrong) {
			t.Fatalf("broker %d has expired the producer before it heard from another replica", i+1)
		}
		c.restartWith(wrong, func(n *node) { n.clockShift = 0 })
		c.advance(5 * time.Second)
	}
	for _, n := range c.nodes {
		setClockAhead(n)
	}
	if c.advance(5 * time.Second); slices.ContainsFunc(c.nodes, hasExpired) {
		t.Fatal("a jump of all clocks has expired the producer")
	}
	c.skip(2 * day)
	for _, n := range c.nodes {
		c.wait("the producer expires in uptime", func() bool { return hasExpired(n) })
	}
}

func TestLeaderWithoutFollowersAppliesTheirLastReport(t *testing.T) {
	c := newCleanupCluster(t, 1, 2)
	c.alterConfig(brokerResource, "", "log.retention.ms", "1100000") // the records are 1,000 seconds old
	c.advance(2 * time.Second)
	leader := c.nodes[0]
	c.stop(c.nodes[1])
	leader.clockShift = 30 * 24 * time.Hour
	c.fillDisk("t", leader)
	c.advance(70 * time.Second)
	if removed, warned := hasRemovedRecords(leader), c.logged("its followers are offline"); removed || !warned {
		t.Fatalf("removed records: %t, logged a warning: %t", removed, warned)
	}
	c.wait("the records expire by the follower's clock", func() bool { return hasRemovedRecords(leader) })
}

// The leader's wall clock has expired the records, and its monotonic clock must not confirm that.
func TestFastMonotonicClockDoesNotAdvanceTheFollowersClocks(t *testing.T) {
	for _, isAlone := range []bool{false, true} {
		t.Run(fmt.Sprint("alone=", isAlone), func(t *testing.T) {
			c := newCleanupCluster(t, 1, 2)
			c.alterConfig(brokerResource, "", "log.retention.ms", "1100000") // the records are 1,000 seconds old
			c.advance(2 * time.Second)
			leader, follower := c.nodes[0], c.nodes[1]
			if isAlone {
				c.stop(follower)
			}
			leader.clockShift = time.Hour
			follower.machine.Node.Pause() // so that no fetch renews its report
			leader.machine.Node.SpeedUpClock(100_000, 2*time.Millisecond)
			c.advance(2 * time.Millisecond)
			follower.machine.Node.Resume()
			if c.advance(10 * time.Second); hasRemovedRecords(leader) {
				t.Error("the leader has removed records")
			}
		})
	}
}

func TestLeaderWithoutAnyReportRemovesRecordsOnlyFromAFullDisk(t *testing.T) {
	for _, cause := range cleanupCauses {
		t.Run(cause.name, func(t *testing.T) {
			c := newCleanupCluster(t, 1, 2)
			leader := c.nodes[0]
			c.stop(c.nodes[1])
			c.stop(leader)
			cause.apply(leader)
			leader.start()
			leader.awaitBlocked("cleanup", "start the followers")
			if c.advance(5 * time.Second); hasRemovedRecords(leader) {
				t.Fatal("the leader has removed records")
			}
			switch cause.name {
			case "age":
				c.fillDisk("t", leader)
				c.wait("retention frees the disk", func() bool { return hasRemovedRecords(leader) && c.produce("t", "last") })
			case "clock": // no other clock confirms it (rule S61)
				c.fillDisk("t", leader)
				if c.advance(5 * time.Second); hasRemovedRecords(leader) {
					t.Fatal("the leader's clock has removed records from the full disk")
				}
			}
		})
	}
}

func TestRetentionFreesTheFullDisksOfAllReplicas(t *testing.T) {
	c := newCleanupCluster(t, 1, 2, 3)
	c.fillDisk("t", c.nodes...)
	c.advance(20 * time.Second)
	c.skip(month)
	for _, n := range c.nodes {
		c.wait("retention frees the disk", func() bool { return hasRemovedRecords(n) && !n.broker.Directory().IsFull() })
	}
	c.wait("produce succeeds again", func() bool { return c.produce("t", "last") })
}

// All replicas measure ages from the leader's timestamps, also after its clock was corrected.
func TestOneSlowClockExpiresNoNewRecords(t *testing.T) {
	c := newCluster(t, 1, 3,
		config.Pair{Name: "log.retention.check.interval.ms", Value: "1000"},
		config.Pair{Name: "log.message.timestamp.type", Value: "LogAppendTime"},
		config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
		config.Pair{Name: "offsets.retention.check.interval.ms", Value: "1000"})
	const year = 365 * 24 * time.Hour
	for _, n := range c.nodes {
		n.clockShift = year // the simulated clock starts near zero, and timestamps must be positive
	}
	c.awaitAllReady()
	c.createAssigned("t", 1, 2, 3)
	c.request(c.nodes[0], &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"g"}})
	c.commitOffset("t", 1, "")
	for _, topic := range []string{"t", "__consumer_offsets"} {
		slow := c.leader(topic)
		slow.clockShift = year / 2
		c.advance(2 * time.Second)
		if topic != "t" {
			c.commitOffset("t", 900, "")
		} else if !c.produce("t", "new") {
			t.Fatal("the record was rejected")
		}
		slow.clockShift = year
		for _, n := range c.nodes {
			c.restartWith(n, func(*node) {})
		}
		c.advance(70 * time.Second)
	}
	if start := c.leader("t").log("t").Start(); start != 0 {
		t.Errorf("log start offset: got %d, want 0", start)
	}
	if got := c.committedOffset("t"); got != 900 {
		t.Errorf("committed offset: got %d, want 900", got)
	}
}

func TestOneCoordinatorsConfigOrClockExpiresNoOffsets(t *testing.T) {
	for name, cause := range map[string]func(*node){
		"config": func(n *node) { n.setConfig("offsets.retention.minutes", "1") },
		"clock":  func(n *node) { n.clockShift = 30 * 24 * time.Hour },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 1, 3,
				config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
				config.Pair{Name: "offsets.retention.check.interval.ms", Value: "1000"},
				config.Pair{Name: "leader.imbalance.check.interval.seconds", Value: "5"})
			c.awaitAllReady()
			c.createAssigned("t", 1, 2, 3)
			c.request(c.nodes[0], &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"g"}})
			c.commitOffset("t", 900, "")
			wrong := c.leader("__consumer_offsets")
			c.restartWith(wrong, cause)
			c.wait("the broker is the coordinator again", func() bool { return c.leader("__consumer_offsets") == wrong })
			c.advance(70 * time.Second)
			if got := c.committedOffset("t"); got != 900 {
				t.Fatalf("committed offset: got %d, want 900", got)
			}
			for _, n := range c.nodes {
				if n != wrong {
					c.restartWith(n, cause)
				}
			}
			if name == "clock" { // it must also have been ahead for the retention (rule S61)
				c.skip(8 * day)
			}
			c.wait("the offset expires once all agree", func() bool { return c.committedOffset("t") == -1 })
		})
	}
}
