package check

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
)

// ForgetUnsynced lowers what the checkers require of each partition to its synced records, before a
// blackout under durability=replicated. It calls forget with the first offset that may be lost.
// lostSince returns when the first such record of a topic was committed, or Never.
func (c *Checkers) ForgetUnsynced(forget func(p ledger.Partition, offset int64)) (lostSince func(topic string) task.Instant) {
	synced := make([]map[view.LogKey]record.Offset, len(c.Brokers))
	keys, alwaysSynced := make(map[string]view.LogKey), map[view.LogKey]bool{view.MetadataKey: true}
	for i, b := range c.Brokers {
		held, written := c.Recovery.ReadDisk(b, true), c.Recovery.ReadDisk(b, false)
		synced[i] = make(map[view.LogKey]record.Offset)
		for number, log := range held.Logs {
			key := view.LogKey{Topic: log.Topic, Partition: log.Partition}
			synced[i][key], keys[log.Name] = record.Offset(held.SyncedEnd(number, written)), key
			alwaysSynced[key] = alwaysSynced[key] || isTransactionalLog(log.Name)
		}
		if !c.IsCluster() { // a follower may learn of a deletion later
			c.Ledger.CheckDeletionsSynced(held)
		}
	}
	committedAt := c.Replicas.forgetUnsynced(synced, alwaysSynced)
	for _, p := range c.Ledger.Partitions() {
		key := keys[p.String()]
		if id, ok := c.Ledger.TopicID(p); ok { // several incarnations may have that name
			key = view.LogKey{Topic: id, Partition: p.Index}
		}
		end := int64(c.Replicas.Committed(key))
		if known := c.Ledger.End(p); end < known {
			c.Probe("unsynced-records-at-blackout")
			c.Trace(func() string { return fmt.Sprintf("%s may lose its unsynced offsets %d to %d", p, end, known-1) })
		}
		forget(p, end)
	}
	return func(topic string) task.Instant {
		since := task.Never
		for name, key := range keys {
			if at, ok := committedAt[key]; ok && topicOfLog(name) == topic {
				since = min(since, at)
			}
		}
		return since
	}
}

func topicOfLog(name string) string { return name[:strings.LastIndexByte(name, '-')] }

// isTransactionalLog reports whether the log has only batches that are synced before they are
// acknowledged (rule S24).
func isTransactionalLog(name string) bool {
	topic := topicOfLog(name)
	return topic == protocol.TransactionState.String() || topic == client.PaymentsTopic || topic == client.TotalsTopic
}

// forgetUnsynced lowers the commit points and durable ends. synced has the synced end offsets of
// each broker. It returns the results of lowerCommitPoint.
func (c *Replicas) forgetUnsynced(synced []map[view.LogKey]record.Offset, alwaysSynced map[view.LogKey]bool) map[view.LogKey]task.Instant {
	committedAt := make(map[view.LogKey]task.Instant)
	for key, committed := range c.committed {
		if end := c.syncedEnd(key, synced); end < committed.end && !alwaysSynced[key] {
			committedAt[key] = c.lowerCommitPoint(key, end)
		}
	}
	for i, b := range c.Brokers {
		for key, end := range c.of(b).durableEnds {
			if !alwaysSynced[key] {
				c.of(b).durableEnds[key] = min(end, synced[i][key])
			}
		}
	}
	return committedAt
}

// lowerCommitPoint releases the partition's records from the offset on. It returns when the first of
// them was committed, which only compound plans record, or Never.
func (c *Replicas) lowerCommitPoint(key view.LogKey, end record.Offset) task.Instant {
	c.committed[key] = commitPoint{end, -1, c.committed[key].committedInEpoch}
	c.copies.forgetFrom(key, end)
	times := c.commitTimes[key]
	first := slices.IndexFunc(times, func(t commitTime) bool { return t.end > end })
	if first < 0 {
		return task.Never
	}
	c.commitTimes[key] = times[:first]
	return times[first].at
}

// syncedEnd returns the offset up to which every replica that may be elected has synced the
// partition. That includes replicas that have caught up, because a pending change may add them to
// the ISR.
func (c *Replicas) syncedEnd(key view.LogKey, synced []map[view.LogKey]record.Offset) record.Offset {
	if !c.IsCluster() {
		return synced[0][key]
	}
	end, p := c.Committed(key), c.Partition(key)
	if p == nil {
		return 0 // the topic was deleted
	}
	for _, id := range p.Replicas {
		if b := c.Broker(id); !b.HasNewDisk && (p.IsInISROrELR(id) || c.of(b).durableEnds[key] >= c.Committed(key)) {
			end = min(end, synced[id-1][key])
		}
	}
	return end
}
