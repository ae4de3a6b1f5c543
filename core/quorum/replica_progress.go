package quorum

import (
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// replicaProgress is the leader's record of a replica's fetches, for DescribeQuorum and voter
// changes. Its times are monotonic, so that a step of the wall clock neither delays nor hastens the
// replacement of a voter.
type replicaProgress struct {
	directory            protocol.UUID
	lastFetchArrival     task.Instant // Never before its first fetch in this quorum epoch
	lastCaughtUp         task.Instant // when it last had the leader's whole log in this epoch, or Never
	leaderEndAtLastFetch record.Offset
	endOffset            record.Offset    // the replica's last fetch offset
	connection           *wire.Connection // the connection of the last fetch
}

func newReplicaProgress() *replicaProgress {
	return &replicaProgress{lastFetchArrival: task.Never, lastCaughtUp: task.Never}
}

// timestampOf converts a past instant to the current wall clock, and Never to -1.
func (q *Quorum) timestampOf(at task.Instant) int64 {
	if at == task.Never {
		return -1
	}
	return int64(q.env.Clock.Wall()) - q.env.Loop.Now().Sub(at).Milliseconds()
}

func (q *Quorum) resetProgress() {
	q.voterProgress, q.observerProgress = ordered.Map[int32, *replicaProgress]{}, ordered.Map[int32, *replicaProgress]{}
}

// recordFetch records a replica's fetch. A replica that has reached the leader's end offset as of
// its previous fetch was caught up at that time.
func (q *Quorum) recordFetch(f raft.Fetch, c *wire.Connection) {
	all := &q.observerProgress
	if q.isVoter(f.Replica, f.Directory) {
		all = &q.voterProgress
	}
	seen := q.progressOf(all, f.Replica)
	if seen == nil {
		return
	}
	if p := q.peerOf(f.Replica); all == &q.voterProgress && p != nil && seen.connection != c {
		q.probeRelease(p.rpcClient, f.Replica) // only for its log line: an old voter's acknowledgments are valid
	}
	seen.directory, seen.connection = f.Directory, c
	now := q.env.Loop.Now()
	switch {
	case f.Offset >= q.log.End():
		seen.lastCaughtUp = now
	case f.Offset >= seen.leaderEndAtLastFetch:
		seen.lastCaughtUp = seen.lastFetchArrival
	}
	seen.lastFetchArrival, seen.leaderEndAtLastFetch, seen.endOffset = now, q.log.End(), f.Offset
}

// isLive reports whether a voter is this node, or has fetched recently over a connection that is
// still open. An idle voter fetches at least once per fetchWaitMax.
func (q *Quorum) isLive(id int32) bool {
	seen, ok := q.voterProgress.Get(id)
	return id == q.options.Self ||
		ok && !seen.connection.Closed() && q.env.Loop.Now().Sub(seen.lastFetchArrival) < 2*fetchWaitMax
}

// announceToDisconnected sends BeginEpoch to the voters whose fetch connection has recently closed.
// If they cannot reconnect, they soon elect another leader, which suspects this node's broker. This
// node must then learn of that leader in time to send it a heartbeat.
func (q *Quorum) announceToDisconnected() {
	for id, seen := range q.voterProgress.All {
		if seen.connection.Closed() && q.env.Loop.Now().Sub(seen.lastFetchArrival) < q.options.FetchTimeout {
			q.node.Announce(id)
		}
	}
}

// maxObservers bounds the observers that are tracked. An observer that has not fetched for
// observerExpiryMs is no longer described.
const (
	maxObservers     = 10_000
	observerExpiryMs = 5 * 60 * 1000
)

// progressOf returns or creates a replica's entry. It returns nil for an invalid ID, for this node,
// and if the table is full.
func (q *Quorum) progressOf(all *ordered.Map[int32, *replicaProgress], id int32) *replicaProgress {
	if seen, ok := all.Get(id); ok {
		return seen
	}
	if id < 0 || id == q.options.Self || all.Len() >= maxObservers {
		return nil
	}
	seen := newReplicaProgress()
	all.Set(id, seen)
	return seen
}

// NodesWith returns the voters and observers on which the record at the offset is durable. Requires:
// this node is the leader, and has appended that record.
func (q *Quorum) NodesWith(offset record.Offset) (ids []int32) {
	if q.log.DurableEnd() > offset {
		ids = append(ids, q.options.Self)
	}
	for _, v := range q.node.Voters() {
		if q.node.VoterEnd(v.ID) > offset {
			ids = append(ids, v.ID)
		}
	}
	for id, seen := range q.observerProgress.All {
		if seen.endOffset > offset {
			ids = append(ids, id)
		}
	}
	return ids
}
