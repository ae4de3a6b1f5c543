package api

import "barnabas/core/share"

// SharePartitionStats is a snapshot of a share partition on this broker.
type SharePartitionStats struct {
	Group, Topic string
	Partition    int32
	share.Counts
	TriesMax int16
	Stuck    []share.Stuck // at most maxStuckRanges

	DeadLetterError string // why the next dead letter cannot be written, or ""
}

// maxStuckRanges bounds the ranges of stuck records reported per share partition.
const maxStuckRanges = 20

// SharePartitions iterates over the loaded share partitions. They are loaded only while they have
// members.
func (h *Handlers) SharePartitions(yield func(SharePartitionStats) bool) {
	for _, all := range h.sharePartitions.byLog.All {
		for group, q := range all.All {
			if q.state != nil && !yield(q.stats(group)) {
				return
			}
		}
	}
}

// stats returns a snapshot of a loaded share partition.
func (q *sharePartition) stats(group string) SharePartitionStats {
	row := SharePartitionStats{
		Group: group, Topic: q.partition.Topic, Partition: q.partition.ID,
		Counts: q.state.Counts(q.now()), TriesMax: q.config().DeliveryLimit, DeadLetterError: q.lastDeadLetterError,
	}
	q.state.Stuck(q.now(), func(s share.Stuck) bool {
		row.Stuck = append(row.Stuck, s)
		return len(row.Stuck) < maxStuckRanges
	})
	return row
}
