package blackbox

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
)

// Rule T13. The link between a coordinator and a leader fails in an open transaction, and stays down.
func TestTransactionsContinueBehindAFailedLink(t *testing.T) {
	c := newLoadCluster(t)
	relay := c.controller()
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return n == relay })
	leader, coordinator := others[0], others[1]
	c.createAssigned("t", leader.id, relay.id)
	c.advance(time.Second)
	partitions := c.partitionsOf("t")
	clients := slices.DeleteFunc(c.newLoadClients(30), func(k *loadClient) bool {
		return c.coordinatorOf(protocol.TransactionState, k.name) != coordinator.id
	})[:1]
	var producer *loadProducer
	c.runClients(clients, func(k *loadClient) {
		producer = k.newProducer(k.name)
		k.check(producer.write(partitions))
	})
	commit := func() {
		t.Helper()
		c.runClients(clients, func(*loadClient) { producer.commitTransaction() })
		c.advance(12 * time.Second)
		if p := leader.broker.Replicas().Find(partitions[0].id, 0); p.LastStableOffset() != p.Log.End() {
			t.Fatalf("last stable offset: got %d, want %d", p.LastStableOffset(), p.Log.End())
		}
	}
	c.Network.Block(leader.machine.Node, coordinator.machine.Node)
	c.Network.Block(coordinator.machine.Node, leader.machine.Node)
	c.advance(45 * time.Second) // the ISRs shrink
	commit()

	// The next transaction's verification goes the other way.
	c.runClients(clients, func(k *loadClient) {
		for attempt := 1; producer.write(partitions) != protocol.ErrNone; attempt++ {
			producer.sequence--
			if attempt == 3 {
				t.Error("the leader cannot verify the transaction")
				return
			}
		}
	})
	commit()
	if !c.logged("requests through broker") {
		t.Error("no broker has logged the relay")
	}
}
