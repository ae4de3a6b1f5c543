package blackbox

import (
	"testing"
	"time"

	"barnabas/core/protocol/protocoltest"
)

func TestFollowerDoesNotWaitForHangingDial(t *testing.T) {
	c := newClusterOfOneVoter(t, 3)
	c.Network.DialTimeout = time.Hour
	controller, leader, follower := c.nodes[0], c.nodes[1], c.nodes[2]
	c.Network.Block(follower.machine.Node, leader.machine.Node)
	c.request(controller, protocoltest.CreateAssignedTopic("t", [][]int32{{leader.id, follower.id}}))
	c.advance(10 * time.Second) // until the dial has sent its last SYN
	c.wait("the follower has left the ISR", func() bool { return len(controller.partition("t").ISR) == 1 })
	c.Network.Unblock(follower.machine.Node, leader.machine.Node)
	c.wait("the follower is in the ISR", func() bool { return len(controller.partition("t").ISR) == 2 })
}
