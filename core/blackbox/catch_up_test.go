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
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// The tests in this file count the bytes that a replica of a compacted topic needs to catch up.

const (
	tableBatches, tableBatchKeys, tableValueBytes = 60, 10, 1000

	tableBytes = tableBatches * tableBatchKeys * tableValueBytes
	// tableRate is the replication throttle, in bytes per second.
	tableRate = 100_000
	// tableProducer writes transactions without a coordinator.
	tableProducer = 7
)

// table is a cluster of a controller and the brokers 2 to 4. The compacted topic t is on brokers 2 and 3,
// and its tombstones expire at once.
type table struct {
	*cluster
	leader, follower, spare *node
	isTransactional         bool // writes belong to a transaction of tableProducer
	isIdempotent            bool
	sequence                int32
}

// newTable throttles the given sides of replication: "leader", "follower", or none.
func newTable(t *testing.T, throttled ...string) *table {
	configs := []config.Pair{
		{Name: "controller.quorum.voters", Value: "1@n0:9093"},
		{Name: "log.cleaner.backoff.ms", Value: "100"},
		{Name: "min.insync.replicas", Value: "1"},
		{Name: "transaction.partition.verification.enable", Value: "false"},
		{Name: "metadata.log.max.record.bytes.between.snapshots", Value: "1000"},
	}
	topicConfigs := []string{
		"cleanup.policy", "compact", "delete.retention.ms", "0", "min.cleanable.dirty.ratio", "0",
		"internal.segment.bytes", "16384",
	}
	for _, side := range throttled {
		configs = append(configs, config.Pair{Name: side + ".replication.throttled.rate", Value: fmt.Sprint(tableRate)})
		topicConfigs = append(topicConfigs, side+".replication.throttled.replicas", "*")
	}
	c := newNodes(t, 1, 4, configs...)
	for _, n := range c.nodes {
		if n.id > 1 {
			n.setConfig("process.roles", "broker")
		}
		n.start()
	}
	c.awaitAllReady()
	c.mustSucceed(protocoltest.CreateAssignedTopic("t", [][]int32{{2, 3}}, topicConfigs...))
	c.advance(time.Second)
	return &table{cluster: c, leader: c.nodes[1], follower: c.nodes[2], spare: c.nodes[3]}
}

// write writes one batch, whose values repeat the letter.
func (c *table) write(letter string, keys ...string) {
	c.t.Helper()
	var attributes record.Attributes
	if c.isTransactional {
		attributes = record.TransactionalBatch
	}
	b := record.NewBuilder(nil, attributes, -1)
	if c.isTransactional || c.isIdempotent {
		b.SetProducer(tableProducer, 0, c.sequence)
		c.sequence += int32(len(keys))
	}
	for _, key := range keys {
		b.Append(0, []byte(key), []byte(strings.Repeat(letter, tableValueBytes)))
	}
	m := protocoltest.Produce("t", 0, b.Finish(0), 20*time.Second)
	if c.isTransactional {
		m.TransactionalId = protocol.String("writer")
	}
	response, _ := c.requestVersion(c.cluster.leader("t"), 9092, m, 9).(*protocol.ProduceResponse)
	if response == nil || response.Responses[0].PartitionResponses[0].ErrorCode != protocol.ErrNone {
		c.t.Fatalf("writing %s: %+v", keys, response)
	}
}

func (c *table) commit() {
	c.t.Helper()
	c.isTransactional = false
	m := &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{
		ProducerId: tableProducer, TransactionResult: true,
		Topics: []protocol.WritableTxnMarkerTopic{{Name: "t", PartitionIndexes: []int32{0}}},
	}}}
	response, _ := c.requestVersion(c.cluster.leader("t"), 9092, m, 1).(*protocol.WriteTxnMarkersResponse)
	if response == nil || response.Markers[0].Topics[0].Partitions[0].ErrorCode != protocol.ErrNone {
		c.t.Fatalf("writing the marker: %+v", response)
	}
}

// tableKeys returns the keys of a batch of fill.
func tableKeys(batch int) (keys []string) {
	for i := range tableBatchKeys {
		keys = append(keys, fmt.Sprint(batch, "-", i))
	}
	return keys
}

func (c *table) fill(letter string) {
	for batch := range tableBatches {
		c.write(letter, tableKeys(batch)...)
	}
}

// updateEachBatch replaces one record of each batch of fill.
func (c *table) updateEachBatch() {
	for batch := range tableBatches {
		c.write("u", tableKeys(batch)[0])
	}
}

// compact causes enough passes to purge the tombstones and markers that may be purged.
func (c *table) compact() {
	for range 6 {
		c.write("=", slices.Repeat([]string{"filler"}, tableBatchKeys)...)
		c.advance(time.Second)
	}
}

// bytesUntilInSync returns the bytes that all nodes send until the ISR has the node.
func (c *table) bytesUntilInSync(n *node) uint64 {
	c.t.Helper()
	before := c.Network.Sent
	c.wait("the replica is in sync", func() bool { return slices.Contains(c.nodes[0].partition("t").ISR, n.id) })
	return c.Network.Sent - before
}

// Compaction has changed the checksum of every batch that the follower has (rule S34).
func TestReturningReplicaFetchesAboutWhatItMissed(t *testing.T) {
	for _, name := range sample.Every(t, 3, []string{"plain", "idempotent", "emptied suffix"}) {
		t.Run(name, func(t *testing.T) {
			c := newTable(t)
			c.isIdempotent = name == "idempotent"
			c.fill("a")
			if name == "emptied suffix" {
				for range 2 * tableBatches {
					c.write("=", slices.Repeat([]string{"filler"}, tableBatchKeys)...)
				}
			}
			c.stop(c.follower)
			c.updateEachBatch()
			c.compact()
			c.follower.start()
			const missed = tableBytes/tableBatchKeys + tableBatchKeys*tableValueBytes
			if got, limit := c.bytesUntilInSync(c.follower), uint64(missed*7/4); got > limit {
				t.Errorf("sent bytes: got %d, want at most %d for %d missed", got, limit, missed)
			}
		})
	}
}

// fork gives the follower a log of other records than the leader's, in the same leader epoch. The
// follower is left stopped.
func (c *table) fork() {
	const topicResource = 2
	backups := make([]simdisk.Snapshot, len(c.nodes))
	restartAll := func(change func(i int, disk *simdisk.Machine)) {
		for i, n := range c.nodes {
			n.crash(false)
			change(i, n.machine.Disk)
		}
		// The order of the registrations decides the leader epoch, which must be the same both times.
		for _, n := range c.nodes {
			n.start()
			c.wait("the node is ready", func() bool { return n.ready })
		}
		c.awaitVerifiedISR("t")
	}
	restartAll(func(i int, disk *simdisk.Machine) { backups[i] = disk.Snapshot() })
	c.fill("a")
	c.advance(time.Second)
	c.follower.crash(false)
	forked := c.follower.machine.Disk.Snapshot()
	c.follower.start()
	metadataLog := func() *storage.Log { return c.nodes[0].broker.Directory().Find(protocol.MetadataTopicID(), 0) }
	forkedEnd := metadataLog().End()
	restartAll(func(i int, disk *simdisk.Machine) { disk.Restore(backups[i]) })
	c.fill("b")
	c.stop(c.follower)
	c.follower.machine.Disk.Restore(forked)
	// The follower would exit unless a snapshot replaced its forked metadata (rule S29).
	for i := 0; metadataLog().Start() <= forkedEnd; i++ {
		c.mustSucceed(protocoltest.IncrementalAlterConfigs(topicResource, "t", "retention.bytes", fmt.Sprint(1<<30+i)))
	}
}

func TestComparisonIsThrottled(t *testing.T) {
	for _, side := range []string{"leader", "follower"} {
		t.Run(side, func(t *testing.T) {
			c := newTable(t, side)
			c.fork()
			began, before := c.Kernel.Now(), c.Network.Sent
			c.follower.start()
			c.wait("the follower finds the fork", func() bool { return c.logged("OTHER HISTORY") })
			sent, took := c.Network.Sent-before, c.Kernel.Now().Sub(began)
			const burst = tableRate // a second's worth
			if limit := uint64(took.Seconds()*tableRate) + burst; sent < burst || sent > limit {
				t.Errorf("sent bytes in %v: got %d, want at least %d and at most %d", took, sent, burst, limit)
			}
		})
	}
}

// The headers of both histories are equal, and compaction has changed all of the leader's batches.
func TestForkIsFoundInCompactedBatches(t *testing.T) {
	c := newTable(t)
	c.fork()
	c.updateEachBatch()
	c.compact()
	c.follower.start()
	c.bytesUntilInSync(c.follower)
	if c.valuesAt(c.follower)["a"] > 0 || !c.logged("OTHER HISTORY") {
		t.Error("the follower has kept the records of the other history")
	}
}

// valuesAt makes the node the only replica, and counts its values by their letter.
func (c *table) valuesAt(n *node) map[string]int {
	c.t.Helper()
	c.mustSucceed(protocoltest.Reassign("t", 0, []int32{n.id}, time.Minute))
	c.wait("the replica leads", func() bool { return c.cluster.leader("t") == n })
	counts := map[string]int{}
	for _, value := range c.consume("t") {
		counts[value[:min(len(value), 1)]]++
	}
	return counts
}

// copyHalf purges a tombstone at the end of the log, and lets the spare broker copy half of that log.
func (c *table) copyHalf() {
	c.t.Helper()
	c.put("deleted", nil)
	c.compact()
	c.mustSucceed(protocoltest.Reassign("t", 0, []int32{3, 2, 4}, time.Minute))
	c.wait("half of the log is copied", func() bool {
		log := c.spare.broker.Directory().Find(c.leader.partition("t").TopicID, 0)
		return log != nil && log.Bytes() > tableBytes/2
	})
	if end := c.spare.log("t").End(); c.leader.purgedEnd() <= end || c.follower.purgedEnd() <= end {
		c.t.Fatalf("purged ends: got %d and %d, want more than %d", c.leader.purgedEnd(), c.follower.purgedEnd(), end)
	}
}

// Rule S33.
func TestUnfinishedCopyContinues(t *testing.T) {
	for name, interrupt := range sample.EveryKey(t, 3, map[string]func(*table){
		"election":   func(c *table) { c.stop(c.leader) },
		"restart":    func(c *table) { c.stop(c.spare); c.spare.start() },
		"power loss": func(c *table) { c.spare.crash(true); c.spare.start() },
	}) {
		for _, isTransactional := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, in a transaction: %t", name, isTransactional), func(t *testing.T) {
				c := newTable(t, "follower")
				c.isTransactional = isTransactional
				c.fill("a")
				if isTransactional {
					c.commit()
				}
				c.copyHalf()
				interrupt(c)
				if got, limit := c.bytesUntilInSync(c.spare), uint64(tableBytes*9/10); got > limit || c.logged("copied again") {
					t.Errorf("sent bytes: got %d, want at most %d and no new copy", got, limit)
				}
				if got, want := c.valuesAt(c.spare)["a"], tableBatches*tableBatchKeys; got != want {
					t.Errorf("values: got %d, want %d", got, want)
				}
			})
		}
	}
}

func TestUnfinishedCopyStartsOverIfItHasADeletedKey(t *testing.T) {
	c := newTable(t, "follower")
	c.write("d", "deleted later")
	c.fill("a")
	c.copyHalf()
	c.stop(c.spare)
	c.put("deleted later", nil)
	c.compact()
	c.spare.start()
	c.bytesUntilInSync(c.spare)
	if got := c.valuesAt(c.spare)["d"]; got != 0 {
		t.Errorf("values of the deleted key: got %d, want 0", got)
	}
}

// The marker is below the copy's clean end, but the leader removes it with the transaction's last record.
func TestUnfinishedCopyStartsOverIfItsTransactionHasNoMarker(t *testing.T) {
	c := newTable(t, "follower")
	c.isTransactional = true
	c.fill("a")
	c.commit()
	c.isIdempotent = true
	c.write("b", "the producer's last batch")
	c.isIdempotent = false
	c.copyHalf()
	c.stop(c.spare)
	c.fill("b")
	c.compact()
	c.spare.start()
	c.bytesUntilInSync(c.spare)
	if first := c.spare.log("t").TransactionStart(tableProducer); first >= 0 {
		t.Errorf("the transaction from offset %d is still open", first)
	}
}
