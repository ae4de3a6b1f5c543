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
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/wire"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// flipAt flips a bit where a segment file of the stopped node has the text.
func (n *node) flipAt(text string) {
	for _, path := range n.machine.Disk.Files() {
		p, _ := n.machine.Disk.Bytes(path)
		if at := bytes.Index(p, []byte(text)); at >= 0 && strings.HasSuffix(path, ".log") {
			n.machine.Disk.Flip(path, int64(at))
			return
		}
	}
	n.cluster.t.Fatalf("no segment of broker %d has %q", n.id, text)
}

// atCoordinator sends a request to each running broker, until code says that one has served it.
func atCoordinator[R protocol.Message](c *cluster, m protocol.Message, code func(R) protocol.Error) (response R, ok bool) {
	for range 20 {
		for _, n := range c.nodes {
			if !n.ready {
				continue
			}
			if response, ok = c.requestVersion(n, 9092, m, 7).(R); ok && code(response) == protocol.ErrNone {
				return response, true
			}
		}
		c.advance(time.Second)
	}
	return response, false
}

func (c *cluster) commitOffset(topic string, offset int64, metadata string) {
	row := protocol.OffsetCommitRequestPartition{CommittedOffset: offset, CommittedMetadata: protocol.String(metadata)}
	m := protocoltest.OffsetCommit("g", topic, row)
	if _, ok := atCoordinator(c, m, func(r *protocol.OffsetCommitResponse) protocol.Error { return r.Topics[0].Partitions[0].ErrorCode }); !ok {
		c.t.Fatal("the commit failed")
	}
}

// committedOffset returns the group's offset, or -1 if no coordinator serves it.
func (c *cluster) committedOffset(topic string) int64 {
	m := protocoltest.OffsetFetch("g", topic, 0)
	if r, ok := atCoordinator(c, m, func(r *protocol.OffsetFetchResponse) protocol.Error { return r.ErrorCode }); ok {
		return r.Topics[0].Partitions[0].CommittedOffset
	}
	return -1
}

// The two running replicas have a corrupt commit. The coordinator waits for the third, and skips
// the commit only if that lacks it too.
func TestCoordinatorWaitsForTheLastCopy(t *testing.T) {
	for _, hasCopy := range []bool{true, false} {
		c := newCluster(t, 1, 3, config.Pair{Name: "offsets.topic.num.partitions", Value: "1"})
		c.awaitAllReady()
		c.createTopic("t", c.nodes[0])
		c.createTopic("other", c.nodes[0])
		c.request(c.nodes[0], &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"g"}})
		c.commitOffset("t", 100, "")
		c.commitOffset("t", 900, "the newest commit")
		for range 2 { // checkpoints have a copy of the last block
			c.commitOffset("other", 1, strings.Repeat("x", 4000))
		}
		for i, n := range slices.Backward(c.nodes) {
			if c.stop(n); i < 2 || !hasCopy {
				n.flipAt("the newest commit")
			}
		}
		c.nodes[0].start()
		c.nodes[1].start()
		if got := c.committedOffset("t"); got != -1 || !c.logged("cannot replay offset 1") {
			t.Errorf("without the third replica: got offset %d, want a coordinator that waits", got)
		}
		c.nodes[2].start()
		want := map[bool]int64{true: 900, false: 100}[hasCopy]
		if got := c.committedOffset("t"); got != want || c.logged("NO COPY: offsets 1 to 1") == hasCopy {
			t.Errorf("got offset %d, want %d; NO COPY was logged: %t", got, want, c.logged("NO COPY"))
		}
	}
}

func TestOnlyReplicaRecoversFromTransientReadErrors(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	c.createAssigned("t", 1)
	for range 5 {
		c.produce("t", strings.Repeat("x", 8000))
	}
	c.stop(n)
	n.start()
	c.awaitAllReady()
	n.machine.Disk.Fail(simdisk.Of(simdisk.OpReadAt), "*.log", c.Kernel.Now().Add(20*time.Second), 1)
	c.requestVersion(n, 9092, protocoltest.Fetch("t", 0, 0), 12)
	c.wait("the records are offline", n.log("t").IsCorrupt)
	c.wait("the records are online again", func() bool { return !n.log("t").IsCorrupt() })
	if got := len(c.consume("t")); got != 5 {
		t.Errorf("records: got %d, want 5", got)
	}
}

// Only a clean stop puts all records into the partition logs, so only then is the advice lossless.
func TestAdviceForMissingJournalSegments(t *testing.T) {
	for _, isClean := range []bool{true, false} {
		c := newClusterOfOneVoter(t, 1)
		n := c.nodes[0]
		c.createAssigned("t", 1)
		c.produceAll("t", 0, 5)
		startWithout := func(suffix string) {
			n.crash(false)
			for _, path := range n.machine.Disk.Files() {
				if strings.Contains(path, "journal-") && strings.HasSuffix(path, suffix) {
					n.machine.Disk.Remove(path)
				}
			}
			n.start()
		}
		if isClean {
			c.stop(n)
		}
		startWithout(".segment")
		c.wait("the start fails", func() bool { return len(n.failures) > 0 })
		if got := n.failures[0]; strings.Contains(got, "move all journal-* files") != isClean {
			t.Fatalf("clean stop: %t: got the error %q", isClean, got)
		}
		if isClean {
			startWithout(".checkpoint")
			c.awaitAllReady()
			if got := len(c.consume("t")); got != 5 {
				t.Errorf("records: got %d, want 5", got)
			}
		}
	}
}

func TestSoleVoterStartsAfterTransientReadErrors(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	for i := range 40 { // checkpoints have a copy of the last block
		c.createAssigned(strings.Repeat("t", i+1), 1)
	}
	c.stop(n)
	errors := n.machine.Disk.Fail(simdisk.Of(simdisk.OpReadAt), "data/__cluster_metadata-0/*.log", c.Kernel.Now().Add(time.Hour), 1)
	n.start()
	c.wait("the start fails", func() bool { return len(n.failures) > 0 })
	c.advance(time.Second)
	n.crash(false)
	errors.End()
	n.failures = nil
	n.start()
	c.awaitAllReady()
	if !c.logged("REPAIRED") || !c.produce("t", "last") {
		t.Errorf("the metadata has not returned: %q", n.logs)
	}
}

// The leader loses a compacted segment, of which the ELR member has all but the uncommitted end.
func TestLeaderYieldsIfACompactedRangeHasOnlyAPartialCopy(t *testing.T) {
	t.Run("two replicas", func(t *testing.T) { yieldToPartialCopy(t, 2) })
	t.Run("a third replica stays down", func(t *testing.T) { yieldToPartialCopy(t, 3) })
}

func yieldToPartialCopy(t *testing.T, replicas int16) {
	c := newCluster(t, 1, 5, config.Pair{Name: "min.insync.replicas", Value: "2"},
		config.Pair{Name: "log.cleanup.policy", Value: "compact"})
	c.awaitAllReady()
	c.request(c.nodes[0], protocoltest.CreateTopic("t", 1, replicas))
	produce := func(acks int16, value string) {
		t.Helper()
		leader, b := c.leader("t"), record.NewBuilder(nil, 0, -1)
		b.Append(0, []byte(value), []byte(value))
		m := protocoltest.Produce(leader.partition("t").TopicID, 0, b.Finish(0), 5*time.Second)
		m.Acks = acks
		response := c.request(leader, m).(*protocol.ProduceResponse)
		if code := response.Responses[0].PartitionResponses[0].ErrorCode; code != protocol.ErrNone {
			t.Fatalf("producing %.20q: %v", value, code)
		}
	}
	produce(-1, "committed")
	leader := c.leader("t")
	follower := c.nodes[leader.partition("t").Replicas[1]-1]
	for _, id := range leader.partition("t").Replicas[2:] {
		c.stop(c.nodes[id-1])
	}
	c.stop(follower)
	produce(1, strings.Repeat("x", 4000)) // checkpoints have a copy of only the last block
	c.stop(leader)
	if !leader.machine.Disk.Remove("data/t-0/00000000000000000000.log") {
		t.Fatal("the leader has no segment file")
	}
	for _, n := range []*node{leader, follower} {
		n.start()
		c.advance(20 * time.Second)
	}
	produce(-1, "later")
	if got, want := c.consume("t"), []string{"committed", "later"}; !slices.Equal(got, want) {
		t.Errorf("records: got %.20q, want %q", got, want)
	}
}

// corruptSecondBatch restarts the node with a flipped bit at offset 1 of a topic from fillForRepair.
func (n *node) corruptSecondBatch() {
	n.cluster.stop(n)
	n.flipAt("batch-1-")
	n.setConfig("scrub.bytes.per.second", "1000000")
	n.start()
	n.cluster.awaitAllReady()
}

func (c *cluster) fillForRepair(topic string) {
	for i := range 20 {
		c.produce(topic, fmt.Sprintf("batch-%d-%8000s", i, ""))
	}
}

// The controller elects no replica that reports corruption, but the repair may need a leader.
func TestCorruptionOfDeletedRecordsIsNotReported(t *testing.T) {
	c := newClusterOfOneVoter(t, 1)
	n := c.nodes[0]
	c.createAssigned("t", 1)
	c.fillForRepair("t")
	n.corruptSecondBatch()
	c.wait("the corruption is reported", func() bool { return len(n.broker.Replicas().CorruptReplicas()) > 0 })
	c.request(n, protocoltest.DeleteRecords("t", 0, 2, time.Second))
	if !n.log("t").IsCorrupt() {
		t.Fatal("the corrupt range is gone, so the test is vacuous")
	}
	if got := n.broker.Replicas().CorruptReplicas(); len(got) > 0 {
		t.Errorf("corrupt replicas: got %+v, want none", got)
	}
}

func TestBatchThatTheOtherReplicaHasEvictedIsRepairedFromTheStore(t *testing.T) {
	c := newNodes(t, 1, 3,
		config.Pair{Name: "remote.log.storage.system.enable", Value: "true"},
		config.Pair{Name: "remote.log.storage.url", Value: "file:///store"},
		config.Pair{Name: "remote.log.manager.task.interval.ms", Value: "1000"})
	leader, follower := c.nodes[0], c.nodes[1]
	leader.setConfig("internal.log.segment.bytes", "32768") // the follower has only an active segment
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	c.request(leader, protocoltest.CreateAssignedTopic("t", [][]int32{{1, 2}},
		"remote.storage.enable", "true", "local.retention.bytes", "1"))
	c.fillForRepair("t")
	c.wait("the leader evicts the batch", func() bool { return leader.log("t").LocalStart() > 1 })
	follower.corruptSecondBatch()
	c.wait("the repair from the store", func() bool { return c.logged("REPAIRED") })
	if l := follower.log("t"); l.IsCorrupt() || l.LocalStart() != 0 {
		t.Errorf("got corrupt ranges %v and local start %d, want none and 0", l.CorruptRanges(), l.LocalStart())
	}
}

// Before it fetches, a follower may have to read its log: to set a tail aside (rule S26), or to compare
// its last batch (rule S34). Neither must wait for the end of a repair.
func TestFollowerFetchesDuringItsRepair(t *testing.T) {
	removeAll := func(n *node) { n.removeFiles("data/t-0/") }
	flipEvery := func(step int) func(*node) {
		return func(n *node) {
			for i := 0; i < 390; i += step {
				n.machine.Disk.Flip("data/t-0/00000000000000000000.log", int64(i*16072+8000))
			}
		}
	}
	for _, tc := range sample.Every(t, 4, []struct {
		name, segmentBytes string
		damage             func(*node)
	}{
		{"a missing segment", "1073741824", removeAll},
		{"many missing segments", "1048576", removeAll},
		{"a hole before intact batches", "1073741824", flipEvery(1)},
		{"many holes", "1073741824", flipEvery(2)},
	}) {
		for _, hasTail := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, diverging tail %t", tc.name, hasTail), func(t *testing.T) {
				c := newNodes(t, 1, 3, config.Pair{Name: "log.segment.bytes", Value: tc.segmentBytes})
				c.expectFetchDuringRepair(tc.damage, hasTail)
			})
		}
	}
}

func (c *cluster) expectFetchDuringRepair(damage func(*node), hasTail bool) {
	limits := simhook.Knobs{}.With(simhook.KnobScanBytes, 32<<10)
	limits[simhook.KnobWritebackBytes], limits[simhook.KnobSequentialRead] = 4096, 4096 // one batch per patch
	for _, n := range c.nodes {
		n.limits = limits
		n.start()
	}
	c.awaitAllReady()
	c.createAssigned("t", 2, 1, 3)
	follower := c.nodes[1]
	for range 400 {
		c.produce("t", strings.Repeat("x", 16000))
	}
	if hasTail {
		for _, other := range c.machinesExcept(follower) {
			c.Network.Block(follower.machine.Node, other.Node)
		}
		if code := follower.produceToLeaderAlone("t"); code != protocol.ErrNone {
			c.t.Fatalf("appending the tail: %v", code)
		}
	}
	c.stop(follower)
	damage(follower)
	if hasTail {
		for _, other := range c.machinesExcept(follower) {
			c.Network.Unblock(follower.machine.Node, other.Node)
		}
	}
	c.produceAll("t", 0, 2)
	for _, n := range []*node{c.nodes[0], c.nodes[2]} { // they forget the checksums of all but their last batch
		c.stop(n)
		n.start()
		c.wait("the broker is ready", func() bool { return n.ready })
	}
	end := c.leader("t").log("t").End()
	follower.setConfig("scrub.bytes.per.second", "1000000000") // finds the flipped bits
	network, repairRequests := follower.intercept(), 0
	network.holdsIf = func(request []byte) bool {
		r, fetch := protocol.NewReader(request, 1<<20), protocol.NewFetchRequest()
		h, err := protocol.DecodeRequestHeader(r)
		if err != nil || h.RequestApiKey != protocol.KeyFetch || h.ClientId != protocol.String(wire.ClientFetcher) {
			return false
		}
		fetch.Decode(r, h.RequestApiVersion)
		if len(fetch.Repair) > 0 {
			repairRequests++
		}
		return len(fetch.Repair) == 0
	}
	follower.start()
	c.wait("the repair is under way", func() bool { return repairRequests > 10 })
	network.release()
	c.wait("the follower catches up", func() bool { return follower.ready && follower.log("t").End() == end })
	if !follower.log("t").IsCorrupt() {
		c.t.Errorf("the follower has caught up, but not during its repair; log: %q", follower.logs)
	}
	c.wait("the repair", func() bool { return !follower.log("t").IsCorrupt() })
}
