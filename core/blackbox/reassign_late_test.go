package blackbox

import (
	"testing"
	"time"

	"barnabas/core/storage"
)

// The reassignment precedes the broker's fencing in the metadata log.
func TestPausedBrokerKeepsTheLastCopyOfAnEarlyReassignment(t *testing.T) {
	c := newLateReassignment(t, func(n *node) {
		c := n.cluster
		c.moveTo(2, 3, 4)
		c.advance(time.Second)
		n.machine.Node.Pause()
		c.moveTo(3, 4)
		if c.nodes[0].broker.Image().Brokers.At(2).Fenced {
			t.Fatal("broker 2 was fenced before the reassignment completed")
		}
	})
	c.restartReplicas(flipPrecious, 3, 4)
	c.former.machine.Node.Resume()
	c.expectSetAside(storage.QuarantineStray)
}

func TestReassignmentDuringAConfirmationRaisesNoAlarm(t *testing.T) {
	c := newLateReassignment(t, killNode)
	for _, n := range c.nodes[2:] {
		c.Network.Block(c.former.machine.Node, n.machine.Node)
	}
	c.former.start()
	c.wait("the start", func() bool { return c.former.ready })
	c.moveTo(1)
	c.wait("the old replicas are deleted", func() bool { return !c.nodes[2].hasReplica("t") && !c.nodes[3].hasReplica("t") })
	for _, n := range c.nodes[2:] {
		c.Network.Unblock(c.former.machine.Node, n.machine.Node)
	}
	c.expectSetAside()
}
