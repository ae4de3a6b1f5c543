package group

import (
	"cmp"
	"slices"

	"barnabas/core/protocol"
)

// Kafka's defaults for how often members report task offsets, and for the lag at which a warm-up
// task has caught up.
const (
	taskOffsetIntervalMs  = 60_000
	acceptableRecoveryLag = 10_000
)

// updateTaskOffsets notes the changelog offsets that a member reports, for StreamsGroupDescribe. As
// in Kafka, they are not persisted and do not affect the assignment. Null means unchanged.
func (c *streamsGroup) updateTaskOffsets(m *streamsMember, r *protocol.StreamsGroupHeartbeatRequest) {
	if r.TaskOffsets != nil {
		m.taskOffsets = c.knownTaskOffsets(r.TaskOffsets)
	}
	if r.TaskEndOffsets != nil {
		m.taskEndOffsets = c.knownTaskOffsets(r.TaskEndOffsets)
	}
}

// knownTaskOffsets keeps at most one offset for each task of the topology, which bounds their memory.
func (c *streamsGroup) knownTaskOffsets(reported []protocol.StreamsGroupHeartbeatTaskOffset) (all []protocol.StreamsGroupDescribeTaskOffset) {
	l := c.configureTopology()
	for _, o := range reported {
		if s := l.subtopology(o.SubtopologyId); s != nil && o.Partition >= 0 && o.Partition < s.numTasks {
			all = append(all, protocol.StreamsGroupDescribeTaskOffset(o))
		}
	}
	byTask := func(a, b protocol.StreamsGroupDescribeTaskOffset) int {
		return cmp.Or(cmp.Compare(a.SubtopologyId, b.SubtopologyId), cmp.Compare(a.Partition, b.Partition))
	}
	slices.SortStableFunc(all, byTask)
	return slices.Clone(slices.CompactFunc(all, func(a, b protocol.StreamsGroupDescribeTaskOffset) bool { return byTask(a, b) == 0 }))
}
