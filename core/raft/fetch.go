package raft

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// HandleFetch answers a replica that asks for the log, and notes what it has.
func (n *Node) HandleFetch(f Fetch) FetchResponse {
	a := n.PeekFetch(f)
	i := slices.IndexFunc(n.replicas, func(r replicaState) bool { return r.voter.Is(f.Replica, f.Directory) })
	if a.Error != protocol.ErrNone || i < 0 {
		return a
	}
	r := &n.replicas[i]
	r.ticksSinceFetch = 0
	if !a.Diverges && !a.NeedsSnapshot {
		r.endOffset = f.Offset
		n.advanceCommitted()
		a.HighWatermark = n.highWatermarkForReplicas()
	}
	return a
}

// PeekFetch says what Fetch would answer, and changes nothing: for a replica that has waited for news.
func (n *Node) PeekFetch(f Fetch) FetchResponse {
	a := FetchResponse{Epoch: n.state.Epoch, Leader: n.state.LeaderID, HighWatermark: -1}
	switch {
	case f.Epoch < n.state.Epoch:
		a.Error = protocol.ErrFencedLeaderEpoch
	case f.Epoch > n.state.Epoch:
		a.Error = protocol.ErrUnknownLeaderEpoch
	case n.role != Leader:
		a.Error = protocol.ErrNotLeaderOrFollower
	case n.needsSnapshot(f):
		a.NeedsSnapshot = true
	case f.Offset > 0 && f.LastEpoch >= 0:
		epoch, end := n.log.EpochEnd(f.LastEpoch)
		if epoch < 0 {
			a.Error = protocol.ErrOffsetOutOfRange // no replica of this log has an epoch that its leader does not know
		} else if epoch != f.LastEpoch || end < f.Offset {
			a.Diverges, a.DivergingEpoch, a.DivergingEnd = true, epoch, end
		}
	case f.Offset > n.log.End():
		a.Error = protocol.ErrOffsetOutOfRange
	}
	if a.Error == protocol.ErrNone {
		a.HighWatermark = n.highWatermarkForReplicas()
	}
	return a
}

// needsSnapshot says whether the replica misses records from before this log's start. Those that it has there may be others than this log
// had; the epoch of the last one tells.
func (n *Node) needsSnapshot(f Fetch) bool {
	start, before := n.log.Start(), n.log.EpochBeforeStart()
	return f.Offset < start || start > 0 && (f.Offset == start && f.LastEpoch != before || f.LastEpoch < before)
}

// HandleFetchSnapshot says whether a replica may be sent a part of a snapshot, and notes that it lives.
func (n *Node) HandleFetchSnapshot(epoch, replica int32, directory protocol.UUID) protocol.Error {
	switch {
	case epoch < n.state.Epoch:
		return protocol.ErrFencedLeaderEpoch
	case epoch > n.state.Epoch:
		return protocol.ErrUnknownLeaderEpoch
	case n.role != Leader:
		return protocol.ErrNotLeaderOrFollower
	}
	for i := range n.replicas {
		if r := &n.replicas[i]; r.voter.Is(replica, directory) {
			r.ticksSinceFetch = 0
		}
	}
	return protocol.ErrNone
}

// OnSnapshotChunk notes that the leader of the epoch has sent a part of its snapshot.
func (n *Node) OnSnapshotChunk(epoch int32) {
	if n.role == Follower && n.state.Epoch == epoch {
		n.ticks, n.hasFetchedFromLeader = 0, true
	}
}

// OnSnapshotInstalled says that the log begins with a snapshot now, which has committed records only. Requires: this node does not lead.
func (n *Node) OnSnapshotInstalled(end record.Offset) { n.committed = max(n.committed, end) }

// highWatermarkForReplicas is what replicas are told to be committed.
func (n *Node) highWatermarkForReplicas() record.Offset {
	if !n.IsEstablished() {
		return -1
	}
	return n.committed
}

// NextFetch returns what to ask the leader for, and whether to ask: a follower does, when all that it has is stable.
func (n *Node) NextFetch() (leader int32, f Fetch, ok bool) {
	if n.role != Follower || n.log.DurableEnd() < n.log.End() {
		return NoVoter, Fetch{}, false
	}
	return n.state.LeaderID, Fetch{
		Epoch: n.state.Epoch, Replica: n.options.ID, Directory: n.options.Directory, Offset: n.log.DurableEnd(), LastEpoch: n.log.LastEpoch(),
	}, true
}

// DiscoveryFetch returns a Fetch for a node that may lead, or know who does. Its answer goes to Told: nothing else of it counts.
func (n *Node) DiscoveryFetch() Fetch {
	return Fetch{
		Epoch: n.state.Epoch, Replica: n.options.ID, Directory: n.options.Directory, Offset: n.log.DurableEnd(), LastEpoch: n.log.LastEpoch(),
	}
}

// FetchAction says what to do with a leader's answer.
type FetchAction uint8

const (
	Ignore   FetchAction = iota // it is of no use any more
	Append                      // the records, if there are some, and then call Caught
	Truncate                    // the log to the offset that comes with it
	InstallSnapshot
	CommittedDiverged // the leader lacks records that were committed here: this node can't go on
)

// HandleFetchResponse takes over what the leader answered, and says what to do with it. An answer to what this node would not ask any more
// changes nothing in the log (KAFKA-18991).
func (n *Node) HandleFetchResponse(request Fetch, a FetchResponse) (FetchAction, record.Offset) {
	n.observeEpoch(a.Epoch, a.Leader)
	_, now, ok := n.NextFetch()
	if !ok || now != request || a.Error != protocol.ErrNone {
		return Ignore, 0
	}
	n.ticks, n.hasFetchedFromLeader = 0, true
	switch {
	case a.NeedsSnapshot:
		return InstallSnapshot, 0
	case a.Diverges:
		// Our own end of the largest epoch that the leader knows too, or the leader's end of it, whichever is less (KIP-279).
		epoch, end := n.log.EpochEnd(a.DivergingEpoch)
		if epoch < 0 {
			end = n.log.Start()
		}
		if end = min(end, a.DivergingEnd); end < n.committed {
			return CommittedDiverged, end // KAFKA-12460
		}
		return Truncate, end
	}
	return Append, 0
}

// UpdateCommitted is told what the leader of this epoch said to be committed, when the records that came with it were appended, and again
// when they are stable.
func (n *Node) UpdateCommitted(epoch int32, committed record.Offset) {
	if n.role != Follower || epoch != n.state.Epoch {
		return
	}
	n.committed = max(n.committed, min(committed, n.log.DurableEnd()))
	if n.state.IsNewVoter && committed >= 0 && n.committed == committed {
		n.state.IsNewVoter = false
	}
}
