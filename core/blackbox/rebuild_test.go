package blackbox

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim/simdisk"
)

// newCrashedBroker returns node 1, whose segments have five records of topic t, and its journal a sixth.
func newCrashedBroker(t *testing.T, nodes int) *node {
	c := newClusterOfOneVoter(t, nodes)
	n := c.nodes[0]
	c.createAssigned("t", 1)
	c.produceAll("t", 0, 5)
	c.stop(n)
	n.crash(false)
	n.start()
	c.awaitAllReady()
	c.produceAll("t", 5, 6)
	n.crash(false)
	return n
}

func (n *node) removeFiles(prefix string) {
	for _, path := range n.machine.Disk.Files() {
		if strings.HasPrefix(path, prefix) {
			n.machine.Disk.Remove(path)
		}
	}
}

func (n *node) requestRebuild() {
	n.removeFiles("data/journal-")
	_ = n.machine.Disk.Create("data/rebuild-journal", nil) // it may exist
}

func (n *node) expectStartError(want string) {
	n.cluster.t.Helper()
	n.start()
	n.cluster.wait("the start fails", func() bool { return len(n.failures) > 0 })
	if got := n.failures[0]; !strings.Contains(got, want) {
		n.cluster.t.Fatalf("start error: got %q, want %q", got, want)
	}
	n.crash(false)
	n.failures = nil
}

// The power also fails at many points of the rebuild.
func TestSingleBrokerRebuildsItsJournal(t *testing.T) {
	for delay, isComplete := time.Duration(0), false; !isComplete; delay += 100*time.Microsecond + delay/8 {
		n := newCrashedBroker(t, 1)
		c := n.cluster
		n.removeFiles("data/journal-")
		n.expectStartError("barnabas rebuild-journal")
		n.requestRebuild()
		n.start()
		c.advance(delay)
		n.crash(true)
		isComplete = !slices.Contains(n.machine.Disk.Files(), "data/rebuild-journal")
		if !isComplete {
			n.requestRebuild()
		}
		n.start()
		c.awaitAllReady()
		c.produceAll("t", 6, 7)
		if got, want := strings.Join(c.consume("t"), " "), "0 1 2 3 4 6"; got != want {
			t.Fatalf("power loss after %v: got records %q, want %q", delay, got, want)
		}
		if id, epoch := n.broker.Image().NextProducerID, n.partition("t").LeaderEpoch; id < 1<<32 || epoch < 1000 {
			t.Fatalf("power loss after %v: producer ID %d or leader epoch %d may have been used", delay, id, epoch)
		}
	}
}

// Each rebuild is interrupted once. A hole in the metadata log ends it, so the later topic is set aside.
func TestRebuildUsesTheIntactCommits(t *testing.T) {
	for delay, isComplete := time.Duration(0), false; !isComplete; delay += 500*time.Microsecond + delay/4 {
		c := newClusterOfOneVoter(t, 1)
		n := c.nodes[0]
		c.createAssigned("t", 1)
		c.produceAll("t", 0, 2)
		c.produce("t", "destroyed")
		c.createAssigned("destroyed", 1)
		c.createAssigned("later", 1)
		c.produceAll("later", 0, 1)
		c.produceAll("t", 2, 4)
		n.crash(false)
		n.machine.Disk.Rewrite("data/journal-0000000001.segment", func(p []byte) []byte {
			clear(p[:4096])
			return []byte(strings.ReplaceAll(string(p), "destroyed", "DESTROYED"))
		})
		n.expectStartError("barnabas rebuild-journal")
		_ = n.machine.Disk.Create("data/rebuild-journal", nil) // otherwise the start fails
		n.start()
		c.advance(delay)
		n.crash(true)
		isComplete = !slices.Contains(n.machine.Disk.Files(), "data/rebuild-journal")
		n.start()
		c.awaitAllReady()
		c.produceAll("t", 4, 5)
		if got, want := strings.Join(c.consume("t"), " "), "0 1 2 3 4"; got != want {
			t.Fatalf("power loss after %v: got records %q, want %q", delay, got, want)
		}
		c.wait("the later topic is set aside", func() bool {
			return slices.ContainsFunc(n.machine.Disk.Files(), func(f string) bool { return strings.HasPrefix(f, "data/later-0.") })
		})
	}
}

func TestRebuildIsRejected(t *testing.T) {
	n := newCrashedBroker(t, 2)
	if err := n.machine.Disk.Create("data/rebuild-journal", nil); err != nil {
		t.Fatal(err)
	}
	n.expectStartError("not the only voter and the only broker")
	n.requestRebuild()
	files := n.machine.Disk.Files()
	n.expectStartError("not the only voter and the only broker")
	if got := n.machine.Disk.Files(); !slices.Equal(got, files) {
		t.Errorf("files: got %s, want %s", got, files)
	}
	n.removeFiles("data/__cluster_metadata-0/")
	n.expectStartError("no topic is known")
}

func TestRebuildDoesNotBlameKafkaForAMisdirectedBlock(t *testing.T) {
	n := newCrashedBroker(t, 1)
	foreign, _ := n.machine.Disk.Bytes("data/t-0/00000000000000000000.log")
	n.machine.Disk.Rewrite("data/__cluster_metadata-0/00000000000000000000.log", func([]byte) []byte { return foreign })
	n.requestRebuild()
	n.expectStartError("cannot replay __cluster_metadata")
}

// No CRC covers the leader epoch, and no later batch contradicts that of the last one.
func TestImportRejectsALeaderEpochAheadOfTheMetadata(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	c.createAssigned("t", 1)
	c.produceAll("t", 0, 1)
	c.stop(n)
	n.crash(false)
	n.removeFiles("data/journal-")
	n.removeFiles("data/t-0/leader-epoch-checkpoint")
	n.machine.Disk.Rewrite("data/t-0/00000000000000000000.log", func(p []byte) []byte {
		const epochAt = 12
		p[epochAt+2] ^= 1
		return p
	})
	n.expectStartError("t-0 has leader epoch 256, but the metadata has only reached")
	n.expectStartError("barnabas rebuild-journal")
	n.requestRebuild()
	for end := 2; end <= 3; end++ {
		n.start()
		c.awaitAllReady()
		c.produceAll("t", end-1, end)
		if got := c.consume("t"); len(got) != end {
			t.Fatalf("got the records %q, want %d", got, end)
		}
		c.stop(n)
		n.crash(false)
	}
}

// The second batch has only zeros in that block, so its checksum holds without the block. The rebuild
// copies it to a new segment, where consumers can read it.
func TestRebuildCopiesABatchFromAnUnreadableBlock(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	c.createAssigned("t", 1)
	c.produceAll("t", 0, 1)
	c.produce("t", string(make([]byte, 10_000)))
	c.stop(n)
	n.crash(false)
	n.machine.Disk.Unreadable(simdisk.Target{Path: "data/t-0/00000000000000000000.log", Block: 1})
	n.requestRebuild()
	n.start()
	c.awaitAllReady()
	if got := c.consume("t"); len(got) != 2 || got[1] != string(make([]byte, 10_000)) {
		t.Errorf("got %d records, want both unchanged", len(got))
	}
}

// A start that fails on one of these files advises a rebuild, which must therefore not need the file.
func TestRebuildNeedsNoOtherFileOfTheDirectory(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	c.createAssigned("t", 1)
	c.produceAll("t", 0, 2)
	c.stop(n)
	n.crash(false)
	n.requestRebuild()
	for _, file := range n.machine.Disk.Files() {
		if path.Dir(file) == "data" && file != "data/meta.properties" {
			n.machine.Disk.Unreadable(simdisk.Target{Path: file})
		}
	}
	for range 2 {
		n.start()
		c.awaitAllReady()
		if got, want := strings.Join(c.consume("t"), " "), "0 1"; got != want {
			t.Errorf("records: got %q, want %q", got, want)
		}
		c.stop(n)
		n.crash(false)
	}
}

// A start from the partition logs must not continue the history if they have lost their ends.
func TestImportOfShortenedLogsAdvisesARebuild(t *testing.T) {
	for _, log := range []string{"__cluster_metadata-0", "u-0"} {
		c := newClusterOfOneVoter(t, 1)
		n := c.nodes[0]
		for _, topic := range []string{"t", "u"} {
			c.createAssigned(topic, 1)
			c.produceAll(topic, 0, 2)
		}
		for i := range 40 { // until a snapshot has both topics
			c.createAssigned(fmt.Sprint("other-", i), 1)
		}
		c.stop(n)
		n.crash(false)
		n.removeFiles("data/journal-")
		for _, file := range n.machine.Disk.Files() {
			if path.Dir(file) == "data/"+log && path.Ext(file) == ".log" {
				n.machine.Disk.Remove(file)
			}
		}
		n.expectStartError("barnabas rebuild-journal")
		n.requestRebuild()
		n.start()
		c.awaitAllReady()
		c.produceAll("t", 2, 3)
		if got, want := strings.Join(c.consume("t"), " "), "0 1 2"; got != want {
			t.Errorf("without the segments of %s: got records %q, want %q", log, got, want)
		}
	}
}

func TestRebuildNamesTheDirectoryIDOfTheMetadata(t *testing.T) {
	n := newCrashedBroker(t, 1)
	line := regexp.MustCompile(`directory\.id=.*`)
	var original string
	n.machine.Disk.Rewrite("data/meta.properties", func(p []byte) []byte {
		original = string(line.Find(p))
		return line.ReplaceAll(p, []byte("directory.id=BBBBBBBBBBBBBBBBBBBBBA"))
	})
	n.requestRebuild()
	n.expectStartError(original)
	n.machine.Disk.Rewrite("data/meta.properties", func(p []byte) []byte { return line.ReplaceAll(p, []byte(original)) })
	n.start()
	n.cluster.awaitAllReady()
}

// The journal is damaged after a clean stop, but has the only copy of the metadata.
func TestRebuildAfterAFailedStartWithoutTheJournal(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	c.createAssigned("t", 1)
	c.produceAll("t", 0, 5)
	c.stop(n)
	disk, journal := n.machine.Disk, make(map[string][]byte)
	for _, path := range disk.Files() {
		switch {
		case strings.HasSuffix(path, ".segment"):
			journal[path], _ = disk.Bytes(path)
		case strings.HasSuffix(path, ".checkpoint"):
			disk.Remove(path)
		case strings.Contains(path, "__cluster_metadata") && strings.HasSuffix(path, ".log"):
			disk.Rewrite(path, func(p []byte) []byte { return bytes.Repeat([]byte{0xff}, len(p)) })
		}
	}
	n.expectStartError("move them back and run barnabas rebuild-journal")
	n.removeFiles("data/journal-")
	n.expectStartError("journal")
	n.requestRebuild()
	for path, p := range journal {
		_ = disk.Create(path, p) // the name is free
	}
	n.start()
	c.awaitAllReady()
	if got := len(c.consume("t")); got != 5 {
		t.Errorf("records: got %d, want 5", got)
	}
}
