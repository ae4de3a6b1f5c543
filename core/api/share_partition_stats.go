package api

import "barnabas/core/share"

// QueueLook is what a share group knows of a partition that is led here.
type QueueLook struct {
	Group, Topic string
	Partition    int32
	share.Counts
	TriesMax int16
	Stuck    []share.Stuck // the first ones
}

// maxStuckRanges is how many ranges of stuck records are told of a partition.
const maxStuckRanges = 20

// Queues yields what share groups know of the partitions that are led here, while they have members.
func (h *Handlers) Queues(yield func(QueueLook) bool) {
	for _, all := range h.sharePartitions.byLog.All {
		for group, q := range all.All {
			if q.state == nil {
				continue
			}
			settings := q.config()
			row := QueueLook{Group: group, Topic: q.partition.Topic, Partition: q.partition.ID, Counts: q.state.Count(q.now()), TriesMax: settings.TriesMax}
			q.state.Stuck(q.now(), func(s share.Stuck) bool {
				row.Stuck = append(row.Stuck, s)
				return len(row.Stuck) < maxStuckRanges
			})
			if !yield(row) {
				return
			}
		}
	}
}
