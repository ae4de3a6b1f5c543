package blackbox

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol/protocoltest"
)

// A range stays marked as corrupt until it is read again (rule S12).
func TestRecoverQuorumReadsCorruptRangesAgain(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	c.createAssigned("orders", 1)
	c.createAssigned("wide", 1)
	c.mustSucceed(protocoltest.CreatePartitions("wide", 100, time.Minute)) // the journal keeps the last block
	c.stop(n)
	n.crash(false)
	replace := func(old, with string) {
		n.machine.Disk.Rewrite("data/__cluster_metadata-0/00000000000000000000.log", func(p []byte) []byte {
			return []byte(strings.Replace(string(p), old, with, 1))
		})
	}
	for _, file := range n.machine.Disk.Files() {
		if strings.HasPrefix(file, "data/__cluster_metadata-0/") && strings.HasSuffix(file, ".checkpoint") {
			n.machine.Disk.Remove(file)
		}
	}
	replace("orders", "ORDERS")
	n.start()
	c.advance(time.Minute) // a checkpoint stores the range
	if len(n.failures) == 0 {
		t.Fatal("the start has not noticed the corruption")
	}
	n.crash(false)
	n.failures = nil
	replace("ORDERS", "orders")
	n.recoverQuorum()
	n.start()
	c.awaitAllReady()
	if n.broker.Image().Topics.At("orders") == nil {
		t.Error("the topic is lost, although its records are intact")
	}
}

// Static voters are read from the start of the last epoch, which may precede the snapshot.
func TestRecoverQuorumReadsTheVotersAgain(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	c.createAssigned("wide", 1)
	c.mustSucceed(protocoltest.CreatePartitions("wide", 100, time.Minute))
	c.advance(time.Minute) // a snapshot covers the first batch
	c.stop(n)
	n.crash(false)
	flip := func() {
		n.machine.Disk.Rewrite("data/__cluster_metadata-0/00000000000000000000.log", func(p []byte) []byte {
			p[70] ^= 1
			return p
		})
	}
	flip()
	n.start()
	c.advance(time.Minute)
	if len(n.failures) == 0 {
		t.Fatal("the start has not noticed the corruption")
	}
	n.crash(false)
	n.failures = nil
	flip()
	if err := n.recoverQuorum().Err; err != nil {
		t.Errorf("the intact log was read only in part: %v", err)
	}
}
