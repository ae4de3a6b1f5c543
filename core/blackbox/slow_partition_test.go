package blackbox

import (
	"testing"
	"time"

	"barnabas/core/protocol"
)

// Rule T10. Half of the transactions have a partition that cannot commit their markers. They end at
// different times, and together with transactions that have another partition of the same leader.
func TestStalledPartitionDelaysNoOtherTransaction(t *testing.T) {
	c := newLoadCluster(t)
	c.createAssigned("stalled", 1, 3)
	c.createAssigned("healthy", 1, 2)
	c.advance(time.Second)
	stalled, healthy := c.partitionsOf("stalled"), c.partitionsOf("healthy")
	var clients []*loadClient
	for _, k := range c.newLoadClients(240) {
		if c.coordinatorOf(protocol.TransactionState, k.name) == 2 {
			k.index, clients = len(clients), append(clients, k)
		}
	}
	producers := make([]*loadProducer, len(clients))
	c.runClients(clients, func(k *loadClient) {
		producers[k.index] = k.newProducer(k.name)
		k.check(producers[k.index].write([]loadPartition{healthy[0], stalled[0]}[:1+k.index%2]))
	})
	c.Network.Block(c.nodes[2].machine.Node, c.nodes[0].machine.Node) // the ISR shrinks after five seconds
	var slowest time.Duration
	delayed := 0
	c.runClients(clients, func(k *loadClient) {
		begun := c.env.Loop.Now().Add(time.Duration(k.index/8) * 400 * time.Millisecond)
		k.task.Sleep(begun)
		producers[k.index].commitTransaction()
		if k.index%2 == 0 {
			k.check(producers[k.index].write(healthy)) // waits for the markers
			took := c.env.Loop.Now().Sub(begun)
			slowest = max(slowest, took)
			if took > 50*time.Millisecond {
				delayed++
			}
		}
	})
	if delayed == 0 {
		t.Error("no healthy transaction has shared a request with the stalled partition")
	}
	if slowest > 300*time.Millisecond || delayed > 4 {
		t.Errorf("%d healthy transactions were delayed, by up to %v; want at most the first four, by 300ms", delayed, slowest)
	}
}
