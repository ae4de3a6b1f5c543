package check

import "barnabas/core/metadata"

// maxUnseenElections is how many elections of one partition an absent node is assumed to have seen
// beyond the survivors.
const maxUnseenElections = 1000

// RecordRebuiltEpochs continues the committed metadata with the epochs that recover-quorum chose. The
// tool cannot know whether a node is absent, so it must always skip leader epochs (rule S31).
func (c *Checkers) RecordRebuiltEpochs(rebuilt *metadata.Image) {
	adoptEpochs(c.Image, rebuilt, func(before, after *metadata.Partition) {
		if after.LeaderEpoch <= before.LeaderEpoch+maxUnseenElections {
			c.reportInternalf("LedInOldEpoch", "recover-quorum continues %s-%d in leader epoch %d after %d, "+
				"so the next leader may reuse an absent node's epoch", after.Topic, after.ID, after.LeaderEpoch, before.LeaderEpoch)
		}
	})
	if r := c.Replication; r != nil {
		adoptEpochs(&r.image, rebuilt, func(_, after *metadata.Partition) { r.recordPartition(after) })
	}
}

// adoptEpochs gives each partition of the image the epochs that it has in the rebuilt one.
func adoptEpochs(image, rebuilt *metadata.Image, onChange func(before, after *metadata.Partition)) {
	for _, t := range rebuilt.Topics.All {
		for id, p := range t.Partitions.All {
			if before := image.Partition(t.ID, id); before != nil {
				after := *before
				after.LeaderEpoch, after.PartitionEpoch = p.LeaderEpoch, p.PartitionEpoch
				image.Topic(t.ID).Partitions.Set(id, &after)
				onChange(before, &after)
			}
		}
	}
}
