package blackbox

import (
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// A topic that is requested just after the controller crashed is created by the next controller.
func TestTopicIsCreatedByTheNextController(t *testing.T) {
	for seed := range uint64(5) {
		c := newCluster(t, seed, 3)
		c.awaitAllReady()
		dead := c.controller()
		dead.crash(seed%2 == 0)
		c.advance(10 * time.Millisecond)
		via := c.nodes[dead.id%3]
		m := protocoltest.CreateTopic("t", 1, 2)
		begun := c.Kernel.Now()
		response, _ := c.request(via, m).(*protocol.CreateTopicsResponse)
		if response == nil || response.Topics[0].ErrorCode != protocol.ErrNone {
			t.Errorf("seed %d: after %v: %+v, %v", seed, c.Kernel.Now().Sub(begun), response, c.lastError)
		}
	}
}

// A leader requests an ISR expansion while there is no controller, and the replica then crashes.
// Nothing is committed without that replica in the meantime, but once a controller is back, the
// replica must not block produce requests forever.
func TestReplicaFailsWithoutAController(t *testing.T) {
	c := newNodes(t, 4, 3, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
	voter, leader, replica := c.nodes[0], c.nodes[1], c.nodes[2]
	for _, n := range c.nodes[1:] {
		n.setConfig("process.roles", "broker")
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	c.createAssigned("t", leader.id, replica.id)
	replica.crash(false)
	c.wait("only the leader is in sync", func() bool { return len(leader.partition("t").ISR) == 1 })
	if !c.produce("t", "a") {
		t.Fatal("a")
	}
	c.Network.Block(replica.machine.Node, leader.machine.Node)
	replica.start()
	c.wait("the replica is ready", func() bool { return replica.ready })
	voter.crash(false)
	c.Network.Unblock(replica.machine.Node, leader.machine.Node)
	p := leader.broker.Replicas().Find(leader.partition("t").TopicID, 0)
	c.wait("the replica has caught up", func() bool {
		_, end := p.FollowerOffsets(replica.id)
		return end == p.Log.End()
	})
	c.advance(time.Second)
	replica.crash(true) // it never restarts
	c.advance(20 * time.Second)
	voter.start()
	c.wait("the voter is ready", func() bool { return voter.ready })
	begun := c.Kernel.Now()
	for !c.produce("t", "b") {
		if took := c.Kernel.Now().Sub(begun); took > time.Minute {
			t.Fatalf("ISR is %v, but produce has failed for %v", leader.partition("t").ISR, took)
		}
	}
}

// A broker forwards requests in the latest version. A version 0 client still gets its downgrade and
// a result for each feature.
func TestOldUpdateFeaturesAtAnotherBroker(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	m := protocol.NewUpdateFeaturesRequest()
	m.FeatureUpdates = []protocol.FeatureUpdateKey{{Feature: "share.version", AllowDowngrade: true, UpgradeType: 1}}
	response, _ := c.requestVersion(c.nodes[c.controller().id%3], 9092, m, 0).(*protocol.UpdateFeaturesResponse)
	if response == nil || response.ErrorCode != protocol.ErrNone || len(response.Results) != 1 || c.controller().broker.Image().HasShareGroups() {
		t.Errorf("%+v, %v", response, c.lastError)
	}
}

func TestAutoCreatedTopicDefaults(t *testing.T) {
	c := newNodes(t, 1, 3, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
	controller, unset, set := c.nodes[0], c.nodes[1], c.nodes[2]
	controller.setConfig("num.partitions", "5")
	controller.setConfig("default.replication.factor", "2")
	unset.setConfig("process.roles", "broker")
	set.setConfig("process.roles", "broker")
	set.setConfig("num.partitions", "1")
	set.setConfig("default.replication.factor", "1")
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	for _, want := range []struct {
		topic                string
		broker               *node
		partitions, replicas int
	}{{"unset", unset, 5, 2}, {"set", set, 1, 1}} {
		c.request(want.broker, protocoltest.Metadata(want.topic))
		got := controller.broker.Image().Topics.At(want.topic).Partitions
		if replicas := len(got.At(0).Replicas); got.Len() != want.partitions || replicas != want.replicas {
			t.Errorf("%s: got %d partitions and %d replicas, want %d and %d", want.topic, got.Len(), replicas, want.partitions, want.replicas)
		}
	}
}
