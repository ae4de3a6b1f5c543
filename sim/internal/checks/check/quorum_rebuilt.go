package check

import (
	"maps"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/violation"
)

// maxUnseenElections is how many elections of one partition an absent node is assumed to have seen
// beyond the survivors.
const maxUnseenElections = 1000

// RecordRebuiltPartition checks the epochs that recover-quorum has given a partition. The tool cannot
// know whether a node is absent, so it must always skip leader epochs (rule S31).
func (c *Checkers) RecordRebuiltPartition(before, after metadata.Partition) {
	if after.LeaderEpoch <= before.LeaderEpoch+maxUnseenElections {
		c.reportInternalf("LedInOldEpoch", "recover-quorum continues %s-%d in leader epoch %d after %d, "+
			"so the next leader may reuse an absent node's epoch",
			violation.Topic(after.Topic), violation.Index(after.ID), after.LeaderEpoch, before.LeaderEpoch)
	}
	c.updateModel(&after)
	if r := c.Replication; r != nil && r.image.Partition(after.TopicID, after.ID) != nil {
		r.image.Topic(after.TopicID).Partitions.Set(after.ID, &after)
		r.recordPartition(&after)
	}
}

// ForgetLostMetadata must be called when the committed metadata is replaced by that of a backup,
// whose log reuses the offsets from its end on.
func (c *Checkers) ForgetLostMetadata() {
	maps.DeleteFunc(c.Quorum.batchHashes, func(offset record.Offset, _ uint64) bool { return offset >= c.Image.End })
}
