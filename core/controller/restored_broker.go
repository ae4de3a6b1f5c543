package controller

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

// SkipRestoredEpochs returns the records that begin a new history for each partition whose committed
// records only this broker had, because its directory has returned to an earlier state (rule S64).
func (c *Controller) SkipRestoredEpochs(broker int32, now env.Timestamp) (records []protocol.Record) {
	isOther := func(id int32) bool { return id != broker }
	for _, p := range c.partitionsOf(broker) {
		hasCompleteReplica := slices.ContainsFunc(p.ISR, isOther) || slices.ContainsFunc(p.ELR, isOther)
		if !hasCompleteReplica && !protocol.IsInternal(p.Topic) {
			records = append(records, c.image.AppendPartitionHistory(p, int64(now)))
		}
	}
	return records
}
