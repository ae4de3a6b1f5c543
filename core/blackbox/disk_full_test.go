package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/fuzz/sample"
)

// fillDisk leaves no free space on the nodes' disks and produces until each node logs that its disk
// is full.
func (c *cluster) fillDisk(topic string, nodes ...*node) {
	c.t.Helper()
	for _, n := range nodes {
		n.machine.Disk.SetCapacity(n.machine.Disk.Used())
	}
	large := strings.Repeat("x", 8000)
	for i := 0; i < 400; i++ {
		full := 0
		for _, n := range nodes {
			if strings.Contains(strings.Join(n.logs, "\n"), "the disk is full") {
				full++
			}
		}
		if full == len(nodes) {
			return
		}
		c.produce(topic, large)
	}
	c.t.Fatal("the disks never filled up")
}

// A broker with a full disk leads nothing while other replicas have space. When space is freed, it
// regains the partitions for which it is the preferred leader. Leadership moves only once in each
// direction.
func TestABrokerWithoutRoomGivesWay(t *testing.T) {
	c := newCluster(t, 1, 3,
		config.Pair{Name: "journal.max.bytes", Value: "1048576"}, config.Pair{Name: "journal.checkpoint.bytes", Value: "131072"})
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	first := c.leader("t")
	c.fillDisk("t", first)
	c.wait("another broker leads", func() bool { return c.leader("t") != first })
	epoch := first.partition("t").LeaderEpoch
	for i := range 200 {
		if !c.produce("t", fmt.Sprint(i, strings.Repeat("y", 8000))) {
			t.Fatalf("record %d was rejected although two of three brokers have space", i)
		}
	}
	c.advance(30 * time.Second)
	if p := c.nodes[0].partition("t"); p.LeaderEpoch != epoch {
		t.Errorf("leadership moved %d more times while the disk was full", p.LeaderEpoch-epoch)
	}
	first.machine.Disk.SetCapacity(0)
	c.wait("the first replica leads again", func() bool { return c.leader("t") == first })
	if p := c.nodes[0].partition("t"); p.LeaderEpoch != epoch+1 || !c.produce("t", "last") {
		t.Errorf("%+v", *p)
	}
}

// If all replicas have full disks, the leader keeps the partition, so clients can still read and
// delete records.
func TestALeaderStaysWhereAllAreFull(t *testing.T) {
	c := newCluster(t, 1, 3, config.Pair{Name: "journal.max.bytes", Value: "1048576"}, config.Pair{Name: "journal.checkpoint.bytes", Value: "131072"})
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	c.produce("t", "first")
	c.fillDisk("t", c.nodes...)
	c.advance(20 * time.Second)
	if got := c.consume("t"); len(got) == 0 || got[0] != "first" {
		t.Errorf("%d records can be read", len(got))
	}
	for _, n := range c.nodes {
		n.machine.Disk.SetCapacity(0)
	}
	c.wait("produce succeeds again", func() bool { return c.produce("t", "last") })
}

// With all disks full, a group can still join and commit offsets, until it has used its part of the
// journal's spare segment. The rest still admits the deletion that frees space (rule J14).
func TestGroupsWorkWhereAllAreFull(t *testing.T) {
	sample.Skip(t)
	c := newCluster(t, 1, 3, config.Pair{Name: "journal.segment.bytes", Value: "524288"}, config.Pair{Name: "min.insync.replicas", Value: "2"},
		config.Pair{Name: "offsets.topic.num.partitions", Value: "1"}, config.Pair{Name: "log.segment.delete.delay.ms", Value: "0"})
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	c.fillDisk("t", c.nodes...)
	c.wait("produce fails", func() bool { return !c.produce("t", strings.Repeat("x", 8000)) })
	c.request(c.nodes[0], &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"g"}})
	coordinator := func() *node { return c.leader(protocol.ConsumerOffsets.String()) }
	c.wait("a member has joined", func() bool {
		r := c.request(coordinator(), protocoltest.JoinConsumerGroup("g", "member", time.Minute, "t"))
		return r.(*protocol.ConsumerGroupHeartbeatResponse).ErrorCode == protocol.ErrNone
	})
	commits := 0
	for ; commits < 1000; commits++ {
		m := protocoltest.OffsetCommit("other", "t", protocol.OffsetCommitRequestPartition{CommittedOffset: int64(commits)})
		r := c.requestVersion(coordinator(), 9092, m, 8).(*protocol.OffsetCommitResponse)
		if r.Topics[0].Partitions[0].ErrorCode != protocol.ErrNone {
			break
		}
	}
	if commits < 20 || commits == 1000 {
		t.Errorf("offset commits on full disks: got %d, want at least 20, and then an error", commits)
	}
	if r := c.request(c.nodes[0], protocoltest.DeleteTopic("t", time.Minute)).(*protocol.DeleteTopicsResponse); r.Responses[0].ErrorCode != protocol.ErrNone {
		t.Errorf("deleting the topic: %+v", r.Responses[0])
	}
}

// A broker that is behind the start of the metadata log cannot catch up while its disk is full. It
// is fenced until then, so that it is not elected for partitions that it would never lead. Its
// consumers must leave, although its image still makes it the leader.
func TestBrokerThatCannotStoreASnapshotIsFenced(t *testing.T) {
	c := newCluster(t, 1, 3, config.Pair{Name: "metadata.log.max.record.bytes.between.snapshots", Value: "3000"})
	c.awaitAllReady()
	controller := c.controller()
	lagging := c.nodes[controller.id%3]
	isFenced := func() bool { return controller.broker.Image().Brokers.At(lagging.id).Fenced }
	led := ""
	for i := 0; led == ""; i++ {
		if c.createTopic(fmt.Sprint("led", i), lagging); c.leader(fmt.Sprint("led", i)) == lagging {
			led = fmt.Sprint("led", i)
		}
	}
	lagging.machine.Node.Pause()
	for i := range 60 {
		c.createTopic(fmt.Sprint("t", i), controller)
	}
	c.advance(time.Second)
	lagging.machine.Disk.Fill(c.Kernel.Now().Add(time.Minute), 0)
	lagging.machine.Node.Resume()
	c.advance(40 * time.Second)
	if lagging.partition("t59") != nil || !isFenced() {
		t.Fatalf("on a full disk: caught up: %t, fenced: %t, want false, true", lagging.partition("t59") != nil, isFenced())
	}
	fetch := func() protocol.FetchPartitionData {
		r := c.requestVersion(lagging, 9092, protocoltest.Fetch(led, 0, 0), 12)
		return r.(*protocol.FetchResponse).Responses[0].Partitions[0]
	}
	if row := fetch(); row.ErrorCode != protocol.ErrNotLeaderOrFollower || row.CurrentLeader.LeaderId != -1 {
		t.Errorf("fetch: got %v and leader %d, want NOT_LEADER_OR_FOLLOWER and no leader", row.ErrorCode, row.CurrentLeader.LeaderId)
	}
	c.wait("the broker catches up and is unfenced", func() bool { return lagging.partition("t59") != nil && !isFenced() })
	c.wait("the broker names the new leader", func() bool { return fetch().CurrentLeader.LeaderId == c.leader(led).id })
}

// Journal limits are per broker, and the controller's may be larger. A broker with a tiny journal
// must still replicate the metadata. On a full disk it does so as long as its segments are large
// enough.
func TestATinyJournalFollowsTheMetadata(t *testing.T) {
	sample.Skip(t)
	for _, c := range []struct {
		segment, limit, checkpoint string
		isFull, isEverywhere       bool
	}{{"65536", "1048576", "131072", false, false}, {"65536", "1048576", "131072", false, true}, {"1048576", "8388608", "1048576", true, false}} {
		w := newNodes(t, 1, 3, config.Pair{Name: "journal.segment.bytes", Value: "4194304"}, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
		tiny := w.nodes[2]
		for _, n := range w.nodes {
			if n == tiny || c.isEverywhere {
				n.setConfig("journal.segment.bytes", c.segment)
				n.setConfig("journal.max.bytes", c.limit)
				n.setConfig("journal.checkpoint.bytes", c.checkpoint)
			}
			if n.id > 1 {
				n.setConfig("process.roles", "broker")
			}
			n.start()
		}
		w.awaitAllReady()
		w.createReplicatedTopic("t", w.nodes[0], 3)
		if c.isFull {
			w.fillDisk("t", tiny)
		}
		for _, partitions := range []int32{600, 4000} {
			name := fmt.Sprint("of", partitions)
			m := protocoltest.CreateTopic(name, partitions, 1)
			code := protocol.ErrKafkaStorageError
			for range 5 { // the controller's own journal may have to free space first
				if code != protocol.ErrNone {
					code = w.request(w.nodes[0], m).(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
				}
				if w.advance(100 * time.Millisecond); code != protocol.ErrKafkaStorageError && code != protocol.ErrNone {
					t.Fatal(code)
				}
			}
			w.wait("the broker knows topic "+name, func() bool { return tiny.partition(name) != nil })
		}
	}
}

// A full follower cannot append the records of a fetch response, but must apply its log start offset.
func TestTrimReachesAFullFollower(t *testing.T) {
	c := newCluster(t, 1, 3, config.Pair{Name: "journal.max.bytes", Value: "1048576"},
		config.Pair{Name: "journal.checkpoint.bytes", Value: "131072"})
	c.awaitAllReady()
	c.createAssigned("t", 1, 2, 3)
	c.produceAll("t", 0, 3)
	leader, full := c.nodes[0], c.nodes[1]
	c.fillDisk("t", full)
	c.wait("the follower lags", func() bool {
		c.produce("t", strings.Repeat("x", 8000))
		return full.log("t").End()+3 < leader.log("t").End()
	})
	c.request(leader, protocoltest.DeleteRecords("t", 0, 3, time.Second))
	c.wait("the follower deletes the records", func() bool { return full.log("t").Start() == 3 })
}
