package blackbox

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// newSingleVoterCluster returns three nodes, of which only the first is a voter.
func newSingleVoterCluster(t *testing.T, configs ...config.Pair) *cluster {
	c := newNodes(t, 1, 3, configs...)
	for i, n := range c.nodes {
		n.setConfig("controller.quorum.voters", "1@"+c.Network.HostOf(c.nodes[0].machine.Node)+":9093")
		if i > 0 {
			n.setConfig("process.roles", "broker")
			n.setConfig("listeners", "PLAINTEXT://"+c.Network.HostOf(n.machine.Node)+":9092")
		}
		n.start()
	}
	c.awaitAllReady()
	return c
}

const preciousValue = "a precious value"

func (c *cluster) producePrecious() {
	c.wait("a record is acknowledged", func() bool { return c.produce("t", preciousValue) })
	c.advance(3 * time.Second)
}

// hasPreciousIn reports whether a file whose path contains the text has the value.
func (n *node) hasPreciousIn(text string) bool {
	return slices.ContainsFunc(n.machine.Disk.Files(), func(path string) bool {
		p, _ := n.machine.Disk.Bytes(path)
		return strings.Contains(path, text) && bytes.Contains(p, []byte(preciousValue))
	})
}

// A broker refuses to follow a restored controller. If a snapshot hides the divergence, it sets the
// topics aside that the controller lacks.
func TestARestoredControllerDeletesNoTopic(t *testing.T) {
	for _, how := range []string{"stop", "kill", "outgrown", "snapshot"} {
		c := newSingleVoterCluster(t)
		controller, n := c.nodes[0], c.nodes[1]
		backup := controller.machine.Disk.Snapshot()
		if how == "outgrown" { // the restored controller will use this epoch again
			c.restartWith(controller, func(*node) {})
		}
		c.createReplicatedTopic("t", controller, 3)
		c.producePrecious()
		if how == "stop" {
			c.stop(n)
		} else {
			n.crash(false)
		}
		c.nodes[2].crash(false)
		controller.crash(true)
		controller.machine.Disk.Restore(backup)
		if how == "snapshot" {
			controller.setConfig("metadata.log.max.record.bytes.between.snapshots", "3000")
		}
		controller.start()
		c.advance(15 * time.Second)
		for i := 0; (how == "outgrown" || how == "snapshot") && i < 80; i++ {
			c.createReplicatedTopic(fmt.Sprint("other", i), controller, 1)
		}
		n.start()
		c.advance(20 * time.Second)
		if how == "snapshot" && !(n.hasPreciousIn("-stray/") && c.logged("STRAY")) {
			t.Errorf("the topic was not set aside: %q %q", n.logs, n.failures)
		}
		if how != "snapshot" && (n.ready || !strings.Contains(fmt.Sprint(n.failures), "diverges")) {
			t.Errorf("%s: the broker follows the restored controller: %q", how, n.logs)
		}
	}
}

func TestCommittedRecordsAreSetAsideAfterACrash(t *testing.T) {
	c := newSingleVoterCluster(t)
	stale, n := c.nodes[1], c.nodes[2]
	c.request(n, protocoltest.CreateAssignedTopic("t", [][]int32{{n.id, stale.id}}))
	c.advance(time.Second)
	c.stop(stale)
	c.producePrecious()
	n.crash(false)
	stale.start()
	c.advance(15 * time.Second)
	c.electUnclean("t")
	c.advance(time.Second)
	n.start()
	c.advance(15 * time.Second)
	if !c.logged("DATA LOSS") || !n.hasPreciousIn("quarantine-committed-") {
		t.Fatalf("the truncation was not reported, or kept no copy: %q", n.logs)
	}
	describe := &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{}}
	if h := c.request(n, describe).(*protocol.DescribeLogDirsResponse).Results[0].Health; h == nil || h.Quarantined[0].Topic != "t" {
		t.Errorf("DescribeLogDirs: got %+v, want the copy", h)
	}

	c.producePrecious()
	n.crash(false)
	c.request(c.nodes[0], protocoltest.DeleteTopic("t", 0))
	n.start()
	if c.advance(15 * time.Second); n.hasPreciousIn("quarantine-") || c.logged("STRAY") {
		t.Errorf("the deleted topic has left files: %q", n.machine.Disk.Files())
	}
}
