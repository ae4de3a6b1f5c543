package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// newClusterOfOneVoter returns a ready cluster whose only voter is node 1.
func newClusterOfOneVoter(t *testing.T, count int) *cluster {
	c := newNodes(t, 1, count, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"},
		config.Pair{Name: "metadata.log.max.record.bytes.between.snapshots", Value: "3000"})
	for _, n := range c.nodes {
		if n.id > 1 {
			n.setConfig("process.roles", "broker")
		}
		n.start()
	}
	c.awaitAllReady()
	return c
}

// recoverQuorum rebuilds the quorum from the stopped node's own directory. It returns what it has read.
func (n *node) recoverQuorum() (survivor *quorum.Survivor) {
	settings, _, err := config.Parse([]config.Pair{{Name: "node.id", Value: fmt.Sprint(n.id)}})
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	e, isDone := n.machine.Start(), false
	e.Log, e.Fail = event.Func(n.logLine), n.Fail
	run := func(t *task.Task) error {
		o := core.StorageOptions(core.Options{Settings: settings, Dir: "data"})
		o.Journal.SegmentBytes = 65536
		d, err := storage.Open(t, e, o)
		if err != nil {
			return err
		}
		s, err := quorum.ReadSurvivor(t, d)
		if err != nil {
			return err
		}
		survivor = s
		return (&quorum.Recovery{Source: s, Survivors: []*quorum.Survivor{s}}).Write(t, e, d)
	}
	n.machine.Do(func() { e.Loop.Go("recover", func(t *task.Task) { err, isDone = run(t), true }) })
	n.cluster.wait("the quorum is rebuilt", func() bool { return isDone })
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	n.crash(false)
	return survivor
}

// rollBackController leaves node 1 stopped and restored from a backup. Node 2 is paused, and has
// records and leader epochs of topic t that the backup lacks.
func rollBackController(t *testing.T) (c *cluster, controller, absent *node) {
	c = newClusterOfOneVoter(t, 2)
	controller, absent = c.nodes[0], c.nodes[1]
	c.createAssigned("t", 1, 2)
	c.produceAll("t", 0, 2)
	backup := controller.machine.Disk.Snapshot()
	for i := range 4 {
		order := []int32{2, 1, 2}[i%2:][:2]
		c.mustSucceed(protocoltest.Reassign("t", 0, order, time.Minute))
		c.request(controller, protocoltest.ElectLeader(protocoltest.Preferred, "t", 0, time.Minute))
		c.produceAll("t", 100+i, 101+i)
	}
	c.advance(2 * time.Second) // node 2 stores its committed offset
	absent.machine.Node.Pause()
	controller.crash(true)
	controller.machine.Disk.Restore(backup)
	return c, controller, absent
}

// outgrowLostLog starts node 1, and changes the metadata until snapshots have replaced the offsets
// that node 2 has.
func (c *cluster) outgrowLostLog() {
	c.nodes[0].start()
	c.awaitAllReady()
	for i := range 6 {
		c.mustSucceed(protocoltest.CreateAssignedTopic(fmt.Sprint("other", i), slices.Repeat([][]int32{{1}}, 50)))
		c.advance(5 * time.Second)
	}
}

func TestAbsentBrokerFollowsTheRebuiltHistory(t *testing.T) {
	c, controller, absent := rollBackController(t)
	lostEpoch := absent.partition("t").LeaderEpoch
	controller.recoverQuorum()
	c.outgrowLostLog()
	c.electUnclean("t")
	c.produceAll("t", 2, 8)
	c.mustSucceed(protocoltest.CreatePartitions("t", 2, time.Minute))
	for id, p := range controller.broker.Image().Topics.At("t").Partitions.All {
		if p.LeaderEpoch <= lostEpoch {
			t.Errorf("leader epoch of partition %d: got %d, want more than %d", id, p.LeaderEpoch, lostEpoch)
		}
	}
	absent.machine.Node.Resume()
	c.awaitVerifiedISR("t")
	c.mustSucceed(protocoltest.Reassign("t", 0, []int32{2}, time.Minute))
	c.wait("node 2 leads", func() bool { return c.leader("t") == absent })
	if got, want := strings.Join(c.consume("t"), " "), "0 1 2 3 4 5 6 7"; got != want {
		t.Errorf("records: got %s, want %s", got, want)
	}
}

func TestBrokerRejectsASnapshotThatLowersALeaderEpoch(t *testing.T) {
	c, _, absent := rollBackController(t)
	c.outgrowLostLog()
	absent.machine.Node.Resume()
	for range 2 { // the snapshot was not stored, so a restart fails likewise
		c.wait("node 2 exits", func() bool { return len(absent.failures) > 0 })
		if got := absent.failures[0]; !strings.Contains(got, "the leader epoch of t-0 would fall") {
			t.Fatalf("got %q, want an error that names the partition", got)
		}
		absent.crash(false)
		absent.failures = nil
		absent.start()
	}
}

func TestReplicaOfALostReassignmentIsSetAside(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	controller, absent := c.nodes[0], c.nodes[1]
	c.createAssigned("t", 1)
	c.produceAll("t", 0, 2)
	backup := controller.machine.Disk.Snapshot()
	c.mustSucceed(protocoltest.Reassign("t", 0, []int32{2}, time.Minute))
	c.wait("node 2 leads", func() bool { return c.leader("t") == absent })
	c.produceAll("t", 2, 4)
	absent.machine.Node.Pause()
	controller.crash(true)
	controller.machine.Disk.Restore(backup)
	controller.recoverQuorum()
	c.outgrowLostLog()
	absent.machine.Node.Resume()
	c.wait("node 2 sets its replica aside", func() bool {
		return slices.ContainsFunc(absent.broker.Directory().Quarantined(), func(item storage.QuarantineItem) bool {
			return item.Kind == storage.QuarantineStray && item.Topic == "t"
		})
	})
}

func TestSurvivorKnowsVoterChangesAfterItsSnapshot(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.wait("kraft.version is 1", func() bool { return c.controller().broker.Quorum().KRaftVersion() == 1 })
	leader := c.controller()
	kept, removed := c.nodes[leader.id%3], c.nodes[(leader.id+1)%3]
	if code := c.removeVoter(leader, removed.id, removed.broker.Directory().Identity.Directory); code != 0 {
		t.Fatal(code)
	}
	for _, n := range c.nodes {
		n.crash(false)
	}
	r := quorum.Recovery{Survivors: []*quorum.Survivor{leader.recoverQuorum(), kept.recoverQuorum()}}
	if got := r.RivalQuorum(removed.id); len(got) != 2 {
		t.Errorf("rivals of the removed voter: got %d, want the two others", got)
	}
}
