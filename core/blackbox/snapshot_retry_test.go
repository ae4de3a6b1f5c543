package blackbox

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/sim/simdisk"
)

// failSnapshotOnce fails the nodes' snapshot writes until one has logged that. It then lets much
// less time pass than the usual backoff of a minute.
func (c *cluster) failSnapshotOnce(nodes ...*node) {
	c.t.Helper()
	for _, n := range nodes {
		n.machine.Disk.Inject(simdisk.Rule{
			Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "0*.checkpoint*", Effect: simdisk.FailPartly, Error: env.ErrNoSpace,
		})
	}
	c.wait("a snapshot fails", func() bool { return c.logged("cannot write a metadata snapshot") })
	for _, n := range nodes {
		n.machine.Disk.EndFaults()
	}
	c.advance(30 * time.Second)
}

func TestSnapshotThatAnotherNodeNeedsIsRetriedSoon(t *testing.T) {
	c := newRepairCluster(t, 3, 1)
	n := c.nodes[0]
	c.stop(n)
	n.flipSnapshots()
	n.start()
	c.failSnapshotOnce(c.nodes[1:]...)
	if !n.ready {
		t.Error("the node still waits for the leader's snapshot")
	}
}

func TestSnapshotThatReplacesCorruptMetadataIsRetriedSoon(t *testing.T) {
	c := newRepairCluster(t, 1)
	n := c.nodes[0]
	c.restartWith(n, func(*node) {}) // writes the log back
	n.flipMetadata()
	c.failSnapshotOnce(n)
	if l := n.broker.Directory().Find(protocol.MetadataTopicID(), 0); l.Start() == 0 {
		t.Errorf("the metadata log still has the corrupt ranges %v", l.CorruptRanges())
	}
}
