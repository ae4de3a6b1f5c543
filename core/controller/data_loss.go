package controller

import (
	"fmt"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// DescribeDataLoss returns log lines for the data loss implied by records that are about to be
// appended: partitions that wait for a lost disk, and partitions that continue with records
// missing.
func (c *Controller) DescribeDataLoss(records []protocol.Record) (lines []string) {
	for _, r := range records {
		m, ok := r.Message.(*protocol.PartitionChangeRecord)
		if !ok {
			continue
		}
		p := c.image.Partition(m.TopicId, m.PartitionId)
		switch {
		case p == nil:
		case len(p.ISR)+len(p.ELR) > 0 && len(orCurrent(m.Isr, p.ISR))+len(orCurrent(m.EligibleLeaderReplicas, p.ELR)) == 0:
			last := orCurrent(m.LastKnownElr, p.LastKnownELR)
			lines = append(lines, fmt.Sprintf(
				"%s-%d has no leader: broker %d had the last complete replica, and returned with a new disk. The partition waits for the old disk, "+
					"or for an unclean election (barnabas cluster elect --unclean)", p.Topic, p.ID, last[len(last)-1]))
		case m.Leader > metadata.NoLeader && m.LeaderRecoveryState == leaderRecovering && c.newPartitionChange(p).allReplicasEmpty():
			lines = append(lines, fmt.Sprintf("%s-%d restarts empty: all of its replicas have new disks", p.Topic, p.ID))
		case m.Leader > metadata.NoLeader && m.LeaderRecoveryState == leaderRecovering:
			lines = append(lines, fmt.Sprintf("%s-%d continues with the log of broker %d after an unclean election: records that it lacks are lost", p.Topic, p.ID, m.Leader))
		}
	}
	return lines
}

// orCurrent returns a list from a change record, or the current list if the record leaves it
// unchanged.
func orCurrent(changed, was []int32) []int32 {
	if changed == nil {
		return was
	}
	return changed
}
