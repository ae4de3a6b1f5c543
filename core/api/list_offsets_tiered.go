package api

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// remoteWaitLimit returns how long the request's lookups may wait for the object store (KIP-1075).
func (h *Handlers) remoteWaitLimit(r *wire.Request, m *protocol.ListOffsetsRequest) tier.WaitLimit {
	timeout := time.Duration(m.TimeoutMs) * time.Millisecond
	if timeout <= 0 {
		timeout = h.options.Settings().Duration("remote.list.offsets.request.timeout.ms")
	}
	return tier.WaitLimit{Deadline: h.env.Loop.Now().Add(timeout), IsCanceled: r.Closed}
}

// operationFor returns the ACL operation that a lookup requires. A follower asks where to bootstrap
// from, and a broker need not have any permission but ClusterAction.
func (l *listOffsetsOp) operationFor(timestamp int64) Operation {
	isTierBoundary := timestamp <= timestampEarliestLocal
	if l.isFollower && isTierBoundary && l.handlers.AllowsCluster(l.request, OperationClusterAction) {
		return OperationClusterAction
	}
	return OperationDescribe
}

// findTieredEnd finds the last uploaded offset, or the first that is pending upload. Neither exists
// for a topic without tiered storage.
func (l *listOffsetsOp) findTieredEnd(p *replica.Partition, timestamp int64, row *protocol.ListOffsetsPartitionResponse) {
	if !p.Log.Config().Tiered && p.Log.Start() == p.Log.LocalStart() {
		return
	}
	l.pending++
	l.handlers.env.Loop.Go("find the tiered end", func(t *task.Task) {
		end, err := l.handlers.options.Tier.AwaitTieredEnd(t, p, l.wait)
		switch _, leaderEpoch := p.Leader(); {
		case err != nil:
			setSearchError(p, row, err)
		case timestamp == timestampEarliestPendingTiers:
			row.Offset, row.LeaderEpoch = int64(end), epochAt(p, end, leaderEpoch)
		case end > p.Log.Start():
			row.Offset, row.LeaderEpoch = int64(end-1), epochAt(p, end-1, leaderEpoch)
		}
		l.finish()
	})
}
