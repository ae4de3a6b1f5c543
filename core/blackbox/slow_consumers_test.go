package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

// Frozen consumers ask for several times queued.max.response.bytes, in batches that are too large to
// shrink (rule T9).
func TestFrozenConsumersDelayNoOtherClient(t *testing.T) {
	const limit = 4 << 20
	c := newCluster(t, 1, 1, config.Pair{Name: "queued.max.response.bytes", Value: fmt.Sprint(limit)},
		config.Pair{Name: "journal.segment.bytes", Value: "4194304"}, config.Pair{Name: "message.max.bytes", Value: "500000"})
	c.awaitAllReady()
	n := c.nodes[0]
	c.createAssigned("history", 1)
	c.createAssigned("live", 1)
	c.produceAll("live", 0, 3)
	c.produce("history", strings.Repeat("x", 400_000))

	frozen, served := c.Add(disk), 0
	e := frozen.Start()
	var peers []*wire.Peer
	frozen.Do(func() {
		for range 40 {
			p := wire.NewPeer(e, "n0:9092", "frozen", 1<<20, nil)
			p.LearnAPIs(time.Minute, func(error) {})
			peers = append(peers, p)
		}
	})
	c.advance(time.Second)
	c.Network.Block(n.machine.Node, frozen.Node)
	frozen.Do(func() {
		for _, p := range peers {
			p.Send(protocoltest.Fetch("history", 0, 0), 12, time.Minute).Then(func(_ *wire.Reply, err error) {
				if err == nil {
					served++
				}
			})
		}
	})
	c.advance(2 * time.Second)

	began := c.Kernel.Now()
	if got, took := c.consume("live"), c.Kernel.Now().Sub(began); len(got) != 3 || took > 100*time.Millisecond {
		t.Errorf("another consumer got %d of 3 records in %v of simulated time", len(got), took)
	}
	if got := n.broker.UnsentBytes(); got < limit || got > limit+limit/4 {
		t.Errorf("unsent bytes: got %d, want the limit of %d plus at most a quarter", got, limit)
	}
	if !c.logged("limiting fetches") {
		t.Error("the broker did not log the slow connections")
	}
	c.Network.Unblock(n.machine.Node, frozen.Node)
	c.wait("all consumers have their responses", func() bool { return served == len(peers) })
}
