package check

import (
	"fmt"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/clients/client"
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
	committedAt := c.Obligations.LoseUnsynced(synced, alwaysSynced)
	for key := range committedAt {
		c.Copies.forgetFrom(key, c.Obligations.Committed(key))
	}
	for _, p := range c.Ledger.Partitions() {
		key := keys[p.String()]
		if id, ok := c.Ledger.TopicID(p); ok { // several incarnations may have that name
			key = view.LogKey{Topic: id, Partition: p.Index}
		}
		end := int64(c.Obligations.Committed(key))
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
