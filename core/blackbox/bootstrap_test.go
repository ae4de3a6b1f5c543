package blackbox

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// setConfig sets a config for this node only.
func (n *node) setConfig(name, value string) {
	n.configs = append(n.configs, config.Pair{Name: name, Value: value})
}

// createReplicatedTopic creates a topic with one partition and the given replication factor.
func (c *cluster) createReplicatedTopic(topic string, at *node, replicas int16) {
	c.t.Helper()
	m := protocoltest.CreateTopic(topic, 1, replicas)
	for range 10 { // the controller may have just crashed
		response, _ := c.request(at, m).(*protocol.CreateTopicsResponse)
		if response != nil && (response.Topics[0].ErrorCode == protocol.ErrNone || response.Topics[0].ErrorCode == protocol.ErrTopicAlreadyExists) {
			return
		}
		if response != nil && response.Topics[0].ErrorCode != protocol.ErrRequestTimedOut && response.Topics[0].ErrorCode != protocol.ErrNotController {
			c.t.Fatalf("creating %s at broker %d: %+v", topic, at.id, response)
		}
		c.advance(time.Second)
	}
	c.t.Fatalf("cannot create %s on broker %d", topic, at.id)
}

// describeQuorum returns the size of the metadata quorum as a node reports it.
func (c *cluster) describeQuorum(n *node) (voters, observers int) {
	row := c.request(n, protocoltest.DescribeQuorum()).(*protocol.DescribeQuorumResponse).Topics[0].Partitions[0]
	return len(row.CurrentVoters), len(row.Observers)
}

// Other brokers can join a single-node cluster, which keeps its data. While the only voter is down,
// they keep serving the partitions that they lead.
func TestASingleBrokerGrows(t *testing.T) {
	for seed := range uint64(6) {
		c := newNodes(t, seed, 3, config.Pair{Name: "controller.quorum.voters", Value: ""},
			config.Pair{Name: "metadata.log.max.record.bytes.between.snapshots", Value: [...]string{"1500", "20971520"}[seed%2]})
		first, second, third := c.nodes[0], c.nodes[1], c.nodes[2]
		first.start()
		c.wait("the first node is ready", func() bool { return first.ready })
		c.createReplicatedTopic("old", first, 1)
		if !c.produce("old", "kept") {
			t.Fatal("produce failed")
		}
		second.setConfig("process.roles", "broker")
		second.setConfig("controller.quorum.voters", "1@n0:9093")
		third.setConfig("process.roles", "broker")
		third.setConfig("controller.quorum.bootstrap.servers", "n0:9093")
		second.start()
		third.start()
		c.awaitAllReady()
		c.createReplicatedTopic("new", third, 3)
		c.createReplicatedTopic("second", second, 1)
		if !c.produce("new", "a") || !slices.Equal(c.consume("old"), []string{"kept"}) {
			t.Fatalf("seed %d: produce or consume failed", seed)
		}
		if voters, observers := c.describeQuorum(third); voters != 1 || observers != 2 {
			t.Errorf("seed %d: %d voters and %d observers", seed, voters, observers)
		}
		// The only voter detects a crashed broker.
		third.crash(true)
		c.wait("the crashed broker leaves the ISR", func() bool { return !first.partition("new").IsInISR(3) })
		if !c.produce("new", "b") {
			t.Errorf("seed %d: produce failed with one broker down", seed)
		}
		third.start()
		c.awaitAllReady()
		c.wait("all replicas are in sync", func() bool { return len(first.partition("new").ISR) == 3 })
		// Without the voter no leadership changes, and it returns in the same role.
		c.stop(first)
		if leader := second.partition("new").Leader; leader == 1 || !c.produce("new", "c") {
			t.Errorf("seed %d: the voter stopped, and broker %d leads", seed, leader)
		}
		first.start()
		c.awaitAllReady()
		if got := c.consume("new"); !slices.Equal(got, []string{"a", "b", "c"}) {
			t.Errorf("seed %d: got records %q", seed, got)
		}
		for _, n := range c.nodes {
			if len(n.failures) > 0 {
				t.Errorf("seed %d: broker %d failed: %q", seed, n.id, n.failures)
			}
		}
	}
}

// A node with a new data directory and one bootstrap server joins that server's cluster, even if it
// has the controller role and crashes during startup. Only a node whose bootstrap server is itself,
// under any name, bootstraps a new cluster.
func TestNewDirectoryJoinsItsBootstrapServer(t *testing.T) {
	for crashStep := range 40 {
		c := newNodes(t, uint64(crashStep), 2, config.Pair{Name: "controller.quorum.voters", Value: ""},
			config.Pair{Name: "controller.quorum.bootstrap.servers", Value: "n0:9093"})
		first, second := c.nodes[0], c.nodes[1]
		if crashStep%2 == 1 { // the node cannot tell from its listeners that n0 is itself
			first.setConfig("listeners", "PLAINTEXT://n0:9092,CONTROLLER://:9093")
		}
		second.start()
		c.advance(3 * time.Second)
		if second.ready || len(second.logs) == 0 || !strings.Contains(second.logs[0], "n0:9093") {
			t.Fatalf("without its bootstrap server: ready %t, log %q", second.ready, second.logs)
		}
		for _, n := range c.nodes {
			if crashStep > 1 {
				n.crash(crashStep%4 < 2)
				n.start()
				c.advance(time.Duration(crashStep) * 400 * time.Microsecond)
				n.crash(crashStep%4 < 2)
			}
			if n == first || crashStep > 1 {
				n.start()
			}
			c.wait("the node is ready", func() bool { return n.ready })
		}
		if voters, observers := c.describeQuorum(second); voters != 1 || observers != 1 {
			t.Fatalf("crash at step %d: %d voters and %d observers", crashStep, voters, observers)
		}
		c.createReplicatedTopic("t", first, 2)
		if !c.produce("t", "a") {
			t.Fatalf("crash at step %d: produce failed", crashStep)
		}
	}
}

// format writes the files that `kafka-storage format --initial-controllers
// 1@n0:9093:…,2@n1:9093:…,3@n2:9093:…` of Kafka 4.3 created.
func (n *node) format() {
	n.cluster.t.Helper()
	const log = "data/__cluster_metadata-0"
	files := [][2]string{
		{"data/meta.properties", "meta-" + string(rune('0'+n.id)) + ".properties"},
		{"data/bootstrap.checkpoint", "bootstrap.checkpoint"},
		{log + "/00000000000000000000-0000000000.checkpoint", "voters.checkpoint"},
	}
	done := false
	e := n.machine.Start()
	e.Loop.Go("format", func(t *task.Task) {
		must(e.Disk.MkdirAll(log).Wait(t))
		for _, file := range files {
			p, err := os.ReadFile("testdata/founded/" + file[1])
			must(0, err)
			f := must(e.Disk.Open(file[0], env.OpenCreate).Wait(t))
			must(f.WriteAt(p, 0).Wait(t))
			must(f.Sync().Wait(t))
			f.Close()
		}
		for _, dir := range []string{log, "data", ""} {
			must(e.Disk.SyncDir(dir).Wait(t))
		}
		done = true
	})
	n.cluster.wait("the directory is formatted", func() bool { return done })
	n.crash(true)
}

// Directories that kafka-storage formatted for three voters bootstrap their cluster, in combined
// mode and with dedicated controllers. The configs list only bootstrap servers, not voters.
func TestFormattedDirectoriesBootstrapACluster(t *testing.T) {
	for _, apart := range []bool{false, true} {
		count := 3
		if apart {
			count = 5
		}
		c := newNodes(t, 1, count, config.Pair{Name: "controller.quorum.voters", Value: ""},
			config.Pair{Name: "controller.quorum.bootstrap.servers", Value: "n0:9093,n1:9093,n2:9093"},
			config.Pair{Name: "metadata.log.max.record.bytes.between.snapshots", Value: "2500"})
		for i, n := range c.nodes {
			if i < 3 {
				n.format()
			}
			switch {
			case apart && i < 3:
				n.setConfig("process.roles", "controller")
				n.setConfig("listeners", "CONTROLLER://"+c.Network.HostOf(n.machine.Node)+":9093")
			case apart:
				n.setConfig("process.roles", "broker")
			}
			n.start()
		}
		c.awaitAllReady()
		brokers := c.nodes
		if apart {
			brokers = c.nodes[3:]
		}
		c.createReplicatedTopic("t", brokers[0], 2)
		if !c.produce("t", "a") {
			t.Fatal("produce failed")
		}
		if voters, observers := c.describeQuorum(brokers[1]); voters != 3 || observers != len(c.nodes)-3 {
			t.Errorf("dedicated controllers %t: %d voters and %d observers", apart, voters, observers)
		}
		if id := brokers[1].broker.Directory().Identity.ClusterID; id != formattedCluster || brokers[1].broker.Image().Features.At("metadata.version") != 30 {
			t.Errorf("dedicated controllers %t: cluster ID %s", apart, id)
		}
		for _, n := range c.nodes[:3] { // any voter may crash, and is a voter again after its restart
			n.crash(true)
			c.createReplicatedTopic("without-"+c.Network.HostOf(n.machine.Node), brokers[int(n.id)%len(brokers)], 1)
			n.start()
			c.awaitAllReady()
		}
		for _, n := range c.nodes {
			if got := n.broker.Image().Topics.Len(); len(n.failures) > 0 || got != 4 {
				t.Errorf("dedicated controllers %t: node %d has %d topics, failures %q", apart, n.id, got, n.failures)
			}
		}
	}
}

// Clusters with identical configs get different random IDs, and a voter that lost its disk adopts
// the ID of its cluster.
func TestEachClusterHasItsOwnID(t *testing.T) {
	seen := make(map[string]bool)
	for seed := range uint64(3) {
		c := newNodes(t, seed, 3)
		for _, n := range c.nodes {
			n.start()
			c.advance(time.Duration(seed) * time.Second)
		}
		c.awaitAllReady()
		id := c.nodes[0].broker.Directory().Identity.ClusterID
		c.nodes[0].crash(true)
		c.nodes[0].machine.ReplaceDisk(disk)
		c.nodes[0].start()
		c.awaitAllReady()
		for _, n := range c.nodes {
			if got := n.broker.Directory().Identity.ClusterID; got != id || seen[id] {
				t.Errorf("seed %d: node %d has cluster ID %s, want %s; ID seen before: %t", seed, n.id, got, id, seen[id])
			}
		}
		seen[id] = true
	}
}

// Configuring other voters has no effect on a data directory that holds a single-node cluster.
func TestAClusterOfOneStaysOne(t *testing.T) {
	c := newNodes(t, 1, 2, config.Pair{Name: "controller.quorum.voters", Value: ""})
	n := c.nodes[0]
	n.start()
	c.wait("the node is ready", func() bool { return n.ready })
	c.createReplicatedTopic("t", n, 1)
	for _, voters := range []string{"2@n1:9093", "1@elsewhere:9093", "1@elsewhere:9093,2@n1:9093,3@n2:9093", "7@n1:9093,8@n2:9093"} {
		for _, listeners := range []string{"PLAINTEXT://n0:9092", "PLAINTEXT://n0:9092,CONTROLLER://n0:9093"} {
			n.crash(true)
			n.configs, n.logs = nil, nil
			n.setConfig("controller.quorum.voters", voters)
			n.setConfig("listeners", listeners)
			n.start()
			c.wait("the node is ready with "+voters, func() bool { return n.ready })
			topic := strings.NewReplacer("@", "-", ",", "-", ":", "-", "/", "-").Replace(voters + listeners)
			c.createReplicatedTopic(topic, n, -1)
			if !c.produce("t", voters) {
				t.Errorf("%s: produce failed", voters)
			}
		}
	}
}

// A controller node that the static voter list omits does not bootstrap a cluster. The failed start
// leaves no state, so the node can join the cluster afterward.
func TestARejectedStartLeavesNothing(t *testing.T) {
	c := newNodes(t, 1, 2, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
	first, second := c.nodes[0], c.nodes[1]
	first.start()
	second.start()
	c.wait("the second node fails", func() bool { return len(second.failures) > 0 })
	if !strings.Contains(second.failures[0], "does not list this node") {
		t.Errorf("the node failed with %q", second.failures)
	}
	second.crash(true)
	second.failures = nil
	second.setConfig("process.roles", "broker")
	second.start()
	c.awaitAllReady()
	if a, b := first.broker.Directory().Identity.ClusterID, second.broker.Directory().Identity.ClusterID; a != b {
		t.Errorf("cluster IDs differ: %s and %s", a, b)
	}
}

// A voter without a controller listener fails immediately, even while the other voters are not up
// yet.
func TestAVoterNeedsAListenerForOthers(t *testing.T) {
	c := newNodes(t, 1, 2)
	n := c.nodes[0]
	n.setConfig("listeners", "PLAINTEXT://n0:9092")
	n.start()
	c.wait("the node fails", func() bool { return len(n.failures) > 0 })
	if !strings.Contains(n.failures[0], "no controller listener is configured") {
		t.Errorf("the node failed with %q", n.failures)
	}
}

// A single broker is reconfigured with three voters, matching two new nodes. The voter set in its
// log takes precedence: the new nodes join as brokers and elect no leader while it is down. All
// acknowledged records are present after it returns.
func TestASingleBrokerWhoseSettingsNameThreeVoters(t *testing.T) {
	for _, bytes := range []string{"20971520", "1500"} { // with snapshots, the log no longer contains the voter set
		c := newNodes(t, 1, 3, config.Pair{Name: "metadata.log.max.record.bytes.between.snapshots", Value: bytes})
		first, second := c.nodes[0], c.nodes[1]
		first.setConfig("controller.quorum.voters", "")
		first.start()
		c.wait("the first node is ready", func() bool { return first.ready })
		for i := range 10 {
			c.createReplicatedTopic(fmt.Sprint("old-", i), first, 1)
		}
		c.stop(first)
		first.configs = nil
		for _, n := range c.nodes {
			n.start()
		}
		c.awaitAllReady()
		c.createReplicatedTopic("new", first, 3)
		c.wait("all replicas are in sync", func() bool { return len(first.partition("new").ISR) == 3 })
		if voters, observers := c.describeQuorum(second); voters != 1 || observers != 2 {
			t.Errorf("%d voters and %d observers", voters, observers)
		}
		var acked []string
		for i := range 3 {
			if v := fmt.Sprint(i); c.produce("new", v) {
				acked = append(acked, v)
			}
		}
		first.crash(true)
		for range 30 {
			c.advance(time.Second)
			if second.broker.Quorum().IsLeader() || c.nodes[2].broker.Quorum().IsLeader() {
				t.Fatal("a node leads a second cluster")
			}
		}
		first.start()
		c.awaitAllReady()
		c.wait("all replicas are in sync again", func() bool { return len(second.partition("new").ISR) == 3 })
		if got := c.consume("new"); len(acked) != 3 || !slices.Equal(got, acked) {
			t.Errorf("records: got %q, want %q", got, acked)
		}
		c.createReplicatedTopic("after", second, 3)
		for _, n := range c.nodes {
			if len(n.failures) > 0 {
				t.Errorf("node %d failed: %q", n.id, n.failures)
			}
		}
	}
}

// In a cluster formatted by kafka-storage, a voter with a new disk can start and restart. It is an
// observer at first, because the log names its old directory ID, and then becomes a voter again.
func TestInitialVoterWithANewDiskTakesItsPlace(t *testing.T) {
	c := newNodes(t, 1, 3, config.Pair{Name: "metadata.log.max.record.bytes.between.snapshots", Value: "1500"})
	for _, n := range c.nodes {
		n.format()
		n.start()
	}
	c.awaitAllReady()
	n := c.nodes[2]
	n.crash(true)
	n.machine.ReplaceDisk(disk)
	for start := range 3 {
		n.start()
		c.awaitAllReady()
		c.wait("the node is a voter again", func() bool { return !n.broker.Quorum().IsObserver() })
		if voters, observers := c.describeQuorum(c.nodes[0]); voters != 3 || observers != 0 {
			t.Errorf("start %d: %d voters and %d observers", start, voters, observers)
		}
		for i := range 5 {
			c.createReplicatedTopic(fmt.Sprintf("more-%d-%d", start, i), c.nodes[0], 1)
		}
		c.advance(3 * time.Second)
		n.crash(true)
		c.advance(time.Second)
	}
	if len(n.failures) > 0 {
		t.Errorf("the node failed: %q", n.failures)
	}
}
