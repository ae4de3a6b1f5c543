package blackbox

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
	"barnabas/fuzz/sample"
)

// createAssigned creates a topic with one partition on the given brokers.
func (c *cluster) createAssigned(topic string, replicas ...int32) {
	c.t.Helper()
	m := protocoltest.CreateAssignedTopic(topic, [][]int32{replicas})
	if response, ok := c.request(c.nodes[0], m).(*protocol.CreateTopicsResponse); !ok || response.Topics[0].ErrorCode != protocol.ErrNone {
		c.t.Fatalf("%s on %v: %+v", topic, replicas, response)
	}
}

// reassign asks a broker to reassign the partition, or to cancel its reassignment if replicas is
// empty, and returns the error code.
func (c *cluster) reassign(at *node, topic string, replicas ...int32) protocol.Error {
	c.t.Helper()
	m := protocoltest.Reassign(topic, 0, replicas, time.Minute)
	response, ok := c.request(at, m).(*protocol.AlterPartitionReassignmentsResponse)
	if !ok {
		return protocol.ErrNetworkException
	}
	return response.Responses[0].Partitions[0].ErrorCode
}

// listReassignments describes the ongoing reassignments that a broker reports.
func (c *cluster) listReassignments(at *node) string {
	c.t.Helper()
	response, ok := c.request(at, protocol.NewListPartitionReassignmentsRequest()).(*protocol.ListPartitionReassignmentsResponse)
	if !ok {
		c.t.Fatal("no response")
	}
	var all []string
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			all = append(all, fmt.Sprintf("%s-%d %v adding %v removing %v", topic.Name, p.PartitionIndex, p.Replicas, p.AddingReplicas, p.RemovingReplicas))
		}
	}
	return strings.Join(all, ", ")
}

// hasReplica reports whether the broker has a log for the partition.
func (n *node) hasReplica(topic string) bool {
	return n.broker.Directory().Find(n.partition(topic).TopicID, 0) != nil
}

// A partition is reassigned from one broker to two others with all of its records, while producers
// keep writing.
func TestAPartitionMoves(t *testing.T) {
	c := newCluster(t, 1, 4)
	c.awaitAllReady()
	c.createAssigned("t", 1)
	var acked []string
	produce := func(value string) {
		t.Helper()
		if !c.produce("t", value) {
			t.Fatalf("produce of %s failed", value)
		}
		acked = append(acked, value)
	}
	for i := range 50 {
		produce(fmt.Sprint("before ", i))
	}
	c.Network.Block(c.nodes[2].machine.Node, c.nodes[0].machine.Node)
	if code := c.reassign(c.nodes[3], "t", 2, 3); code != protocol.ErrNone {
		t.Fatal(code)
	}
	if got, want := c.listReassignments(c.nodes[3]), "t-0 [2 3 1] adding [2 3] removing [1]"; got != want {
		t.Errorf("reassignments: got %s, want %s", got, want)
	}
	produce("on the way")
	c.advance(2 * time.Second)
	if p := c.nodes[0].partition("t"); !p.IsMoving() || p.Leader != 1 {
		t.Fatalf("with one replica unable to reach the leader, the partition is %+v", *p)
	}
	c.Network.Unblock(c.nodes[2].machine.Node, c.nodes[0].machine.Node)
	c.wait("the reassignment completes", func() bool { return !c.nodes[0].partition("t").IsMoving() })
	produce("after")
	if p := c.nodes[0].partition("t"); !slices.Equal(p.Replicas, []int32{2, 3}) || len(p.ISR) != 2 || p.Leader != 2 {
		t.Errorf("%+v", *p)
	}
	c.advance(6 * time.Second)
	if c.nodes[0].hasReplica("t") || !slices.ContainsFunc(c.nodes[0].logs, func(line string) bool { return strings.Contains(line, "reassigned and deleted") }) {
		t.Errorf("the old broker still has the log or did not log its removal: %q", c.nodes[0].logs)
	}
	if got := c.consume("t"); !slices.Equal(got, acked) {
		t.Errorf("records: got %q, want %q", got, acked)
	}
	if got := c.listReassignments(c.nodes[0]); got != "" {
		t.Errorf("reassignments still in progress: %s", got)
	}
}

// A broker that was down when a partition was reassigned away from it deletes its log at the next
// start. No other broker deletes its log.
func TestReassignedLogIsRemovedAtTheNextStart(t *testing.T) {
	c := newCluster(t, 2, 3)
	c.awaitAllReady()
	c.createAssigned("t", 1, 2)
	if !c.produce("t", "value") {
		t.Fatal("produce failed")
	}
	c.nodes[0].crash(false)
	c.wait("another leader", func() bool { return c.nodes[1].partition("t").Leader == 2 })
	if code := c.reassign(c.nodes[1], "t", 3, 2); code != protocol.ErrNone {
		t.Fatal(code)
	}
	c.wait("the reassignment completes", func() bool { return !c.nodes[1].partition("t").IsMoving() })
	c.nodes[0].start()
	c.awaitAllReady()
	c.advance(time.Second)
	if c.nodes[0].hasReplica("t") || !c.nodes[1].hasReplica("t") || !c.nodes[2].hasReplica("t") {
		t.Errorf("replicas on brokers 1, 2, 3: %t %t %t", c.nodes[0].hasReplica("t"), c.nodes[1].hasReplica("t"), c.nodes[2].hasReplica("t"))
	}
	if got := c.consume("t"); !slices.Equal(got, []string{"value"}) {
		t.Errorf("%q", got)
	}
}

// reassignRandomly reassigns the partition to random replicas or cancels its reassignment.
func (c *cluster) reassignRandomly(rng *rand.Rand, at *node, topic string) {
	var replicas []int32
	if rng.IntN(5) > 0 {
		for _, i := range rng.Perm(len(c.nodes))[:1+rng.IntN(3)] {
			replicas = append(replicas, int32(i+1))
		}
	}
	c.send(at, protocoltest.Reassign(topic, 0, replicas, time.Minute), func(protocol.Message) {})
}

// A partition is reassigned repeatedly while brokers crash, pause and are partitioned. All
// acknowledged records are present afterward.
func TestMovesUnderFaults(t *testing.T) {
	seeds := sample.Size(t, 3, uint64(12))
	if testing.Short() {
		seeds = 3
	}
	total, changed := 0, 0
	for seed := range seeds {
		rng := rand.New(rand.NewPCG(seed, 10))
		c := newCluster(t, seed, 4)
		c.awaitAllReady()
		c.createAssigned("t", 1, 2)
		topic := c.leader("t").partition("t").TopicID
		var acked []string
		next, partitioned, replicas := 0, make(map[[2]int]bool), []int32{1, 2}
		for range 40 {
			c.injectRandomFault(rng, partitioned)
			if at := c.nodes[rng.IntN(len(c.nodes))]; at.ready && rng.IntN(2) == 0 {
				c.reassignRandomly(rng, at, "t")
			}
			for range rng.IntN(15) {
				for _, n := range c.nodes {
					if p := n.partition("t"); p != nil && p.Leader == n.id {
						c.tryProduce(n, topic, fmt.Sprint(next), &acked)
						next++
					}
					if p := n.partition("t"); p != nil && !p.IsMoving() && !slices.Equal(p.Replicas, replicas) {
						replicas = p.Replicas
						changed++
					}
				}
				c.advance(time.Duration(rng.IntN(300)) * time.Millisecond)
			}
		}
		c.healAll(partitioned)
		c.wait("no reassignment is in progress, and all replicas are in sync", func() bool {
			p := c.nodes[0].partition("t")
			return !p.IsMoving() && len(p.ISR) == len(p.Replicas)
		})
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
			if has := slices.Contains(n.partition("t").Replicas, n.id); n.hasReplica("t") != has {
				t.Errorf("seed %d: broker %d is a replica: %t, and holds a log: %t", seed, n.id, has, n.hasReplica("t"))
			}
		}
		total += len(acked)
		if t.Failed() {
			return
		}
	}
	if t.Logf("%d records, %d reassignments", total, changed); total < 20*int(seeds) || changed < int(seeds) {
		t.Errorf("only %d records were acknowledged, and %d reassignments completed", total, changed)
	}
}

// A quota change waits for the heartbeats of all brokers, and the next request of its connection starts
// within the last one. That heartbeat does not show that its sender has survived the request (rule S16).
func TestReassignmentNeedsALaterHeartbeatThanTheOneThatStartsIt(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	controller := c.activeController()
	remaining := c.nodes[controller.id%3]
	c.createAssigned("t", remaining.id, controller.id)
	quotas := &protocol.AlterClientQuotasRequest{Entries: []protocol.AlterClientQuotasRequestEntryData{{
		Entity: []protocol.AlterClientQuotasRequestEntityData{{EntityType: "client-id", EntityName: protocol.String("other")}},
		Ops:    []protocol.OpData{{Key: "producer_byte_rate", Value: 1000}},
	}}}
	peer := wire.NewPeer(c.env, c.Network.HostOf(controller.machine.Node)+":9092", "client", 1<<20, nil)
	isStarted := false
	c.advance(time.Second)
	remaining.machine.Node.Pause() // so that its heartbeat is the last one
	c.client.Do(func() {
		peer.Send(quotas, 1, time.Minute).Then(func(*wire.Reply, error) { remaining.machine.Node.Pause() })
		peer.Send(protocoltest.Reassign("t", 0, []int32{remaining.id}, time.Minute), 0, time.Minute).
			Then(func(*wire.Reply, error) { isStarted = true })
	})
	c.advance(100 * time.Millisecond)
	remaining.machine.Node.Resume()
	c.wait("the reassignment starts", func() bool { return isStarted })
	c.advance(100 * time.Millisecond)
	if p := controller.partition("t"); !slices.Equal(p.Removing, []int32{controller.id}) {
		t.Errorf("got replicas %v and removing replicas %v, want broker %d to wait for its removal", p.Replicas, p.Removing, controller.id)
	}
}
