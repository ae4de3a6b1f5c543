package blackbox

import (
	"testing"
	"time"

	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

func TestBrokerOutlivesAnotherClustersController(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	controller, broker := c.nodes[0], c.nodes[1]
	c.stop(broker) // gives it another broker epoch than it has in the second cluster
	broker.start()
	c.awaitAllReady()
	c.stop(c.nodes...)
	other := controller.machine.Disk.Snapshot()
	for _, n := range c.nodes {
		n.machine.ReplaceDisk(disk)
		n.start()
	}
	c.awaitAllReady()

	broker.machine.Node.Pause()
	controller.crash(true)
	own := controller.machine.Disk.Snapshot()
	controller.machine.Disk.Restore(other)
	controller.start()
	c.awaitAllReady()
	broker.machine.Node.Resume()
	c.advance(5 * time.Second)
	if len(broker.failures) > 0 || !c.logged("but this node to cluster") {
		t.Fatalf("got the failures %q, want none and a rejected connection", broker.failures)
	}
	controller.crash(true)
	controller.machine.Disk.Restore(own)
	controller.start()
	c.awaitAllReady()
	c.createAssigned("t", 2, 1)
	c.produceAll("t", 0, 1)
}

func TestBrokerListenerRejectsAnotherCluster(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	for _, id := range []string{"", c.nodes[0].broker.Directory().Identity.ClusterID, "other"} {
		isServed := false
		p := wire.NewPeer(wire.WithClusterID(c.env, func() string { return id }), "n0:9092", "node", 1<<20, nil)
		c.client.Do(func() {
			p.Send(protocoltest.Metadata(), 12, time.Second).Then(func(_ *wire.Reply, err error) { isServed = err == nil })
		})
		c.advance(time.Second)
		if want := id != "other"; isServed != want {
			t.Errorf("cluster %q: served: got %t, want %t", id, isServed, want)
		}
	}
}
