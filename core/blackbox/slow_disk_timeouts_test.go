package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// newDeviceCluster returns three voters and the given number of other brokers, whose disks can be
// slowed down. Each voter leads its ledTopic.
func newDeviceCluster(t *testing.T, seed uint64, observers int, configs ...config.Pair) *cluster {
	c := newNodes(t, seed, 3+observers, append([]config.Pair{
		{Name: "replica.lag.time.max.ms", Value: "30000"},
		{Name: "min.insync.replicas", Value: "2"},
		{Name: "journal.segment.bytes", Value: "4194304"},
		{Name: "offsets.topic.num.partitions", Value: "3"},
		{Name: "transaction.state.log.num.partitions", Value: "3"},
	}, configs...)...)
	c.waitLimit = 5 * time.Minute
	host := func(i int) string { return c.Network.HostOf(c.nodes[i].machine.Node) }
	for i, n := range c.nodes {
		n.setConfig("controller.quorum.voters", fmt.Sprintf("1@%s:9093,2@%s:9093,3@%s:9093", host(0), host(1), host(2)))
		if i >= 3 {
			n.setConfig("process.roles", "broker")
			n.setConfig("listeners", "PLAINTEXT://"+host(i)+":9092")
		}
		n.device = &slowDevice{}
		n.start()
	}
	c.awaitAllReady()
	for _, n := range c.nodes[:3] {
		c.createAssigned(ledTopic(n), n.id, n.id%3+1, (n.id+1)%3+1)
	}
	c.advance(time.Second)
	return c
}

func (c *cluster) nodesExcept(n *node) []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(other *node) bool { return other == n })
}

// Rule T12. Both remaining voters are needed, and an observer must follow the new controller too.
func TestControllerIsReplacedOnSlowDisks(t *testing.T) {
	for seed := range uint64(6) {
		latency, isOneFast := []time.Duration{1, 3, 6}[seed%3]*time.Second, seed%2 == 1
		c := newDeviceCluster(t, seed, 1)
		victim := c.victim(true)
		rest := c.nodesExcept(victim)
		slowDown(latency, rest...)
		if isOneFast {
			slowDown(0, rest[0])
		}
		victim.crash(false)
		began := c.Kernel.Now()
		c.wait("all brokers know the new leaders", func() bool {
			return !slices.ContainsFunc(rest, func(n *node) bool { return n.partition(ledTopic(victim)).Leader == victim.id })
		})
		took := c.Kernel.Now().Sub(began)
		t.Logf("seed %d, latency %v, one fast disk %t: %v", seed, latency, isOneFast, took)
		if took > 30*latency {
			t.Errorf("seed %d: failover time: got %v, want at most %v", seed, took, 30*latency)
		}
	}
}

func TestBrokerRejoinsOnSlowDisks(t *testing.T) {
	c := newDeviceCluster(t, 1, 0)
	restarted := c.victim(false)
	slowDown(4*time.Second, c.nodesExcept(restarted)...)
	restarted.crash(false)
	c.advance(time.Minute)
	restarted.start()
	c.wait("the broker leads again", func() bool {
		return restarted.ready && restarted.partition(ledTopic(restarted)).Leader == restarted.id
	})
}

func TestFailoverIsFastAfterAPartitionOrSlowDisks(t *testing.T) {
	for seed := range uint64(4) {
		c := newDeviceCluster(t, seed, 0)
		if seed%2 == 0 {
			for _, n := range c.nodes {
				c.Network.Block(n.machine.Node, c.nodes[n.id%3].machine.Node)
			}
			c.advance(3 * time.Minute)
			for _, n := range c.nodes {
				c.Network.Unblock(n.machine.Node, c.nodes[n.id%3].machine.Node)
			}
		} else {
			slowDown(3*time.Second, c.nodes...)
			restarted := c.victim(true)
			restarted.crash(false)
			c.activeAmong(c.nodes)
			slowDown(0, c.nodes...)
			restarted.start()
			c.awaitAllReady()
		}
		began := c.Kernel.Now()
		c.activeAmong(c.nodes)
		if took := c.Kernel.Now().Sub(began); took > 4*time.Second {
			t.Errorf("seed %d: the election after the fault: got %v, want at most 4s", seed, took)
		}
		c.advance(10 * time.Second)
		c.victim(true).crash(false)
		began = c.Kernel.Now()
		c.activeAmong(c.nodes)
		if took := c.Kernel.Now().Sub(began); took > time.Second {
			t.Errorf("seed %d: the next election: got %v, want at most 1s", seed, took)
		}
	}
}

// retry repeats a request until it succeeds, as a client would.
func (k *loadClient) retry(attempt func() protocol.Error) {
	for attempt() != protocol.ErrNone {
		k.task.Sleep(k.env.Loop.Now().Add(100 * time.Millisecond))
	}
}

// Each commit takes longer than the base timeouts of verifications, markers and coordinators.
func TestTransactionsAndOffsetsCommitOnSlowDisks(t *testing.T) {
	c := newDeviceCluster(t, 1, 0)
	c.waitLimit = 10 * time.Minute
	for keyType := range int8(2) {
		c.request(c.nodes[0], &protocol.FindCoordinatorRequest{KeyType: keyType, CoordinatorKeys: []string{"key"}})
	}
	all, clients := c.createLoadTopics(1, 3), c.newLoadClients(3)
	producers := make([]*loadProducer, len(clients))
	c.runClients(clients, func(k *loadClient) {
		at := k.coordinatorOf(protocol.TransactionState, k.name)
		r := roundTrip[*protocol.InitProducerIdResponse](k, at, protocoltest.InitProducerID(k.name, c.waitLimit))
		producers[k.index] = &loadProducer{k, k.name, at, r.ProducerId, r.ProducerEpoch, 0}
	})
	slowDown(5500*time.Millisecond, c.nodes...)
	c.runClients(clients, func(k *loadClient) {
		p := producers[k.index]
		for range 3 {
			k.retry(func() protocol.Error { p.sequence = 0; return p.write(all) })
			end := &protocol.EndTxnRequest{TransactionalId: k.name, ProducerId: p.id, ProducerEpoch: p.epoch, Committed: true}
			k.retry(func() protocol.Error {
				r := roundTrip[*protocol.EndTxnResponse](k, p.coordinator, end)
				p.epoch = r.ProducerEpoch
				return r.ErrorCode
			})
			k.retry(func() protocol.Error { return k.commit(k.name, all) })
		}
	})
}
