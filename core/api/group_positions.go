package api

import (
	"barnabas/core/group"
	"barnabas/core/internal/backlog"
	"barnabas/core/share"
)

// ScanPositions visits the positions of the groups and share partitions that this broker coordinates,
// for its metrics. It calls pause, which may wait, between groups. A shard that resigns meanwhile is
// reported with its last state.
func (h *Handlers) ScanPositions(pause func(), visit func(backlog.Position)) {
	var groups []*group.Groups
	for s := range h.groups.All {
		groups = append(groups, s.Machine())
	}
	var shares []*share.Coordinator
	for s := range h.shareCoordinator.All {
		shares = append(shares, s.Machine())
	}
	for _, s := range groups {
		s.ScanPositions(pause, visit)
	}
	for _, s := range shares {
		s.ScanStates(pause, func(key share.Key, state share.State) {
			topic := h.image().Topic(key.Topic)
			if topic == nil {
				return
			}
			p := backlog.Position{Group: key.Group, Topic: topic.Name, Partition: key.Partition, Offset: backlog.NoOffset, IsShare: true}
			if state.Start >= 0 {
				p.Offset, p.Completed = int64(state.Start), int64(max(state.CompleteCount, 0))
			}
			visit(p)
		})
	}
}
