package blackbox

import (
	"fmt"
	"testing"
	"time"
)

// A new machine takes over the ID of a fenced broker. When the old process resumes, its fetches
// must not count for the new one: a record acknowledged with acks=all must be on the in-sync
// replica that could become the leader.
func TestAFormerProcessDoesNotCount(t *testing.T) {
	c := newNodes(t, 2, 4)
	for _, n := range c.nodes[:3] {
		n.setConfig("controller.quorum.voters", "1@n0:9093,2@n1:9093,3@n2:9093")
		n.start()
	}
	c.wait("three nodes are ready", func() bool { return c.nodes[0].ready && c.nodes[1].ready && c.nodes[2].ready })
	controller := c.controller()
	leader, former, fresh := c.nodes[controller.id%3], c.nodes[(controller.id+1)%3], c.nodes[3]
	c.createAssigned("t", leader.id, former.id)
	var acked []string
	c.tryProduce(leader, leader.partition("t").TopicID, "a", &acked)
	c.advance(time.Second)
	former.machine.Node.Pause()
	c.wait("the old process is fenced", func() bool { b, _ := leader.broker.Image().Brokers.Get(former.id); return b.Fenced })
	fresh.id = former.id
	fresh.setConfig("process.roles", "broker")
	fresh.setConfig("controller.quorum.voters", "")
	fresh.setConfig("controller.quorum.bootstrap.servers", fmt.Sprintf("n%d:9093", controller.id-1))
	fresh.start()
	c.wait("the new process is in sync", func() bool { return fresh.ready && len(leader.partition("t").ISR) == 2 })
	// The old process resumes and can reach only the leader. The new one cannot reach the leader.
	c.Network.Block(former.machine.Node, controller.machine.Node)
	c.Network.Block(fresh.machine.Node, leader.machine.Node)
	c.Network.Block(leader.machine.Node, fresh.machine.Node)
	c.Network.Reset(leader.machine.Node, fresh.machine.Node)
	former.machine.Node.Resume()
	c.advance(500 * time.Millisecond)
	c.tryProduce(leader, leader.partition("t").TopicID, "b", &acked)
	c.advance(1500 * time.Millisecond)
	end := fresh.broker.Replicas().Find(leader.partition("t").TopicID, 0).Log.End()
	if len(acked) == 0 || int(end) < len(acked) {
		t.Errorf("%q were acknowledged, but the registered replica has %d records", acked, end)
	}
}

// When the old process resumes, the metadata lists partitions that its successor leads. The old
// process must not lead them.
func TestAFormerProcessLeadsNothing(t *testing.T) {
	c := newNodes(t, 3, 4)
	former, fresh := c.nodes[2], c.nodes[3]
	for _, n := range c.nodes[:3] {
		n.setConfig("controller.quorum.voters", "1@n0:9093,2@n1:9093")
	}
	former.setConfig("process.roles", "broker")
	former.setConfig("broker.heartbeat.interval.ms", "60000") // so that it sees the metadata before a heartbeat fails
	for _, n := range c.nodes[:3] {
		n.start()
	}
	c.wait("three nodes are ready", func() bool { return c.nodes[0].ready && c.nodes[1].ready && former.ready })
	former.machine.Node.Pause()
	c.wait("the old process is fenced", func() bool { b, _ := c.nodes[0].broker.Image().Brokers.Get(former.id); return b.Fenced })
	fresh.id = former.id
	fresh.setConfig("process.roles", "broker")
	fresh.setConfig("controller.quorum.voters", "1@n0:9093,2@n1:9093")
	fresh.start()
	c.wait("the new process is ready", func() bool { return fresh.ready })
	c.createAssigned("t", fresh.id)
	former.machine.Node.Resume()
	c.advance(5 * time.Second)
	if p := former.broker.Replicas().Find(c.nodes[0].partition("t").TopicID, 0); p != nil && p.IsLeader() {
		t.Error("both processes lead the partition in one epoch")
	}
	if len(former.failures) == 0 {
		t.Error("the old process keeps running")
	}
}
