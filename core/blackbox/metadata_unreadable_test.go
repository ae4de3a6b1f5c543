package blackbox

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// crashWithJournaledMetadata kills node 1 when some of its metadata is only in the journal, before
// the point at which replay begins. It returns the block with one of those records.
func crashWithJournaledMetadata(t *testing.T, nodes int) (*cluster, simdisk.Target) {
	const topic = "only-in-the-journal"
	c := newCluster(t, 1, nodes)
	c.awaitAllReady()
	n := c.nodes[0]
	c.createAssigned(topic, int32(nodes))
	c.advance(100 * time.Millisecond)
	for range 2 { // a start writes checkpoints, but no partition log
		n.crash(false)
		n.start()
		c.awaitAllReady()
	}
	n.crash(false)
	for _, path := range n.machine.Disk.Files() {
		p, _ := n.machine.Disk.Bytes(path)
		if at := bytes.Index(p, []byte(topic)); at >= 0 && strings.HasSuffix(path, ".segment") {
			return c, simdisk.Target{Path: path, Block: at / env.BlockBytes}
		}
	}
	t.Fatal("the journal lacks the topic's record")
	return nil, simdisk.Target{}
}

func TestUnreadableMetadataInTheJournalIsRepaired(t *testing.T) {
	c, block := crashWithJournaledMetadata(t, 3)
	n := c.nodes[0]
	n.machine.Disk.Unreadable(block)
	n.start()
	c.wait("the start ends", func() bool { return n.ready || len(n.failures) > 0 })
	if len(n.failures) > 0 || !c.logged("REPAIRED") || n.broker.Image().Topics.Len() != 1 {
		t.Errorf("got failures %q and the log %q, want a repair", n.failures, n.logs)
	}
}

func TestSoleVoterWithUnreadableMetadataInTheJournalNamesTheWayOut(t *testing.T) {
	c, block := crashWithJournaledMetadata(t, 1)
	n := c.nodes[0]
	n.machine.Disk.Unreadable(block)
	n.start()
	c.wait("the start fails", func() bool { return len(n.failures) > 0 })
	if got := n.failures[0]; !strings.Contains(got, block.Path) || !strings.Contains(got, "recover-quorum") {
		t.Errorf("error: got %q, want the file and the command", got)
	}
}

func TestUnreadableMetadataDirectoryNamesTheWayOut(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	n := c.nodes[0]
	c.stop(n)
	n.machine.Disk.Fail(simdisk.Of(simdisk.OpList), "__cluster_metadata-0", task.Never, 1)
	n.start()
	c.wait("the start fails", func() bool { return len(n.failures) > 0 })
	if got := fmt.Sprint(n.failures); !strings.Contains(got, metadataDir) || !strings.Contains(got, "an empty directory") {
		t.Errorf("errors: got %s, want the directory and a way out", got)
	}
}
