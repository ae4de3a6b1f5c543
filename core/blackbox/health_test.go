package blackbox

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
)

func (n *node) hangDisk(d time.Duration) { n.machine.Disk.Hang(n.cluster.Kernel.Now().Add(d)) }

func (n *node) isReadyForClients() bool {
	var m core.Metrics
	n.machine.Do(func() { n.machine.Node.Loop().Go("metrics", func(t *task.Task) { m = n.broker.Metrics(t) }) })
	n.cluster.wait("the metrics are collected", func() bool { return m.Blocked != nil })
	return m.Ready
}

// produceToLeaderAlone sends a record with acks=1 to the node, whether or not it leads.
func (n *node) produceToLeaderAlone(topic string) protocol.Error {
	b := record.NewBuilder(nil, 0, -1)
	b.Append(0, nil, []byte("unreplicated"))
	m := protocoltest.Produce(n.partition(topic).TopicID, 0, b.Finish(0), time.Second)
	m.Acks = 1
	return n.cluster.request(n, m).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].ErrorCode
}

// A broker whose disk keeps stalling has no writes once it is fenced, and must not return because of that.
func TestStallingDiskDoesNotFlap(t *testing.T) {
	c := newSingleVoterCluster(t)
	c.createAssigned("t", 2, 3)
	stalling, controller := c.nodes[1], c.nodes[0]
	stalling.hangDisk(20 * time.Second)
	c.produce("t", "first")
	c.advance(15 * time.Second)
	if !controller.broker.Image().Brokers.At(2).Fenced || stalling.isReadyForClients() {
		t.Fatal("the broker is unfenced or ready")
	}
	end := controller.broker.Image().End
	for range 30 {
		stalling.hangDisk(7 * time.Second)
		c.advance(7 * time.Second)
	}
	if got := controller.broker.Image().End; got != end {
		t.Errorf("%d metadata records were written while the disk kept stalling", got-end)
	}
	c.wait("the broker returns", func() bool { return len(controller.partition("t").ISR) == 2 })
}

// An idle broker does not notice that its disk hangs too, so it must not take over.
func TestIdleBrokerIsNoProofOfAHealthyDisk(t *testing.T) {
	c := newSingleVoterCluster(t)
	c.createAssigned("idle", 2, 3)
	c.createAssigned("busy", 2)
	c.advance(5 * time.Second)
	for _, n := range c.nodes {
		n.hangDisk(time.Minute)
	}
	c.produce("busy", "x")
	c.advance(2 * time.Minute)
	if p := c.nodes[0].partition("idle"); p.LeaderEpoch != 0 {
		t.Errorf("the leadership has moved: %+v", *p)
	}
}

func TestHungLeaderYieldsToAnEligibleReplica(t *testing.T) {
	c := newSingleVoterCluster(t, config.Pair{Name: "min.insync.replicas", Value: "2"})
	c.createAssigned("t", 2, 3)
	c.produce("t", "committed")
	c.stop(c.nodes[2])
	c.nodes[1].produceToLeaderAlone("t")
	c.nodes[1].hangDisk(time.Hour)
	c.nodes[2].start()
	c.Network.Block(c.nodes[2].machine.Node, c.nodes[1].machine.Node)
	c.wait("the eligible replica leads", func() bool { return c.nodes[0].partition("t").Leader == 3 })
}

// The last broker cannot know that it is the last if the other hosts do not respond.
func TestLastBrokerKeepsServing(t *testing.T) {
	for _, areHostsUp := range []bool{true, false} {
		c := newFailoverCluster(t, 1, nil)
		last := c.nodes[0]
		c.createAssigned("only-copy", last.id)
		c.produce(ledTopic(last), "committed")
		want := protocol.ErrNone
		for _, n := range c.nodes[1:] {
			if !areHostsUp {
				c.Network.Block(last.machine.Node, n.machine.Node)
				want = protocol.ErrNotLeaderOrFollower
			}
			n.crash(false)
		}
		c.advance(time.Minute)
		if got := c.consume(ledTopic(last)); !slices.Equal(got, []string{"committed"}) || !c.produce("only-copy", "x") {
			t.Errorf("hosts up: %t: read %q, or cannot write to the only replica", areHostsUp, got)
		}
		if got := last.produceToLeaderAlone(ledTopic(last)); got != want || last.isReadyForClients() != areHostsUp {
			t.Errorf("hosts up: %t: acks=1: got %v, want %v; ready: %t", areHostsUp, got, want, last.isReadyForClients())
		}
	}
}

// lossyNetwork loses the responses that contain a text, as a link with a wrong MTU loses large ones.
type lossyNetwork struct {
	env.Network
	env.ConnHandler
	lost *string
}

func (n lossyNetwork) Dial(address string, o env.ConnOptions, h env.ConnHandler) *task.Pending[env.Conn] {
	n.ConnHandler = h
	return n.Network.Dial(address, o, n)
}

func (n lossyNetwork) OnFrame(f *env.Frame) {
	if *n.lost != "" && bytes.Contains(f.Bytes, []byte(*n.lost)) {
		f.Release()
		return
	}
	n.ConnHandler.OnFrame(f)
}

func TestBrokerWithStaleMetadataGivesWay(t *testing.T) {
	var lost []*string
	c := newFailoverCluster(t, 1, func(n env.Network) env.Network {
		lost = append(lost, new(string))
		return lossyNetwork{Network: n, lost: lost[len(lost)-1]}
	})
	stale, controller := c.victim(false), c.victim(true)
	*lost[stale.id-1] = "unseen"
	c.createTopic("unseen", controller)
	stale.awaitBlocked("metadata-stale", "repair the network")
	c.wait("the broker is not ready", func() bool { return !stale.isReadyForClients() })
	m := c.request(stale, protocoltest.Metadata(ledTopic(stale))).(*protocol.MetadataResponse)
	if len(m.Brokers) != 2 || m.ControllerId == stale.id || m.Topics[0].Partitions[0].LeaderId != -1 {
		t.Errorf("the broker names itself: %+v", m)
	}
	if got := stale.produceToLeaderAlone(ledTopic(stale)); got != protocol.ErrNotLeaderOrFollower {
		t.Errorf("acks=1: got %v, want NOT_LEADER_OR_FOLLOWER", got)
	}
	*lost[stale.id-1] = ""
	c.wait("the broker returns", func() bool { return len(controller.partition("unseen").ISR) == 3 })
}

// A follower cannot ask to leave the ISR of an empty partition, which has no offset below its high watermark.
func TestFullFollowerDoesNotDelayTheFirstRecord(t *testing.T) {
	c := newSingleVoterCluster(t, config.Pair{Name: "replica.lag.time.max.ms", Value: "30000"},
		config.Pair{Name: "journal.max.bytes", Value: "1048576"}, config.Pair{Name: "journal.checkpoint.bytes", Value: "131072"})
	large := strings.Repeat("x", 8000)
	c.createAssigned("busy", 2, 3)
	c.createAssigned("empty", 2, 3)
	c.fillDisk("busy", c.nodes[2])
	c.wait("the follower leaves the ISR", func() bool { return c.produce("busy", large) && len(c.nodes[0].partition("busy").ISR) == 1 })
	c.advance(5 * time.Second)
	if isr := c.nodes[0].partition("empty").ISR; len(isr) != 2 {
		t.Errorf("ISR of the idle partition: got %d, want both replicas", isr)
	}
	if !c.produce("empty", large) {
		t.Error("the first record has timed out")
	}
}
