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
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

const (
	metadataDir     = "data/__cluster_metadata-0"
	metadataSegment = metadataDir + "/00000000000000000000.log"
	repairTopics    = 60
)

// newRepairCluster returns a cluster with several blocks of metadata, and a record that only
// broker 1 has. The given nodes trim their metadata logs.
func newRepairCluster(t *testing.T, count int, trimming ...int) *cluster {
	c := newNodes(t, 1, count, config.Pair{Name: "scrub.bytes.per.second", Value: "1000000"})
	for _, n := range c.nodes {
		if slices.Contains(trimming, int(n.id)) {
			n.setConfig("metadata.log.max.record.bytes.between.snapshots", "3000")
		}
		n.start()
	}
	c.awaitAllReady()
	for i := range repairTopics {
		c.createAssigned(fmt.Sprint("t", i), 1)
	}
	if !c.produce("t0", "only copy") {
		t.Fatal("produce failed")
	}
	return c
}

func (n *node) flip(path string, position int64) {
	if !n.machine.Disk.Flip(path, position) {
		n.cluster.t.Fatalf("broker %d has no byte %d in %s", n.id, position, path)
	}
}

func (n *node) flipMetadata() { n.flip(metadataSegment, 2000*int64(n.id)) }

func (n *node) flipSnapshots() {
	for _, name := range n.machine.Disk.Names(metadataDir) {
		if strings.HasSuffix(name, ".checkpoint") {
			n.flip(metadataDir+"/"+name, 200)
		}
	}
}

// newestSnapshot returns the path of the node's newest metadata snapshot.
func (n *node) newestSnapshot() string {
	isOther := func(name string) bool { return !strings.HasSuffix(name, ".checkpoint") }
	return metadataDir + "/" + slices.Max(slices.DeleteFunc(n.machine.Disk.Names(metadataDir), isOther))
}

func (n *node) removeMetadata() {
	for _, name := range n.machine.Disk.Names(metadataDir) {
		n.machine.Disk.Remove(metadataDir + "/" + name)
	}
	if !n.machine.Disk.Remove(metadataDir) {
		n.cluster.t.Fatal("the directory was not removed")
	}
}

func (c *cluster) checkMetadataRepaired() {
	c.t.Helper()
	c.awaitAllReady()
	c.wait("a repair", func() bool { return c.logged("REPAIRED") })
	for _, n := range c.nodes {
		c.wait("an intact log", func() bool { return !n.broker.Directory().Find(protocol.MetadataTopicID(), 0).IsCorrupt() })
		if got := n.broker.Image().Topics.Len(); got != repairTopics || len(n.failures) > 0 {
			c.t.Fatalf("broker %d: topics: got %d, want %d; failures: %q", n.id, got, repairTopics, n.failures)
		}
	}
	if got := c.consume("t0"); !slices.Equal(got, []string{"only copy"}) {
		c.t.Fatalf("records: got %q", got)
	}
}

// The ACLs that would deny the request may be in the part of the log that is not applied yet.
func TestNodeThatAwaitsRepairServesOnlySuperUsers(t *testing.T) {
	c := newRepairCluster(t, 3, 1)
	n := c.nodes[0]
	n.setConfig("metadata.log.max.record.bytes.between.snapshots", "100000000")
	c.stop(n)
	n.start()
	c.awaitAllReady()
	for i := range repairTopics {
		c.createAssigned(fmt.Sprint("after-the-snapshot-", i), 1)
	}
	c.stop(c.nodes...)
	n.flipAt("after-the-snapshot-0")
	n.setConfig("authorizer.class.name", config.StandardAuthorizer)
	n.setConfig("allow.everyone.if.no.acl.found", "true")
	n.start()
	c.advance(time.Second)
	m := protocol.NewFetchRequest()
	m.Repair = []byte{0}
	response, _ := c.requestAt(n, 9093, m).(*protocol.FetchResponse)
	if n.broker.Image().End == 0 || response == nil || response.ErrorCode != protocol.ErrClusterAuthorizationFailed {
		t.Errorf("with the metadata up to offset %d: got %+v, want a denial", n.broker.Image().End, response)
	}
}

// The metadata is loaded again after a repair. By then the image holds a snapshot, and cannot go back
// to older files.
func TestSnapshotIsLostWhileNodeAwaitsRepair(t *testing.T) {
	const snapshotBytes = "metadata.log.max.record.bytes.between.snapshots"
	flip := func(n *node) { n.flip(n.newestSnapshot(), 200) }
	remove := func(n *node) { n.machine.Disk.Remove(n.newestSnapshot()) }
	for _, test := range sample.Every(t, 4, []struct {
		name     string
		trimming []int
		lose     func(*node)
	}{
		{"the only one is corrupt", nil, flip},
		{"the only one is removed", nil, remove},
		{"the newer one is corrupt", []int{1}, flip},
		{"the newer one is removed", []int{1}, remove},
	}) {
		t.Run(test.name, func(t *testing.T) {
			c := newRepairCluster(t, 3, test.trimming...)
			n := c.nodes[0]
			for _, bytes := range []string{"12000", "100000000"} { // writes at most one snapshot, and then no more
				c.restartWith(n, func(n *node) { n.setConfig(snapshotBytes, bytes) })
				c.advance(time.Second)
			}
			for i := range repairTopics {
				c.createAssigned(fmt.Sprint("after-the-snapshot-", i), 1)
			}
			c.stop(c.nodes...)
			n.flipAt("after-the-snapshot-0")
			n.start()
			c.wait("a warning", func() bool { return c.logged("waiting for the voters to repair") })
			test.lose(n)
			c.nodes[1].start()
			c.nodes[2].start()
			for range 2 { // the second start has only the files
				c.wait("the start ends", func() bool { return n.ready || len(n.failures) > 0 })
				if got := n.broker.Image().Topics.Len(); got != 2*repairTopics || len(n.failures) > 0 {
					t.Fatalf("topics: got %d, want %d; failures: %q", got, 2*repairTopics, n.failures)
				}
				n.crash(true)
				n.start()
			}
		})
	}
}

func TestTransientSnapshotErrorNeedsNoLeader(t *testing.T) {
	c := newRepairCluster(t, 3, 1)
	c.stop(c.nodes...)
	n := c.nodes[0]
	fault := n.machine.Disk.Fail(simdisk.Of(simdisk.OpReadAt), "0*.checkpoint", c.Kernel.Now().Add(5*time.Second), 1)
	n.start()
	c.nodes[1].start()
	c.wait("the start", func() bool { return n.ready })
	if fault.Fired == 0 {
		t.Error("no read failed")
	}
}

// No leader can be elected until the corrupt voter votes.
func TestTrimmedMetadataIsRepairedWithoutALeader(t *testing.T) {
	for _, test := range []struct {
		name          string
		trimming      []int
		corrupt       func(*node)
		restartsDonor bool // it then applies nothing above its newest snapshot
	}{
		{"a flipped bit", []int{2, 3}, (*node).flipMetadata, false},
		{"a flipped bit and a restarted donor", []int{2, 3}, (*node).flipMetadata, true},
		{"a range that ends above the donor's snapshot", []int{2, 3}, (*node).removeMetadata, true},
		{"snapshots that the donor lacks", []int{1}, (*node).flipSnapshots, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newRepairCluster(t, 3, test.trimming...)
			victim, donor, absent := c.nodes[0], c.nodes[1], c.nodes[2]
			c.stop(victim)
			test.corrupt(victim)
			absent.crash(true)
			if test.restartsDonor {
				donor.crash(true)
				donor.start()
			}
			c.advance(10 * time.Second) // a leader resigns
			victim.start()
			c.wait("the corrupt voter starts", func() bool { return victim.ready })
			if !c.logged("a voter's snapshot replaces") {
				t.Error("the repair has used no snapshot")
			}
			absent.start()
			c.checkMetadataRepaired()
		})
	}
}

func TestMetadataIsRepairedAtStartup(t *testing.T) {
	for _, test := range sample.Every(t, 3, []struct {
		name     string
		trimming []int
		victims  int
		corrupt  func(*node)
	}{
		{"a flipped bit", nil, 1, (*node).flipMetadata},
		{"another bit on each voter", nil, 3, (*node).flipMetadata},
		{"a range that the others have trimmed", []int{2, 3}, 1, (*node).flipMetadata},
		{"the directories of a majority", nil, 2, (*node).removeMetadata},
		{"a directory with snapshots", []int{1, 2, 3}, 1, (*node).removeMetadata},
		{"snapshots that the others lack", []int{1}, 1, (*node).flipSnapshots},
	}) {
		t.Run(test.name, func(t *testing.T) {
			c := newRepairCluster(t, 3, test.trimming...)
			victims := c.nodes[:test.victims]
			c.stop(victims...)
			for _, n := range victims {
				test.corrupt(n)
				n.start()
			}
			c.checkMetadataRepaired()
			for _, n := range c.nodes {
				n.crash(true)
				n.start()
			}
			c.checkMetadataRepaired()
		})
	}
}

func TestMetadataIsRepairedWhileRunning(t *testing.T) {
	c := newRepairCluster(t, 3)
	c.restartWith(c.nodes[0], func(*node) {})
	c.nodes[0].flipMetadata()
	c.checkMetadataRepaired()
}

// Without a leader nothing is applied, so the scrubber finds the corruption ahead of the state machine.
func TestApplyingWaitsForMetadataRepair(t *testing.T) {
	c := newRepairCluster(t, 3)
	c.stop(c.nodes...)
	c.nodes[0].start()
	c.advance(time.Second)
	c.nodes[0].flipMetadata()
	c.wait("the scrubber finds the corruption", func() bool { return c.logged("DAMAGED") })
	c.advance(3500 * time.Millisecond) // lets the repair back off for longer than an election takes
	c.nodes[1].start()
	c.nodes[2].start()
	c.checkMetadataRepaired()
}

func TestMetadataRepairWaitsForTheVoters(t *testing.T) {
	c := newRepairCluster(t, 3)
	c.stop(c.nodes...)
	c.nodes[0].flipMetadata()
	c.nodes[0].start()
	c.wait("a warning", func() bool { return c.logged("waiting for the voters to repair") })
	if took := c.stop(c.nodes[0]); took > 5*time.Second {
		t.Errorf("the stop took %v", took)
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.checkMetadataRepaired()
}

func TestSoleVoterWithCorruptMetadataNamesTheWayOut(t *testing.T) {
	c := newRepairCluster(t, 1)
	n := c.nodes[0]
	c.stop(n)
	n.flipMetadata()
	n.start()
	c.wait("the start fails", func() bool { return len(n.failures) > 0 })
	if got := n.failures[0]; !strings.Contains(got, "are corrupt") || !strings.Contains(got, "recover-quorum") {
		t.Errorf("error: got %q, want the offsets and the command", got)
	}
}

// No voter has the corrupt range any more, and no further record follows (rule S17).
func TestIdleClusterTrimsCorruptMetadata(t *testing.T) {
	for name, trimming := range map[string][]int{"a sole voter": nil, "a follower": {2, 3}} {
		t.Run(name, func(t *testing.T) {
			c := newRepairCluster(t, 1+len(trimming), trimming...)
			n := c.nodes[0]
			c.restartWith(n, func(*node) {})
			c.advance(5 * time.Second)
			n.flipMetadata()
			c.wait("the scrubber finds the corruption", func() bool { return c.logged("DAMAGED") })
			c.wait("an intact log", func() bool { return !n.broker.Directory().Find(protocol.MetadataTopicID(), 0).IsCorrupt() })
			n.crash(true)
			n.start()
			c.awaitAllReady()
			if got := n.broker.Image().Topics.Len(); got != repairTopics {
				t.Errorf("topics: got %d, want %d", got, repairTopics)
			}
		})
	}
}

func TestRepairWithACorruptClusterIDNamesTheWayOut(t *testing.T) {
	c := newRepairCluster(t, 3)
	n := c.nodes[0]
	c.stop(n)
	n.flipMetadata()
	toggleClusterID := func() {
		n.machine.Disk.Rewrite("data/meta.properties", func(p []byte) []byte {
			id := p[bytes.Index(p, []byte("cluster.id="))+len("cluster.id="):]
			slices.Reverse(id[:8])
			return p
		})
	}
	toggleClusterID()
	n.start()
	c.wait("the advice", func() bool { return c.logged("meta.properties may be corrupt: correct it") })
	c.stop(n)
	toggleClusterID()
	n.start()
	c.checkMetadataRepaired()
}
