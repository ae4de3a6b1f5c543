package blackbox

import (
	"flag"
	"fmt"
	"runtime"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/fuzz/sample"
)

var sweepMax = flag.Int("sweep.max", 10, "the largest size of TestSweep's loads, a power of ten")

// TestSweep varies one size of a load at a time. It measures simulated time and counts, which the
// machine's load does not distort. A throughput that stays flat shows work that waits for other work.
func TestSweep(t *testing.T) {
	for _, l := range sample.Every(t, 4, sweepLoads) {
		t.Run(l.name, func(t *testing.T) {
			var first sweepResult
			for n := 1; n <= *sweepMax; n *= 10 {
				got := l.measure(t, n)
				t.Logf("%4d: %8.0f ops/s; per op: %5.2f requests, %5.2f syncs, %6.0f journal bytes, %4.0f allocations, %5.1f KiB",
					n, got.rate, got.requests, got.syncs, got.journalBytes, got.allocations, got.allocatedBytes/1024)
				if n == 1 {
					first = got
				}
				if want := float64(min(n, 50)) / 4; got.rate < want*first.rate {
					t.Errorf("size %d: throughput relative to size 1: got %.1f, want at least %.1f", n, got.rate/first.rate, want)
				}
				if got.allocations > 2*first.allocations || got.allocatedBytes > 4*first.allocatedBytes {
					t.Errorf("size %d: an operation allocates much more than at size 1", n)
				}
			}
		})
	}
}

// The load has more clients than a broker has connections to the controller.
func TestForwardedRequestsShareCommits(t *testing.T) {
	if got := (sweepLoad{prepare: clientsOn(1, forwardedRound)}).measure(t, 50); got.syncs > 0.5 {
		t.Errorf("syncs per request: got %.2f, want at most 0.5", got.syncs)
	}
}

// sweepLoad is a load of size n, in which a round of all clients counts as n operations.
type sweepLoad struct {
	name string
	// prepare returns the number of clients, and a function that sets one up and returns its round.
	prepare func(c *cluster, n int) (clients int, start func(*loadClient) (round func()))
}

// sweepResult has the operations per simulated second, and the cost of one on all machines.
type sweepResult struct{ rate, requests, syncs, journalBytes, allocations, allocatedBytes float64 }

func (l sweepLoad) measure(t *testing.T, n int) sweepResult {
	c := newLoadCluster(t)
	count, start := l.prepare(c, n)
	clients, rounds, repeats := c.newLoadClients(count), make([]func(), count), max(40/n, 4)
	c.runClients(clients, func(k *loadClient) { rounds[k.index] = start(k) })
	c.runClients(clients, func(k *loadClient) { rounds[k.index]() }) // opens the connections
	before := c.totalCost()
	took := c.runClients(clients, func(k *loadClient) {
		for range repeats {
			rounds[k.index]()
		}
	})
	after, ops := c.totalCost(), float64(n*repeats)
	for _, n := range c.nodes {
		n.crash(false) // frees its memory
	}
	return sweepResult{
		ops / took.Seconds(), (after.requests - before.requests) / ops, (after.syncs - before.syncs) / ops,
		(after.journalBytes - before.journalBytes) / ops, (after.allocations - before.allocations) / ops,
		(after.allocatedBytes - before.allocatedBytes) / ops,
	}
}

func (c *cluster) totalCost() (sum sweepResult) {
	for _, n := range c.nodes {
		m := n.metrics()
		for key := range m.Traffic.Requests {
			sum.requests += float64(m.Traffic.Requests[key].Count())
		}
		sum.syncs += float64(m.Journal.Took.Count())
		sum.journalBytes += float64(m.Journal.Bytes)
	}
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	sum.allocations, sum.allocatedBytes = float64(stats.Mallocs), float64(stats.TotalAlloc)
	return sum
}

func (n *node) metrics() (m core.Metrics) {
	done := false
	n.machine.Do(func() {
		n.machine.Node.Loop().Go("metrics", func(t *task.Task) { m, done = n.broker.Metrics(t), true })
	})
	n.cluster.wait("the metrics", func() bool { return done })
	return m
}

// newLoadCluster returns three brokers whose coordinators are loaded.
func newLoadCluster(t *testing.T, configs ...config.Pair) *cluster {
	for _, pair := range [][2]string{
		{"journal.segment.bytes", "4194304"},
		{"journal.commit.max.bytes", "1048576"},
		{"offsets.topic.num.partitions", "6"},
		{"transaction.state.log.num.partitions", "6"},
		{"share.coordinator.state.topic.num.partitions", "6"},
		{"group.share.max.size", "1000"},
		{"group.initial.rebalance.delay.ms", "100"},
	} {
		configs = append(configs, config.Pair{Name: pair[0], Value: pair[1]})
	}
	c := newCluster(t, 1, 3, configs...)
	c.awaitAllReady()
	for keyType, key := range []string{"group", "transaction", "share:AQAAAAAAAAAAAAAAAAAAAA:0"} {
		c.request(c.nodes[0], &protocol.FindCoordinatorRequest{KeyType: int8(keyType), CoordinatorKeys: []string{key}})
	}
	c.advance(time.Second)
	return c
}

// loadPartition is a partition with its leader.
type loadPartition struct {
	topic         string
	id            protocol.UUID
	index, leader int32
}

// createLoadTopics returns the partitions of new topics with three replicas.
func (c *cluster) createLoadTopics(topics, partitions int) (all []loadPartition) {
	m := protocoltest.CreateTopics(time.Minute)
	for i := range topics {
		m.Topics = append(m.Topics, protocoltest.Topic(fmt.Sprint("t", i), int32(partitions), 3))
	}
	c.request(c.nodes[0], m)
	c.advance(2 * time.Second)
	for _, topic := range m.Topics {
		all = append(all, c.partitionsOf(topic.Name)...)
	}
	return all
}

func (c *cluster) partitionsOf(topic string) (all []loadPartition) {
	for index, p := range c.nodes[0].broker.Image().Topics.At(topic).Partitions.All {
		all = append(all, loadPartition{topic, p.TopicID, index, p.Leader})
	}
	return all
}

func (c *cluster) coordinatorOf(topic fmt.Stringer, key string) int32 {
	partitions := &c.nodes[0].broker.Image().Topics.At(topic.String()).Partitions
	return partitions.At(api.PartitionOf(key, partitions.Len())).Leader
}

// loadClient is a client with a connection to each broker. It runs in a task.
type loadClient struct {
	*cluster
	index int
	name  string
	task  *task.Task
	peers []*wire.Peer
}

func (c *cluster) newLoadClients(count int) (all []*loadClient) {
	for i := range count {
		k := &loadClient{cluster: c, index: i, name: fmt.Sprint("c", i)}
		for _, n := range c.nodes {
			k.peers = append(k.peers, wire.NewPeer(c.env, c.Network.HostOf(n.machine.Node)+":9092", "client", 1<<24, nil))
		}
		all = append(all, k)
	}
	return all
}

// runClients runs f for all clients concurrently, and returns the simulated time that it took.
func (c *cluster) runClients(clients []*loadClient, f func(*loadClient)) (took time.Duration) {
	c.t.Helper()
	begun, left := c.Kernel.Now(), len(clients)
	c.client.Do(func() {
		for _, k := range clients {
			c.env.Loop.Go(k.name, func(t *task.Task) {
				k.task = t
				f(k)
				left, took = left-1, c.env.Loop.Now().Sub(begun)
			})
		}
	})
	c.wait("the clients finish", func() bool { return left == 0 })
	return took
}

func (k *loadClient) begin(broker int32, m protocol.Message) *task.Pending[*wire.Reply] {
	described, _ := protocol.APIByKey(m.APIKey())
	return k.peers[broker-1].Send(m, described.Max, 30*time.Second)
}

func await[R protocol.Message](k *loadClient, pending *task.Pending[*wire.Reply]) R {
	reply, err := pending.Wait(k.task)
	if err != nil {
		panic(err)
	}
	reply.Release()
	return reply.Message.(R)
}

// roundTrip returns a broker's response, whose byte slices must not be used.
func roundTrip[R protocol.Message](k *loadClient, broker int32, m protocol.Message) R {
	return await[R](k, k.begin(broker, m))
}

func (k *loadClient) check(code protocol.Error) {
	if code != protocol.ErrNone && !k.t.Failed() {
		k.t.Helper()
		k.t.Errorf("client %s: %v", k.name, code)
	}
}
