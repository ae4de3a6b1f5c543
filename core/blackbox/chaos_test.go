package blackbox

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/wire"
	"barnabas/fuzz/sample"
)

// tryProduce sends a record with acks=all to a broker, which need not be the leader, and appends
// the value to acked if it is acknowledged.
func (c *cluster) tryProduce(to *node, topic protocol.UUID, value string, acked *[]string) {
	b := record.NewBuilder(nil, 0, -1)
	b.Append(0, nil, []byte(value))
	c.send(to, protocoltest.Produce(topic, 0, b.Finish(0), 2*time.Second), func(response protocol.Message) {
		if response.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].ErrorCode == protocol.ErrNone {
			*acked = append(*acked, value)
		}
	})
}

// send sends a request to a broker without waiting. It calls responded if a response arrives.
func (c *cluster) send(to *node, m protocol.Message, responded func(protocol.Message)) {
	p := wire.NewPeer(c.env, c.Network.HostOf(to.machine.Node)+":9092", "client", 1<<20, nil)
	c.client.Do(func() {
		api, _ := protocol.APIByKey(m.APIKey())
		p.Send(m, api.Max, 3*time.Second).Then(func(reply *wire.Reply, err error) {
			if err == nil {
				responded(reply.Message)
			}
			p.Close()
		})
	})
}

// healAll ends all faults and waits until all brokers are ready.
func (c *cluster) healAll(partitioned map[[2]int]bool) {
	c.t.Helper()
	for link := range partitioned {
		if partitioned[link] {
			c.Network.Unblock(c.nodes[link[0]-1].machine.Node, c.nodes[link[1]-1].machine.Node)
		}
	}
	c.advance(20 * time.Second) // lets all pauses end
	for _, n := range c.nodes {
		if !n.machine.Node.Alive() {
			n.start()
		}
	}
	c.awaitAllReady()
}

// injectRandomFault starts or ends one random fault.
func (c *cluster) injectRandomFault(rng *rand.Rand, partitioned map[[2]int]bool) {
	at := rng.IntN(len(c.nodes))
	n, other := c.nodes[at], c.nodes[(at+1+rng.IntN(len(c.nodes)-1))%len(c.nodes)]
	link := [2]int{int(n.id), int(other.id)}
	switch rng.IntN(8) {
	case 0, 1:
		if n.machine.Node.Alive() {
			n.crash(rng.IntN(2) == 0)
		}
	case 2, 3, 4:
		if !n.machine.Node.Alive() {
			n.start()
		}
	case 5:
		if partitioned[link] = !partitioned[link]; partitioned[link] {
			c.Network.Block(n.machine.Node, other.machine.Node)
		} else {
			c.Network.Unblock(n.machine.Node, other.machine.Node)
		}
	case 6:
		if n.machine.Node.Alive() {
			n.machine.Node.Pause()
			c.Kernel.At(c.Kernel.Now().Add(time.Duration(rng.IntN(15))*time.Second), n.machine.Node.Resume)
		}
	}
}

// Brokers crash, pause and are partitioned in any combination. Afterward, every record acknowledged
// with acks=all is present exactly once.
func TestAClusterUnderFaults(t *testing.T) {
	seeds := sample.Size(t, 5, uint64(25))
	if testing.Short() {
		seeds = 5
	}
	total := 0
	for seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 9))
		c := newCluster(t, seed, 3)
		c.awaitAllReady()
		c.createTopic("t", c.nodes[0])
		topic := c.leader("t").partition("t").TopicID
		var acked []string
		next := 0
		partitioned := make(map[[2]int]bool)
		for range 40 {
			c.injectRandomFault(rng, partitioned)
			for range rng.IntN(20) {
				for _, n := range c.nodes {
					if p := n.partition("t"); p != nil && p.Leader == n.id {
						c.tryProduce(n, topic, fmt.Sprint(next), &acked)
						next++
					}
				}
				c.advance(time.Duration(rng.IntN(300)) * time.Millisecond)
			}
		}
		c.healAll(partitioned)
		c.wait("all replicas are in sync again", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
		c.advance(time.Second)
		got := c.consume("t")
		for _, value := range acked {
			if i := slices.Index(got, value); i < 0 || slices.Contains(got[i+1:], value) {
				t.Errorf("seed %d: acknowledged record %s is not present exactly once among %d records", seed, value, len(got))
			}
		}
		for _, n := range c.nodes {
			if len(n.failures) > 0 {
				t.Errorf("seed %d: broker %d failed: %q", seed, n.id, n.failures)
			}
		}
		total += len(acked)
		if t.Failed() {
			return
		}
	}
	if total < 20*int(seeds) {
		t.Errorf("only %d records were acknowledged", total)
	}
}

// The controller adds a replica to the ISR, but the leader does not learn of it. Because the leader
// requested the change, it must not acknowledge records that the replica lacks: the controller may
// elect that replica (rule S3).
func TestALeaderCountsReplicasItAskedFor(t *testing.T) {
	c := newCluster(t, 2, 3)
	c.awaitAllReady()
	controller := c.controller()
	leader, replica := c.nodes[controller.id%3], c.nodes[(controller.id+1)%3]
	m := protocoltest.CreateAssignedTopic("t", [][]int32{{leader.id, replica.id}})
	if created := c.request(leader, m).(*protocol.CreateTopicsResponse); created.Topics[0].ErrorCode != protocol.ErrNone {
		t.Fatalf("%+v", created)
	}
	replica.crash(false)
	c.wait("the replica is out of sync", func() bool { return len(leader.partition("t").ISR) == 1 })
	if !c.produce("t", "before") {
		t.Fatal("produce failed with only the leader in sync")
	}
	replica.start()
	for limit := c.Kernel.Now().Add(time.Minute); len(controller.partition("t").ISR) == 1; c.advance(5 * time.Microsecond) {
		if c.Kernel.Now() > limit {
			t.Fatal("the replica did not rejoin the ISR")
		}
	}
	if len(leader.partition("t").ISR) != 1 {
		t.Fatal("the leader already knows the new ISR: the test missed its window")
	}
	c.Network.Block(controller.machine.Node, leader.machine.Node)
	c.Network.Block(replica.machine.Node, leader.machine.Node)
	c.Network.Block(leader.machine.Node, replica.machine.Node)
	acked := []string{"before"}
	c.tryProduce(leader, leader.partition("t").TopicID, "cut off", &acked)
	c.advance(4 * time.Second)
	leader.crash(false)
	c.wait("the replica leads", func() bool { return controller.partition("t").Leader == replica.id })
	if got := c.consume("t"); !slices.Equal(got, acked) {
		t.Errorf("records: got %q, want %q", got, acked)
	}
}

// A running broker detects corruption at rest and repairs the partition without stalling
// producers.
func TestCorruptionIsRepairedWhileABrokerRuns(t *testing.T) {
	c := newCluster(t, 4, 3, config.Pair{Name: "min.insync.replicas", Value: "2"})
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	leader := c.leader("t")
	replica := c.nodes[leader.id%3]
	var acked []string
	produce := func(count int) {
		t.Helper()
		for range count {
			value, begun := fmt.Sprintf("value %d of the topic", len(acked)), c.Kernel.Now()
			if !c.produce("t", value) || c.Kernel.Now().Sub(begun) > 2*time.Second {
				t.Fatalf("%s took %v", value, c.Kernel.Now().Sub(begun))
			}
			acked = append(acked, value)
		}
	}
	produce(50)
	c.stop(replica) // a clean stop writes the records to the segment file
	corrupted := 0
	for _, path := range replica.machine.Disk.Files() {
		if strings.HasSuffix(path, ".log") {
			replica.machine.Disk.Rewrite(path, func(p []byte) []byte {
				if at := bytes.Index(p, []byte(acked[7])); at >= 0 {
					p[at] ^= 1
					corrupted++
				}
				return p
			})
		}
	}
	replica.start() // startup does not read the corrupt batch
	c.awaitAllReady()
	c.wait("all replicas are in sync again", func() bool { return len(leader.partition("t").ISR) == 3 })
	log := func() *storage.Log { return replica.broker.Replicas().Find(replica.partition("t").TopicID, 0).Log }
	if corrupted != 1 || len(log().CorruptRanges()) > 0 {
		t.Fatalf("corrupted %d files; corrupt ranges: %v", corrupted, log().CorruptRanges())
	}
	for limit := c.Kernel.Now().Add(5 * time.Minute); !c.logged("DAMAGED"); c.advance(10 * time.Millisecond) {
		if c.Kernel.Now() > limit {
			t.Fatal("the corruption was not detected")
		}
	}
	produce(20)
	c.wait("the replica is repaired", func() bool { return len(log().CorruptRanges()) == 0 && len(leader.partition("t").ISR) == 3 })
	produce(1)
	leader.crash(false)
	c.wait("the replica leads", func() bool { return c.leader("t") != leader })
	if got := c.consume("t"); !slices.Equal(got, acked) {
		t.Errorf("records: got %q, want %q", got, acked)
	}
}

// A replica with a corrupt journal commit repairs its log and can lead afterward.
func TestCorruptJournalCommitIsRepaired(t *testing.T) {
	c := newCluster(t, 3, 3)
	c.awaitAllReady()
	leader, replica := c.nodes[0], c.nodes[1]
	c.request(leader, protocoltest.CreateAssignedTopic("t", [][]int32{{leader.id, replica.id}}))
	var acked []string
	for i := range 20 {
		value := fmt.Sprintf("value %d of the topic", i)
		if !c.produce("t", value) {
			t.Fatalf("produce of %s failed", value)
		}
		acked = append(acked, value)
	}
	c.advance(time.Second)
	replica.crash(false)
	corrupted := 0
	for _, path := range replica.machine.Disk.Files() {
		replica.machine.Disk.Rewrite(path, func(p []byte) []byte {
			if at := bytes.Index(p, []byte(acked[7])); at >= 0 {
				p[at] ^= 1
				corrupted++
			}
			return p
		})
	}
	replica.start()
	c.awaitAllReady()
	c.advance(time.Second)
	p := replica.broker.Replicas().Find(replica.partition("t").TopicID, 0)
	if !c.logged("REPAIRED: t-0") || len(p.Log.CorruptRanges()) > 0 {
		t.Errorf("corrupted %d places; corrupt ranges: %v; log: %q", corrupted, p.Log.CorruptRanges(), replica.logs)
	}
	leader.crash(false)
	if got := c.consume("t"); !slices.Equal(got, acked) {
		t.Errorf("records: got %q, want %q", got, acked)
	}
}
