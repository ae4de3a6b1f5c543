package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// disk is the disk profile of all machines in these tests.
var disk = simdisk.Plain(simdisk.PosixMin)

// cluster is a simulated cluster of brokers, with its own metadata quorum, and a client.
type cluster struct {
	*simworld.World
	t      *testing.T
	nodes  []*node
	client *simworld.Machine
	env    env.Env // the client's environment

	configs      []config.Pair // configs of all brokers
	stopsWithAll bool          // brokers started from now on skip controlled shutdown
	waitLimit    time.Duration // replaces the minute that wait allows, if it is longer
	lastError    error         // from the last request that got no response
}

// node is one broker's machine.
type node struct {
	cluster    *cluster
	id         int32
	machine    *simworld.Machine
	broker     *core.Broker
	loop       *task.Loop
	ready      bool
	logs       []string
	failures   []string
	clockShift time.Duration
	skipped    time.Duration                 // the part of clockShift that counts as uptime
	configs    []config.Pair                 // configs of this broker only
	authorizer api.Authorizer                // nil to use the configured authorizer
	observer   replica.Observer              // for its next process; may be nil
	limits     simhook.Knobs                 // of its next process
	network    func(env.Network) env.Network // wraps the network of its next process; may be nil
	device     *slowDevice                   // delays the disk of its next process; may be nil
}

func newCluster(t *testing.T, seed uint64, count int, configs ...config.Pair) *cluster {
	c := newNodes(t, seed, count, configs...)
	for _, n := range c.nodes {
		n.start()
	}
	return c
}

// newNodes returns a cluster whose nodes are not started yet.
func newNodes(t *testing.T, seed uint64, count int, configs ...config.Pair) *cluster {
	c := &cluster{World: simworld.New(env.NewRandom(seed, 3)), t: t, configs: configs}
	t.Cleanup(c.Kernel.End)
	for i := range count {
		c.nodes = append(c.nodes, &node{cluster: c, id: int32(i + 1), machine: c.Add(disk)})
	}
	c.client = c.Add(disk)
	c.env = c.client.Start()
	return c
}

func (n *node) logLine(line string) { n.logs = append(n.logs, line) }
func (n *node) Fail(reason error)   { n.failures = append(n.failures, reason.Error()) }

func (n *node) start() {
	c := n.cluster
	n.ready = false
	host := func(n *node) string { return c.Network.HostOf(n.machine.Node) }
	var voters []string
	for _, other := range c.nodes {
		voters = append(voters, fmt.Sprintf("%d@%s:9093", other.id, host(other)))
	}
	s, _, err := config.Parse(append([]config.Pair{
		{Name: "node.id", Value: fmt.Sprint(n.id)},
		{Name: "process.roles", Value: "broker,controller"},
		{Name: "controller.quorum.voters", Value: strings.Join(voters, ",")},
		{Name: "controller.listener.names", Value: "CONTROLLER"},
		{Name: "listener.security.protocol.map", Value: "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"},
		{Name: "listeners", Value: fmt.Sprintf("PLAINTEXT://%s:9092,CONTROLLER://%s:9093", host(n), host(n))},
		{Name: "journal.segment.bytes", Value: "65536"},
		{Name: "message.max.bytes", Value: "16384"},
		{Name: "journal.commit.max.bytes", Value: "16384"},
		{Name: "replica.lag.time.max.ms", Value: "5000"},
	}, slices.Concat(c.configs, n.configs)...))
	if err != nil {
		c.t.Fatal(err)
	}
	e := n.machine.Start()
	e.Clock, e.SkippedMs = shiftedClock{e.Clock, n}, func() int64 { return n.skipped.Milliseconds() }
	e.Log, e.Fail = event.Func(n.logLine), n.Fail
	n.loop, e.Knobs = e.Loop, n.limits
	if s.HasTieredStorage() {
		e.Store = c.Store.Client(n.machine.Node, n.id)
	}
	if n.device != nil {
		e.Disk = slowDisk{e.Disk, n.device, e.Loop}
	}
	if n.network != nil {
		e.Network = n.network(e.Network)
	}
	n.broker = core.Open(e, core.Options{
		Settings: s, Listeners: s.Listeners(), Dir: "data", SkipControlledShutdown: c.stopsWithAll, Authorizer: n.authorizer,
		ReplicaObserver: n.observer,
	})
	n.broker.Ready().Then(func(_ core.Started, err error) {
		if n.ready = err == nil; err != nil {
			n.failures = append(n.failures, err.Error())
		}
	})
}

func (n *node) crash(power bool) {
	n.machine.Crash(power)
	n.broker, n.ready = nil, false
}

func (c *cluster) advance(d time.Duration) { c.Kernel.Run(c.Kernel.Now().Add(d)) }

// wait advances simulated time until the condition holds.
func (c *cluster) wait(what string, condition func() bool) {
	c.t.Helper()
	for limit := c.Kernel.Now().Add(max(c.waitLimit, time.Minute)); !condition(); c.advance(5 * time.Millisecond) {
		if c.Kernel.Now() > limit {
			for _, n := range c.nodes {
				c.t.Logf("broker %d: ready %t, failures %q, log:\n  %s", n.id, n.ready, n.failures, strings.Join(n.logs, "\n  "))
			}
			c.t.Fatalf("timed out waiting for: %s", what)
		}
	}
}

func (c *cluster) awaitAllReady() {
	c.t.Helper()
	c.wait("all brokers are ready", func() bool { return !slices.ContainsFunc(c.nodes, func(n *node) bool { return !n.ready }) })
}

// request sends a request to a broker and returns the response, or nil if there is none.
func (c *cluster) request(to *node, m protocol.Message) protocol.Message {
	return c.requestAt(to, 9092, m)
}

// requestAt sends a request to the given port of a node and returns the response, or nil if there
// is none.
func (c *cluster) requestAt(to *node, port int, m protocol.Message) protocol.Message {
	api, _ := protocol.APIByKey(m.APIKey())
	return c.requestVersion(to, port, m, api.Max)
}

func (c *cluster) requestVersion(to *node, port int, m protocol.Message, version int16) protocol.Message {
	p := wire.NewPeer(c.env, fmt.Sprint(c.Network.HostOf(to.machine.Node), ":", port), "client", 1<<20, nil)
	var response protocol.Message
	done := false
	c.client.Do(func() {
		p.Send(m, version, 10*time.Second).Then(func(reply *wire.Reply, err error) {
			if done = true; err == nil {
				response = reply.Message // the reply is never released, so the connection is not reused
			} else {
				c.lastError = err
			}
		})
	})
	c.wait("a response", func() bool { return done })
	return response
}

// partition returns the node's view of the topic's first partition.
func (n *node) partition(topic string) *metadata.Partition {
	if n.broker == nil {
		return nil
	}
	if t, ok := n.broker.Image().Topics.Get(topic); ok {
		return t.Partitions.At(0)
	}
	return nil
}

// leader waits until a ready node names a ready leader for the partition, and returns that leader.
func (c *cluster) leader(topic string) *node {
	c.t.Helper()
	var leader *node
	c.wait("a leader of "+topic, func() bool {
		for _, n := range c.nodes {
			if p := n.partition(topic); n.ready && p != nil && p.Leader >= 0 && c.nodes[p.Leader-1].ready {
				leader = c.nodes[p.Leader-1]
				own := leader.partition(topic)
				return own != nil && own.Leader == leader.id
			}
		}
		return false
	})
	return leader
}

// controller returns the active controller.
func (c *cluster) controller() *node {
	c.t.Helper()
	response := c.request(c.nodes[0], protocoltest.DescribeQuorum()).(*protocol.DescribeQuorumResponse)
	return c.nodes[response.Topics[0].Partitions[0].LeaderId-1]
}

// produce appends a value with acks=all and reports whether it was acknowledged.
func (c *cluster) produce(topic, value string) bool {
	c.t.Helper()
	leader := c.leader(topic)
	b := record.NewBuilder(nil, 0, -1)
	b.Append(0, nil, []byte(value))
	m := protocoltest.Produce(leader.partition(topic).TopicID, 0, b.Finish(0), 5*time.Second)
	response, _ := c.request(leader, m).(*protocol.ProduceResponse)
	return response != nil && response.Responses[0].PartitionResponses[0].ErrorCode == protocol.ErrNone
}

// consume returns all values that are visible to the partition's consumers.
func (c *cluster) consume(topic string) (all []string) {
	c.t.Helper()
	leader := c.leader(topic)
	for at := int64(0); ; {
		m := protocoltest.Fetch(leader.partition(topic).TopicID, 0, at)
		response, _ := c.request(leader, m).(*protocol.FetchResponse)
		if response == nil || response.Responses[0].Partitions[0].ErrorCode != protocol.ErrNone {
			c.t.Fatalf("fetching from %d: %+v, %v", at, response, c.lastError)
		}
		p := response.Responses[0].Partitions[0].Records.Bytes
		if len(p) == 0 {
			return all
		}
		for len(p) > 0 {
			h, err := record.Check(p)
			if err != nil {
				c.t.Fatal(err)
			}
			_ = record.Walk(p[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
				all = append(all, string(r.Value))
				return nil
			})
			at, p = int64(h.EndOffset()), p[h.Length:]
		}
	}
}

func (c *cluster) createTopic(topic string, at *node) {
	c.t.Helper()
	response, _ := c.request(at, protocoltest.CreateTopic(topic, 1, -1)).(*protocol.CreateTopicsResponse)
	if response == nil || response.Topics[0].ErrorCode != protocol.ErrNone || response.Topics[0].ReplicationFactor != 3 {
		c.t.Fatalf("creating %s at broker %d: %+v", topic, at.id, response)
	}
}

// Three brokers bootstrap a cluster, agree on leaders, and lose no acknowledged record when any one
// of them crashes.
func TestThreeBrokersSurviveTheirLeader(t *testing.T) {
	for seed := range uint64(10) {
		c := newCluster(t, seed, 3)
		c.awaitAllReady()
		c.createTopic("t", c.nodes[seed%3])
		var acked []string
		for round := range 6 {
			for i := range 5 {
				if value := fmt.Sprintf("%d-%d", round, i); c.produce("t", value) {
					acked = append(acked, value)
				}
			}
			if len(acked) < 5*round {
				t.Fatalf("seed %d, round %d: only %d were acknowledged", seed, round, len(acked))
			}
			c.leader("t").crash(round%2 == 0)
			if !c.produce("t", fmt.Sprintf("%d-without", round)) {
				t.Fatalf("seed %d, round %d: produce failed with two of three brokers up", seed, round)
			}
			acked = append(acked, fmt.Sprintf("%d-without", round))
			for _, n := range c.nodes {
				if !n.machine.Node.Alive() {
					n.start()
				}
			}
			c.awaitAllReady()
			c.wait("all replicas are in sync again", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
		}
		got := c.consume("t")
		for _, value := range acked {
			if n := strings.Count(" "+strings.Join(got, " ")+" ", " "+value+" "); n != 1 {
				t.Fatalf("seed %d: %s was acknowledged and is there %d times: %q", seed, value, n, got)
			}
		}
		for _, n := range c.nodes {
			if len(n.failures) > 0 {
				t.Errorf("seed %d: broker %d failed: %q", seed, n.id, n.failures)
			}
		}
	}
}

// stop shuts the brokers down cleanly and returns how long that took.
func (c *cluster) stop(nodes ...*node) time.Duration {
	c.t.Helper()
	begun, stopped := c.Kernel.Now(), 0
	for _, n := range nodes {
		n.machine.Do(func() {
			n.broker.Stop().Then(func(_ task.Done, err error) {
				if stopped++; err != nil {
					c.t.Errorf("broker %d: %v", n.id, err)
				}
			})
		})
	}
	c.wait("the brokers stop", func() bool { return stopped == len(nodes) })
	for _, n := range nodes {
		n.crash(true)
	}
	return c.Kernel.Now().Sub(begun)
}

// A stopping broker hands off its partitions first, so that clients need not wait for it to be
// fenced.
func TestABrokerThatStopsHandsOver(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	for round := range 3 {
		leader := c.leader("t")
		if took := c.stop(leader); took > time.Second {
			t.Errorf("round %d: the stop took %v", round, took)
		}
		begun := c.Kernel.Now()
		if !c.produce("t", fmt.Sprint(round)) || c.Kernel.Now().Sub(begun) > 3*time.Second {
			t.Errorf("round %d: the next record took %v", round, c.Kernel.Now().Sub(begun))
		}
		leader.start()
		c.awaitAllReady()
		c.wait("all replicas are in sync again", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
	}
	if took := c.stop(c.nodes...); took > 10*time.Second {
		t.Errorf("stopping all brokers together took %v", took)
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	if got := c.consume("t"); !slices.Equal(got, []string{"0", "1", "2"}) {
		t.Errorf("after all were stopped: %q", got)
	}
}

// A stopping broker keeps serving metadata until all other brokers know the new leaders. A broker
// that does not receive the change delays the stop, but only for a bounded time.
func TestStopWaitsUntilOtherBrokersKnowTheNewLeaders(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	controller := c.controller()
	leader, other := c.nodes[controller.id%3], c.nodes[(controller.id+1)%3]
	c.createAssigned("t", leader.id, controller.id)
	if took := c.stop(leader); took > 300*time.Millisecond || other.partition("t").Leader != controller.id {
		t.Errorf("the stop took %v, and the other broker has %d as the leader", took, other.partition("t").Leader)
	}
	leader.start()
	c.awaitAllReady()
	c.createAssigned("u", leader.id, controller.id)
	c.Network.Block(controller.machine.Node, other.machine.Node)
	if took := c.stop(leader); took < time.Second || took > 5*time.Second {
		t.Errorf("with one broker partitioned, the stop took %v", took)
	}
}

// After brokers that share a process stop together, any one of them may be missing at the next
// start.
func TestBrokersThatStopTogetherStayInSync(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	c.stop(c.nodes...)
	c.stopsWithAll = true
	for _, missing := range c.nodes {
		for _, n := range c.nodes {
			n.start()
		}
		c.awaitAllReady()
		c.wait("all replicas are in sync", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
		c.stop(c.nodes...)
		var others []*node
		for _, n := range c.nodes {
			if n != missing {
				n.start()
				others = append(others, n)
			}
		}
		c.wait("the others lead", func() bool {
			return !slices.ContainsFunc(others, func(n *node) bool {
				return !n.ready || n.partition("t").Leader < 0 || n.partition("t").Leader == missing.id
			})
		})
		c.stop(others...)
	}
}

// No acknowledged record is lost when all brokers crash at once: a power loss preserves synced
// data, and a process crash preserves written data.
func TestAllBrokersMayDieTogether(t *testing.T) {
	for seed := range uint64(6) {
		durability := [...]string{"fsync", "replicated"}[seed%2]
		c := newCluster(t, seed, 3, config.Pair{Name: "durability", Value: durability})
		c.awaitAllReady()
		c.createTopic("t", c.nodes[0])
		var acked []string
		for round := range 3 {
			for i := range 4 {
				if value := fmt.Sprintf("%d-%d", round, i); c.produce("t", value) {
					acked = append(acked, value)
				}
			}
			for _, n := range c.nodes {
				n.crash(durability == "fsync" && round%2 == 0)
			}
			for _, n := range c.nodes {
				n.start()
			}
			c.awaitAllReady()
		}
		c.awaitVerifiedISR("t")
		c.advance(2 * time.Second) // lets the new leader learn its high watermark from its followers
		if got := c.consume("t"); len(acked) != 12 || !slices.Equal(got, acked) {
			t.Errorf("seed %d: records: got %q, want %q", seed, got, acked)
		}
	}
}

// Every broker loses its disk in turn. Each one re-replicates everything before it rejoins the ISR
// or votes again.
func TestALostDiskIsCopiedFromTheOthers(t *testing.T) {
	for seed := range uint64(4) {
		c := newCluster(t, seed, 3)
		c.awaitAllReady()
		c.createTopic("t", c.nodes[0])
		var acked []string
		for round := range 6 {
			value := fmt.Sprint(round)
			if !c.produce("t", value) {
				t.Fatalf("seed %d, round %d: produce failed", seed, round)
			}
			acked = append(acked, value)
			n := c.nodes[(int(seed)+round)%3]
			n.crash(true)
			n.machine.ReplaceDisk(disk)
			n.start()
			c.awaitAllReady()
			c.wait("all replicas are in sync again", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
		}
		if got := c.consume("t"); !slices.Equal(got, acked) {
			t.Errorf("seed %d: records: got %q, want %q", seed, got, acked)
		}
	}
}

// A returning broker regains the partitions for which it is the preferred leader. Otherwise the
// last broker of a rolling restart would lead nothing.
func TestLeadersComeBack(t *testing.T) {
	c := newCluster(t, 1, 3, config.Pair{Name: "leader.imbalance.check.interval.seconds", Value: "20"})
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	first := c.leader("t")
	first.crash(false)
	if c.leader("t") == first {
		t.Fatal("the crashed broker is still the leader")
	}
	first.start()
	c.awaitAllReady()
	c.wait("the first replica leads again", func() bool { return c.leader("t") == first })
}
