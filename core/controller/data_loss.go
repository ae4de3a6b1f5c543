package controller

import (
	"fmt"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// LogDataLoss logs the data loss implied by records that are about to be appended: partitions that
// wait for a lost disk, and partitions that continue with records missing.
func (c *Controller) LogDataLoss(to event.Logger, records []protocol.Record) {
	log := event.NewBatch(to)
	defer log.End()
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
			event.ControllerAwaitingDisk.Logf(log,
				"%s has no leader: broker %d had the last complete replica, and returned with a new disk. The partition waits for the old disk, "+
					"or for an unclean election (barnabas cluster elect --unclean)", partitionName(p), last[len(last)-1])
		case m.Leader > metadata.NoLeader && c.image.HasOnlyReplicaDisk(p):
		case m.Leader > metadata.NoLeader && m.LeaderRecoveryState == leaderRecovering && c.newPartitionChange(p).allReplicasEmpty():
			event.ControllerPartitionEmptied.Logf(log, "%s restarts empty: all of its replicas have new disks", partitionName(p))
		case m.Leader > metadata.NoLeader && m.LeaderRecoveryState == leaderRecovering:
			event.ControllerUncleanElection.Logf(log,
				"%s continues with the log of broker %d after an unclean election: records that it lacks are lost", partitionName(p), m.Leader)
		}
	}
}

func partitionName(p *metadata.Partition) string { return fmt.Sprintf("%s-%d", p.Topic, p.ID) }

// orCurrent returns a list from a change record, or the current list if the record leaves it
// unchanged.
func orCurrent(changed, was []int32) []int32 {
	if changed == nil {
		return was
	}
	return changed
}
