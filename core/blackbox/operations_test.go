package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/simhook"
)

// newDedicatedCluster starts three dedicated controllers and two brokers. The first listener of
// each broker is advertised on a closed port. The second is reachable unless isFirewalled.
func newDedicatedCluster(t *testing.T, isFirewalled bool) (c *cluster, controllers, brokers []*node) {
	c = newNodes(t, 1, 5, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093,2@n1:9093,3@n2:9093"})
	controllers, brokers = c.nodes[:3], c.nodes[3:]
	for _, n := range c.nodes {
		host := c.Network.HostOf(n.machine.Node)
		if n.id <= 3 {
			n.setConfig("process.roles", "controller")
			n.setConfig("listeners", "CONTROLLER://"+host+":9093")
		} else {
			insideAdvertised := 9092
			if isFirewalled {
				insideAdvertised = 29092
			}
			n.setConfig("process.roles", "broker")
			n.setConfig("listener.security.protocol.map", "OUTSIDE:PLAINTEXT,INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT")
			n.setConfig("inter.broker.listener.name", "INSIDE")
			n.setConfig("listeners", fmt.Sprintf("OUTSIDE://%s:9094,INSIDE://%[1]s:9092", host))
			n.setConfig("advertised.listeners", fmt.Sprintf("OUTSIDE://%s:19092,INSIDE://%[1]s:%d", host, insideAdvertised))
		}
		n.start()
	}
	c.awaitAllReady()
	c.advance(time.Second) // the controllers probe the brokers' listeners
	return c, controllers, brokers
}

// activeAmong waits until one of the nodes is the active controller.
func (c *cluster) activeAmong(nodes []*node) *node {
	c.t.Helper()
	at := -1
	c.wait("an active controller", func() bool {
		at = slices.IndexFunc(nodes, func(n *node) bool { return n.ready && n.broker.Quorum().IsLeader() })
		return at >= 0
	})
	return nodes[at]
}

func TestLiveBrokerIsNotFencedWhenTheControllerChanges(t *testing.T) {
	for _, isFirewalled := range []bool{false, true} {
		c, controllers, brokers := newDedicatedCluster(t, isFirewalled)
		c.activeAmong(controllers).crash(false)
		brokers[0].machine.Node.Pause() // so it finds the new controller late
		active := c.activeAmong(controllers)
		c.advance(3 * time.Second)
		brokers[0].machine.Node.Resume()
		c.advance(10 * time.Second)
		if log := strings.Join(active.logs, "\n"); strings.Contains(log, "fencing it and moving its leaderships") {
			t.Errorf("firewalled %t: a live broker was fenced:\n%s", isFirewalled, log)
		}
	}
}

func TestDedicatedControllerFencesCrashedBrokerQuickly(t *testing.T) {
	for _, controllerCrashes := range []bool{false, true} {
		c, controllers, brokers := newDedicatedCluster(t, false)
		if controllerCrashes {
			c.activeAmong(controllers).crash(false)
		}
		for round := range 2 { // the second round needs a probe of the new registration
			brokers[0].crash(false)
			active, start := c.activeAmong(controllers), c.Kernel.Now()
			c.wait("the broker is fenced", func() bool { return active.broker.Image().Brokers.At(4).Fenced })
			if took := c.Kernel.Now().Sub(start); took > 2*time.Second {
				t.Errorf("controller crashes %t, round %d: fenced after %v", controllerCrashes, round, took)
			}
			brokers[0].start()
			c.wait("the broker is ready", func() bool { return brokers[0].ready })
			c.advance(10 * time.Second)
		}
	}
}

func (c *cluster) removeVoter(at *node, id int32, directory protocol.UUID) protocol.Error {
	m := protocol.NewRemoveRaftVoterRequest()
	m.VoterId, m.VoterDirectoryId = id, directory
	response, ok := c.request(at, m).(*protocol.RemoveRaftVoterResponse)
	if !ok {
		c.t.Fatalf("removing voter %d: %v", id, c.lastError)
	}
	return response.ErrorCode
}

func (n *node) directoryID() protocol.UUID { return n.broker.Directory().Identity.Directory }

func TestVoterRemovalNeedsLiveMajority(t *testing.T) {
	for name, fail := range map[string]func(*cluster, *node){
		"killed just now": func(c *cluster, n *node) { n.crash(false); c.advance(20 * time.Millisecond) },
		"partitioned":     func(c *cluster, n *node) { c.isolate(n); c.advance(1500 * time.Millisecond) },
	} {
		c := newCluster(t, 1, 3)
		c.awaitAllReady()
		active := c.controller()
		c.wait("kraft.version is 1", func() bool { return active.broker.Quorum().KRaftVersion() == 1 })
		c.advance(time.Second)
		live, down := c.nodes[active.id%3], c.nodes[(active.id+1)%3]
		directory := down.directoryID()
		fail(c, down)
		for _, n := range []*node{live, active} {
			if code := c.removeVoter(active, n.id, n.directoryID()); code != protocol.ErrInvalidRequest {
				t.Fatalf("%s: removing live voter %d: got %v, want INVALID_REQUEST", name, n.id, code)
			}
		}
		if code := c.removeVoter(active, down.id, directory); code != protocol.ErrNone {
			t.Errorf("%s: removing the failed voter: %v", name, code)
		}
		c.createReplicatedTopic("t", live, 2)
	}
}

func TestDefaultReplicationFactorFollowsBrokers(t *testing.T) {
	c := newNodes(t, 1, 3, config.Pair{Name: "controller.quorum.voters", Value: ""},
		config.Pair{Name: "controller.quorum.bootstrap.servers", Value: "n0:9093"})
	round := 0
	check := func(want int, via []*node) {
		t.Helper()
		c.advance(5 * time.Second)
		round++
		for _, n := range via {
			created, automatic := fmt.Sprint("created-", round, "-", n.id), fmt.Sprint("automatic-", round, "-", n.id)
			c.createReplicatedTopic(created, n, -1)
			c.request(n, protocoltest.Metadata(automatic))
			for _, topic := range []string{created, automatic} {
				if got := len(n.partition(topic).Replicas); got != want {
					t.Errorf("replicas of %s: got %d, want %d", topic, got, want)
				}
			}
		}
	}
	for i, n := range c.nodes {
		n.start()
		check(i+1, c.nodes[:i+1])
	}
	c.stop(c.nodes[2])
	check(3, c.nodes[:2])
	if got := len(c.nodes[0].partition("created-2-1").Replicas); got != 3 {
		t.Errorf("a topic that was created on two brokers has %d replicas, want 3", got)
	}
}

func TestUnregisterBroker(t *testing.T) {
	for _, isRunning := range []bool{false, true} {
		c := newNodes(t, 1, 3, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
		for _, n := range c.nodes {
			if n.id > 1 {
				n.setConfig("process.roles", "broker")
			}
			n.start()
		}
		c.awaitAllReady()
		via, removed := c.nodes[1], c.nodes[2]
		create := func(topic protocol.CreatableTopic) protocol.Error {
			return c.request(via, protocoltest.CreateTopics(0, topic)).(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
		}
		for name, replicas := range [][]int32{{3, 1, 2}, {3}} {
			create(protocoltest.AssignedTopic(fmt.Sprint(name), [][]int32{replicas}))
			if !c.produce(fmt.Sprint(name), "kept") {
				t.Fatal("produce failed")
			}
		}
		if !isRunning {
			c.stop(removed)
		}
		for _, want := range []protocol.Error{protocol.ErrNone, protocol.ErrBrokerIdNotRegistered} {
			response, ok := c.request(via, &protocol.UnregisterBrokerRequest{BrokerId: 3}).(*protocol.UnregisterBrokerResponse)
			if !ok || response.ErrorCode != want {
				t.Fatalf("running %t: got %+v, want %v", isRunning, response, want)
			}
		}
		if p := via.partition("0"); p.Leader == 3 || p.IsInISR(3) || via.partition("1").Leader != -1 {
			t.Errorf("running %t: broker 3 still leads or is in the ISR: %+v", isRunning, *p)
		}
		code := create(protocoltest.Topic("new", 1, 3))
		if code != protocol.ErrInvalidReplicationFactor {
			t.Errorf("running %t: three replicas on two brokers: %v", isRunning, code)
		}
		if isRunning {
			c.wait("the broker exits", func() bool { return len(removed.failures) > 0 })
			if !strings.Contains(removed.failures[0], "was unregistered") {
				t.Errorf("the broker exited with %q", removed.failures)
			}
			removed.crash(false)
		}
		removed.start()
		c.awaitAllReady()
		c.wait("the broker rejoins the ISR", func() bool { return via.partition("0").IsInISR(3) })
		for _, topic := range []string{"0", "1"} {
			if got := c.consume(topic); !slices.Equal(got, []string{"kept"}) {
				t.Errorf("running %t: topic %s has %q", isRunning, topic, got)
			}
		}
	}
}

// widePartitions is more partitions than two steps of leader changes cover.
var widePartitions = 2*simhook.KnobLeaderChanges.Default() + 1

// newClusterWithWideTopic starts a dedicated controller and two brokers, with a topic "t" of
// widePartitions partitions on both.
func newClusterWithWideTopic(t *testing.T, configs ...string) *cluster {
	c := newNodes(t, 1, 3, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"},
		config.Pair{Name: "journal.segment.bytes", Value: "1048576"})
	for _, n := range c.nodes {
		if n.id > 1 {
			n.setConfig("process.roles", "broker")
		}
		n.start()
	}
	c.awaitAllReady()
	replicas := slices.Repeat([][]int32{{2, 3}}, widePartitions)
	c.request(c.nodes[0], protocoltest.CreateTopics(0, protocoltest.AssignedTopic("t", replicas, configs...)))
	return c
}

// Unclean elections that exceed one step follow each other without waiting for the periodic check.
func TestManyUncleanElectionsFinishAtOnce(t *testing.T) {
	c := newClusterWithWideTopic(t)
	c.stop(c.nodes[2])
	c.stop(c.nodes[1])
	c.nodes[2].start()
	c.wait("broker 3 is ready", func() bool { return c.nodes[2].ready })
	leaderless := func() (count int) {
		for _, p := range c.nodes[0].broker.Image().Topics.At("t").Partitions.All {
			if p.Leader == metadata.NoLeader {
				count++
			}
		}
		return count
	}
	if got := leaderless(); got != widePartitions {
		t.Fatalf("leaderless partitions before: got %d, want %d", got, widePartitions)
	}
	c.request(c.nodes[0], protocoltest.AlterConfigs(metadata.ResourceTopic, "t", "unclean.leader.election.enable", "true"))
	if c.advance(time.Second); leaderless() != 0 {
		t.Errorf("leaderless partitions after a second: got %d, want 0", leaderless())
	}
}

// A log summary lists only the 16 newest leader epochs. Logs with more are still compared.
func TestLogComparisonOfManyLeaderEpochs(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	var want []string
	for i := range 16 + 4 {
		if want = append(want, fmt.Sprint(i)); !c.produce("t", want[i]) {
			t.Fatalf("produce %d failed", i)
		}
		leader := c.leader("t")
		c.stop(leader)
		leader.start()
		c.awaitAllReady()
		c.awaitVerifiedISR("t")
	}
	for _, n := range c.nodes {
		n.crash(true)
		n.logs = nil
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	c.awaitVerifiedISR("t")
	c.advance(time.Second) // the new leader's high watermark advances when the followers have fetched
	if got := c.consume("t"); !slices.Equal(got, want) || !c.logged("compared replica logs") {
		t.Errorf("records: got %q, want %q; logs were compared: %t", got, want, c.logged("compared replica logs"))
	}
}

// Brokers whose sessions expire together are fenced one after the other. If their chunks alternated,
// each would hand its leaderships to the other, which is not fenced until its last chunk.
func TestBrokersThatExpireTogetherAreFencedInTurn(t *testing.T) {
	c := newClusterWithWideTopic(t, "min.insync.replicas", "2")
	for _, n := range c.nodes {
		n.crash(true)
	}
	controller := c.nodes[0]
	controller.start() // both sessions start when it becomes active
	c.wait("both brokers are fenced", func() bool {
		if !controller.ready {
			return false
		}
		brokers := &controller.broker.Image().Brokers
		return brokers.At(2).Fenced && brokers.At(3).Fenced
	})
	for _, p := range controller.broker.Image().Topics.At("t").Partitions.All {
		if p.Leader != metadata.NoLeader || p.LeaderEpoch != 2 {
			t.Fatalf("partition %d: got leader %d in epoch %d, want none in epoch 2", p.ID, p.Leader, p.LeaderEpoch)
		}
	}
}
