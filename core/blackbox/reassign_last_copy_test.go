package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/storage"
	"barnabas/sim/simdisk"
)

// lateReassignment is a cluster in which topic t was moved from brokers [2 3] to [3 4] while broker
// 2 was away. Node 1 is the only voter.
type lateReassignment struct {
	*cluster
	former *node
}

func newLateReassignment(t *testing.T, leave func(*node)) lateReassignment {
	c := newNodes(t, 1, 4, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"},
		config.Pair{Name: "log.cleaner.backoff.ms", Value: "100"}, config.Pair{Name: "scrub.bytes.per.second", Value: "0"})
	for _, n := range c.nodes {
		if n.id > 1 {
			n.setConfig("process.roles", "broker")
		}
		n.start()
	}
	c.awaitAllReady()
	c.createAssigned("t", 2, 3)
	c.advance(time.Second)
	c.put("key", []byte("old"))
	c.produceAll("t", 1, 3)
	c.producePrecious()
	if !c.produce("t", strings.Repeat("x", 10_000)) { // the checkpoints have a copy of a log's last block
		t.Fatal("produce failed")
	}
	c.advance(3 * time.Second)
	leave(c.nodes[1])
	c.wait("broker 2 is fenced", func() bool { return c.nodes[0].broker.Image().Brokers.At(2).Fenced })
	c.moveTo(3, 4)
	return lateReassignment{c, c.nodes[1]}
}

func killNode(n *node) { n.crash(false) }

func (c *cluster) moveTo(replicas ...int32) {
	c.t.Helper()
	if code := c.reassign(c.nodes[0], "t", replicas...); code != protocol.ErrNone {
		c.t.Fatal(code)
	}
	c.wait("the reassignment completes", func() bool { return slices.Equal(c.nodes[0].partition("t").Replicas, replicas) })
}

// restartReplicas stops the brokers, damages their disks, and starts them again.
func (c lateReassignment) restartReplicas(damage func(*node), ids ...int32) {
	for _, id := range ids {
		c.stop(c.nodes[id-1])
		c.nodes[id-1].crash(false)
		damage(c.nodes[id-1])
	}
	for _, id := range ids {
		c.nodes[id-1].start()
		c.wait("the start", func() bool { return c.nodes[id-1].ready })
	}
}

func loseDisk(n *node)     { n.machine.Disk.Restore(simdisk.Snapshot{}) }
func flipPrecious(n *node) { n.flipAt(preciousValue) }

// expectSetAside waits until the former replica is gone, and checks what its broker has kept.
func (c lateReassignment) expectSetAside(kinds ...string) {
	c.t.Helper()
	c.wait("the log is released", func() bool { return c.former.ready && !c.former.hasReplica("t") })
	c.advance(5 * time.Second)
	var got []string
	for _, item := range c.former.broker.Directory().Quarantined() {
		got = append(got, item.Kind)
	}
	isStray := slices.Contains(kinds, storage.QuarantineStray)
	if !slices.Equal(got, kinds) || c.former.hasPreciousIn("-stray/") != isStray || c.logged("LAST COPY") != isStray {
		c.t.Errorf("set aside: got %q, want %q; log: %q", got, kinds, c.former.logs)
	}
}

func TestReassignedLogIsKeptIfItIsTheLastCopy(t *testing.T) {
	for name, harm := range map[string]func(lateReassignment){
		"the replicas have lost their disks": func(c lateReassignment) { c.restartReplicas(loseDisk, 3, 4) },
		"the replicas have other records at those offsets": func(c lateReassignment) {
			c.restartReplicas(loseDisk, 3, 4)
			c.advance(15 * time.Second)
			c.electUnclean("t")
			c.wait("a full ISR", func() bool { return len(c.nodes[0].partition("t").ISR) == 2 })
			c.advance(time.Second)
			c.produceAll("t", 0, 10)
		},
		"no read has found their corruption": func(c lateReassignment) { c.restartReplicas(flipPrecious, 3, 4) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newLateReassignment(t, killNode)
			harm(c)
			c.former.start()
			c.expectSetAside(storage.QuarantineStray)
		})
	}
}

func TestFencedBrokerKeepsTheLastCopy(t *testing.T) {
	c := newLateReassignment(t, func(n *node) { n.machine.Node.Pause() })
	c.restartReplicas(flipPrecious, 3, 4)
	c.former.machine.Node.Resume()
	c.expectSetAside(storage.QuarantineStray)
}

func TestReassignedLogIsDeletedIfItsRecordsExist(t *testing.T) {
	for name, change := range map[string]func(lateReassignment){
		"nothing has changed": func(lateReassignment) {},
		"broker 3 is corrupt": func(c lateReassignment) { c.restartReplicas(flipPrecious, 3) },
		"broker 4 is corrupt": func(c lateReassignment) { c.restartReplicas(flipPrecious, 4) },
		"a replica is down":   func(c lateReassignment) { c.stop(c.nodes[3]) },
		"the log was compacted": func(c lateReassignment) {
			c.alterConfig(topicResource, "t", "cleanup.policy", "compact", "internal.segment.bytes", "1024",
				"min.cleanable.dirty.ratio", "0")
			c.put("key", []byte("new"))
			c.compactRepeatedly()
			if slices.Contains(c.consume("t"), "old") {
				c.t.Fatal("the log was not compacted")
			}
		},
		"some records were deleted": func(c lateReassignment) {
			c.request(c.leader("t"), protocoltest.DeleteRecords("t", 0, 4, time.Minute))
			if got := c.leader("t").log("t").Start(); got != 4 {
				c.t.Fatalf("log start offset: got %d, want 4", got)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newLateReassignment(t, killNode)
			change(c)
			c.former.start()
			c.expectSetAside()
		})
	}
}

func TestUncommittedTailOfReassignedLogExpires(t *testing.T) {
	c := newLateReassignment(t, func(n *node) {
		c, follower := n.cluster, n.cluster.nodes[2]
		c.Network.Block(n.machine.Node, follower.machine.Node)
		if code := n.produceToLeaderAlone("t"); code != protocol.ErrNone {
			t.Fatal(code)
		}
		follower.crash(false) // so that the batch cannot arrive later
		n.crash(false)
		c.Network.Unblock(n.machine.Node, follower.machine.Node)
		follower.start()
		c.advance(15 * time.Second)
		c.electUnclean("t")
	})
	c.stop(c.nodes[3])
	c.former.start()
	c.expectSetAside(storage.QuarantineTail)
}

// awaitingReplicas returns a cluster whose former replica waits, because the current ones are down.
func awaitingReplicas(t *testing.T) lateReassignment {
	c := newLateReassignment(t, killNode)
	c.stop(c.nodes[2], c.nodes[3])
	c.former.start()
	c.wait("a warning", func() bool { return c.logged("1 reassigned partitions stay on this broker") })
	if !c.former.hasReplica("t") {
		t.Fatal("the log is gone")
	}
	return c
}

func TestReassignedLogAwaitsItsReplicas(t *testing.T) {
	t.Run("they return after a restart of the broker", func(t *testing.T) {
		c := awaitingReplicas(t)
		c.restartReplicas(func(*node) {}, 2)
		c.nodes[2].start()
		c.nodes[3].start()
		c.expectSetAside()
	})
	t.Run("the topic is deleted", func(t *testing.T) {
		c := awaitingReplicas(t)
		c.request(c.nodes[0], protocoltest.DeleteTopic("t", 0))
		c.advance(10 * time.Second)
		if d := c.former.broker.Directory(); d.Logs().Len() != 1 || len(d.Quarantined()) > 0 {
			t.Errorf("the deleted topic has left files: %q", c.former.machine.Disk.Files())
		}
	})
	t.Run("the partition is assigned to the broker again", func(t *testing.T) {
		c := awaitingReplicas(t)
		kept := c.former.log("t")
		c.reassign(c.nodes[0], "t", 2, 3)
		c.nodes[2].start()
		c.nodes[3].start()
		c.wait("the reassignment completes", func() bool { return slices.Equal(c.former.partition("t").Replicas, []int32{2, 3}) })
		c.advance(10 * time.Second)
		if c.former.log("t") != kept || !strings.Contains(fmt.Sprint(c.consume("t")), preciousValue) {
			t.Errorf("the replica has not continued its log: %q", c.former.logs)
		}
	})
}
