package core

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// ControllerMetrics describes a node's controller. The counters cover the changes that the node has
// proposed while it was active, so their sums over all nodes count each change once.
type ControllerMetrics struct {
	IsActive bool
	Epoch    int32 // of the metadata quorum

	Elections, UncleanElections int64 // of partition leaders
	ISRShrinks, ISRExpands      int64
}

// count counts records that are about to be applied to the image.
func (m *ControllerMetrics) count(image *metadata.Image, records []protocol.Record) {
	for _, r := range records {
		change, ok := r.Message.(*protocol.PartitionChangeRecord)
		if !ok {
			continue
		}
		p := image.Partition(change.TopicId, change.PartitionId)
		if p == nil {
			continue
		}
		switch {
		case change.Leader <= metadata.NoLeader:
		case change.LeaderRecoveryState > 0 && !image.HasOnlyReplicaDisk(p):
			m.Elections++
			m.UncleanElections++
		case change.Leader != p.Leader:
			m.Elections++
		}
		if change.Isr != nil && len(metadata.Except(p.ISR, change.Isr)) > 0 {
			m.ISRShrinks++
		}
		if len(metadata.Except(change.Isr, p.ISR)) > 0 {
			m.ISRExpands++
		}
	}
}
