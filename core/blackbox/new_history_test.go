package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/internal/history"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// expectNoError sends a request of any type to the first node.
func (c *cluster) expectNoError(m protocol.Message) {
	c.t.Helper()
	if code := scenario.Code(c.request(c.nodes[0], m)); code != protocol.ErrNone {
		c.t.Fatalf("%T: %v", m, code)
	}
}

// release does what barnabas cluster confirm-recovery does for one hold.
func (c *cluster) release(hold history.Fact) {
	m := protocoltest.IncrementalAlterConfigs(config.ResourceBroker, "", string(hold), "")
	m.Resources[0].Configs[0].ConfigOperation = 1
	c.expectNoError(m)
}

// recoverAll kills all nodes, begins a new history on the first, and starts them.
func (c *cluster) recoverAll() {
	for _, n := range c.nodes {
		n.crash(false)
	}
	c.nodes[0].recoverQuorum()
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
}

func TestNothingIsDeletedUntilARecoveryIsConfirmed(t *testing.T) {
	c := newCluster(t, 1, 1, config.Pair{Name: "log.retention.check.interval.ms", Value: "1000"})
	c.awaitAllReady()
	n := c.nodes[0]
	c.createAssigned("t", 1)
	c.alterConfig(topicResource, "t", "retention.ms", "20000", "message.timestamp.type", "LogAppendTime")
	c.produceAll("t", 0, 3)
	c.recoverAll()
	c.expectNoError(protocoltest.AlterConfigs(config.ResourceBroker, "")) // deletes all default configs
	c.advance(time.Minute)
	if hasRemovedRecords(n) {
		t.Fatal("retention has deleted records before the confirmation")
	}
	c.release(history.CleanupHold)
	c.wait("retention deletes the records", func() bool { return hasRemovedRecords(n) })
}

// A commit marker of the old history must not commit another transaction of its producer, and a
// transaction that no coordinator knows must end soon.
func TestRecoveryAbortsTransactionsWithoutADecision(t *testing.T) {
	for _, damage := range []string{"lost quorum", "intact commits", "lost journal"} {
		t.Run(damage, func(t *testing.T) { testOldTransactions(t, damage) })
	}
}

func testOldTransactions(t *testing.T, damage string) {
	c := newCluster(t, 1, 1, config.Pair{Name: "transaction.partition.verification.enable", Value: "false"})
	c.awaitAllReady()
	n := c.nodes[0]
	c.createAssigned("t", 1)
	const decided, decidedLater, withoutBump, unknown = 1, 2, 3, 4
	write := func(producer int64) protocol.Error {
		batch := scenario.Batch{Transactional: true, Producer: &scenario.Producer{ID: producer}, Records: []scenario.Record{{}}}
		m := protocoltest.Produce("t", 0, batch.Bytes(), time.Minute)
		m.TransactionalId = protocol.String("id")
		return scenario.Code(c.requestVersion(n, 9092, m, 9))
	}
	for _, producer := range []int64{decided, decidedLater, withoutBump, unknown} {
		if code := write(producer); code != protocol.ErrNone {
			t.Fatal(code)
		}
	}
	want := []int64{decidedLater, unknown}
	switch damage {
	case "lost quorum":
		n.crash(false)
		n.recoverQuorum()
	case "intact commits":
		n.crash(false)
		_ = n.machine.Disk.Create("data/rebuild-journal", nil) // otherwise the next write succeeds
	case "lost journal":
		want = []int64{decidedLater, withoutBump, unknown}
		c.stop(n)
		n.crash(false)
		n.removeFiles("data/journal-")
		n.requestRebuild()
	}
	n.start()
	c.awaitAllReady()
	if code := write(decided); code != protocol.ErrInvalidProducerEpoch {
		t.Errorf("a batch of the old history: got %v, want INVALID_PRODUCER_EPOCH", code)
	}
	topics := []protocol.WritableTxnMarkerTopic{{Name: "t", PartitionIndexes: []int32{0}}}
	c.expectNoError(&protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{
		{ProducerId: decided, ProducerEpoch: 1, TransactionVersion: 2, TransactionResult: true, Topics: topics},
		{ProducerId: decidedLater, ProducerEpoch: 2, TransactionVersion: 2, TransactionResult: true, Topics: topics},
		{ProducerId: withoutBump, TransactionResult: true, Topics: topics},
	}})
	c.advance(2 * time.Second)
	var aborted []int64
	for _, a := range n.broker.Directory().Find(n.partition("t").TopicID, 0).AbortedIn(0, 8) {
		aborted = append(aborted, a.Producer)
	}
	if !slices.Equal(aborted, want) {
		t.Errorf("producers of aborted transactions: got %d, want %d", aborted, want)
	}
}

// copyOf returns stopped nodes on other machines, with snapshots of the cluster's disks.
func copyOf(c *cluster) *cluster {
	copied := *c
	copied.nodes = nil
	for _, original := range c.nodes {
		n := &node{cluster: &copied, id: original.id, machine: c.Add(disk)}
		n.machine.Disk.Restore(original.machine.Disk.LiveSnapshot())
		copied.nodes = append(copied.nodes, n)
	}
	return &copied
}

func (c *cluster) awaitEvicted(end record.Offset) {
	c.t.Helper()
	n := c.nodes[0]
	log := n.broker.Directory().Find(n.partition("t").TopicID, 0)
	c.wait("the records are evicted", func() bool { return log.LocalStart() >= end })
}

func TestRecoveredCopyLeavesTheStoreAloneUntilItTakesOver(t *testing.T) {
	c := newCluster(t, 1, 1,
		config.Pair{Name: "remote.log.storage.system.enable", Value: "true"},
		config.Pair{Name: "remote.log.storage.url", Value: "file:///store"},
		config.Pair{Name: "remote.log.manager.task.interval.ms", Value: "200"},
		config.Pair{Name: "remote.log.delete.delay.ms", Value: "200"})
	c.awaitAllReady()
	c.createAssigned("t", 1)
	c.alterConfig(topicResource, "t", "remote.storage.enable", "true", "local.retention.ms", "1", "retention.ms", "-1")
	c.produceAll("t", 0, 2)
	c.awaitEvicted(2)
	drill, restored := copyOf(c), copyOf(c)
	c.advance(10 * time.Second)
	names := c.Store.Names("")

	drill.recoverAll()
	drill.release(history.CleanupHold)
	drill.wait("a record is acknowledged", func() bool { return drill.produce("t", "drill") })
	drill.expectNoError(protocoltest.DeleteRecords("t", 0, 1, time.Minute))
	c.advance(time.Minute)
	drill.expectNoError(protocoltest.DeleteTopic("t", time.Minute))
	c.advance(3 * time.Minute)
	if got := c.Store.Names(""); !slices.Equal(got, names) {
		t.Fatalf("objects after the drill: got %q, want %q", got, names)
	}
	c.produceAll("t", 2, 4)
	c.awaitEvicted(4)
	c.nodes[0].crash(true)

	restored.recoverAll()
	restored.nodes[0].awaitBlocked("store-read-only", "--take-over-store")
	restored.release(history.StoreHold)
	c.advance(5 * time.Second)
	restored.produceAll("t", 4, 6) // after the original's last upload
	restored.awaitEvicted(6)
	c.nodes[0].start()
	c.awaitAllReady()
	c.nodes[0].awaitBlocked("tiering", "correct what the error names")
}

// dialRecorder records the addresses of all connections but the failure detector's, which carry no bytes.
type dialRecorder struct {
	env.Network
	dialed *[]string
}

func (r dialRecorder) Dial(address string, o env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	if o.FrameBytesMax > 1 {
		*r.dialed = append(*r.dialed, address)
	}
	return r.Network.Dial(address, o, handler)
}

// useBootstrapServers leaves the voters' addresses to the log.
func (n *node) useBootstrapServers(servers ...*node) {
	var addresses []string
	for _, server := range servers {
		addresses = append(addresses, n.cluster.Network.HostOf(server.machine.Node)+":9093")
	}
	n.setConfig("controller.quorum.voters", "")
	n.setConfig("controller.quorum.bootstrap.servers", strings.Join(addresses, ","))
}

// The copy's third node starts late, so that the others have only its original's address.
func TestCopyDoesNotReachTheOriginal(t *testing.T) {
	for _, how := range []struct{ isRecovered, usesBootstrap bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", how), func(t *testing.T) {
			c := newCluster(t, 1, 3)
			c.awaitAllReady()
			c.createAssigned("t", 3, 1, 2)
			c.produceAll("t", 0, 2)
			c.advance(5 * time.Second)
			copied := copyOf(c)
			if how.isRecovered {
				copied.nodes[0].recoverQuorum()
			}
			var dialed []string
			for i, n := range copied.nodes {
				n.network = func(network env.Network) env.Network { return dialRecorder{network, &dialed} }
				if how.usesBootstrap {
					n.useBootstrapServers(copied.nodes...)
				}
				n.start()
				c.advance(time.Duration(1+15*i) * time.Second)
			}
			for _, n := range c.nodes {
				host := c.Network.HostOf(n.machine.Node)
				if slices.Contains(dialed, host+":9092") || slices.Contains(dialed, host+":9093") {
					t.Errorf("the copy has dialed node %d of the original", n.id)
				}
			}
			if how.isRecovered || !how.usesBootstrap { // otherwise no voter knows which address is whose
				copied.awaitVerifiedISR("t")
				copied.produceAll("t", 2, 3)
			}
		})
	}
}

// The only bootstrap server is no voter, like a load balancer.
func TestMovedVoterRejoinsThroughItsBootstrapServer(t *testing.T) {
	c := newNodes(t, 1, 4, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093,2@n1:9093,3@n2:9093"})
	c.nodes[3].useBootstrapServers(c.nodes[:3]...)
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	c.advance(5 * time.Second)
	moved := c.controller()
	moved.crash(false)
	snapshot := moved.machine.Disk.LiveSnapshot()
	moved.machine = c.Add(disk)
	moved.machine.Disk.Restore(snapshot)
	moved.useBootstrapServers(c.nodes[3])
	moved.start()
	c.awaitAllReady()
	if got := moved.broker.Quorum().Controllers(); len(got) != 3 {
		t.Errorf("voters with a known address: got %v, want three", got)
	}
}
