package raft

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// HandleFetch responds to a replica's Fetch and records its progress.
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

// PeekFetch returns the response to a Fetch without recording progress. It is used for delayed
// fetches.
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
		if mutant.On(mutant.FetchEpochUnchecked) && epoch >= 0 && end >= f.Offset {
			break
		}
		if epoch < 0 {
			a.Error = protocol.ErrOffsetOutOfRange // a replica of this log cannot have an epoch that the leader lacks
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

// needsSnapshot reports whether the replica lacks records below this log's start. Its records there
// may also have diverged, which the epoch of its last record reveals.
func (n *Node) needsSnapshot(f Fetch) bool {
	start, before := n.log.Start(), n.log.EpochBeforeStart()
	return f.Offset < start || start > 0 && (f.Offset == start && f.LastEpoch != before || f.LastEpoch < before)
}

// HandleFetchSnapshot checks whether a replica may be sent a snapshot chunk, and counts the request
// as a sign of life.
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

// OnSnapshotChunk resets the fetch timeout after the epoch's leader has sent a snapshot chunk.
func (n *Node) OnSnapshotChunk(epoch int32) {
	if n.role == Follower && n.state.Epoch == epoch {
		n.resetFetchTimeout()
	}
}

// resetFetchTimeout records that a follower has heard from its leader.
func (n *Node) resetFetchTimeout() {
	n.ticks, n.timeoutTicks, n.hasFetchedFromLeader = 0, n.options.FetchTicks, true
}

// OnLeaderRefused tells a follower that the epoch's leader refuses connections, so its process has
// probably ended. Until a fetch succeeds, the follower grants pre-votes, and its fetch timeout is a
// fraction of the election timeout. The voters time out in turn, which avoids a split vote. A false
// report cannot depose the leader while a majority still fetches from it.
func (n *Node) OnLeaderRefused(epoch int32) {
	if n.role != Follower || n.state.Epoch != epoch {
		return
	}
	turn := 1
	for _, v := range n.voters {
		if n.IsVoter() && v.ID < n.options.ID && v.ID != n.state.LeaderID {
			turn++
		}
	}
	n.hasFetchedFromLeader = false
	n.timeoutTicks = min(n.timeoutTicks, n.ticks+n.ticksUntilTurn(turn))
}

// ticksUntilTurn returns how long the voter with that turn waits after the leader's process has ended.
func (n *Node) ticksUntilTurn(turn int) int { return 1 + turn*max(2, n.options.ElectionTicks/5) }

// OnSnapshotInstalled tells the node that a snapshot, which holds only committed records, has
// replaced its log. Requires: this node is not the leader.
func (n *Node) OnSnapshotInstalled(end record.Offset) {
	if n.role == Leader {
		assert.Failf("raft: the leader of epoch %d must not replace its log by a snapshot up to offset %d",
			n.state.Epoch, end)
	}
	n.committed = max(n.committed, end)
}

// highWatermarkForReplicas returns the high watermark for fetch responses, or -1 if it is not known
// yet.
func (n *Node) highWatermarkForReplicas() record.Offset {
	if !n.IsEstablished() {
		return -1
	}
	return n.committed
}

// NextFetch returns the next Fetch for the leader. ok is true only for a follower whose whole log
// is durable.
func (n *Node) NextFetch() (leader int32, f Fetch, ok bool) {
	if mutant.On(mutant.VoterFetchesUnsynced) && n.role == Follower {
		return n.state.LeaderID, Fetch{
			Epoch: n.state.Epoch, Replica: n.options.ID, Directory: n.options.Directory, Offset: n.log.End(), LastEpoch: n.log.LastEpoch(),
		}, true
	}
	if n.role != Follower || n.log.DurableEnd() < n.log.End() {
		return NoVoter, Fetch{}, false
	}
	return n.state.LeaderID, Fetch{
		Epoch: n.state.Epoch, Replica: n.options.ID, Directory: n.options.Directory, Offset: n.log.DurableEnd(), LastEpoch: n.log.LastEpoch(),
	}, true
}

// DiscoveryFetch returns a Fetch for finding the leader. Only the epoch and leader of the response
// are used; pass them to HandleDiscoveryResponse.
func (n *Node) DiscoveryFetch() Fetch {
	return Fetch{
		Epoch: n.state.Epoch, Replica: n.options.ID, Directory: n.options.Directory, Offset: n.log.DurableEnd(), LastEpoch: n.log.LastEpoch(),
	}
}

// HandleDiscoveryResponse processes the response to a DiscoveryFetch.
func (n *Node) HandleDiscoveryResponse(a Response) {
	if n.adoptsFetchedEpoch(a.Leader) {
		n.observeEpoch(a.Epoch, a.Leader)
	}
}

// adoptsFetchedEpoch reports whether this node adopts the epoch of a fetch response that names the
// leader. An observer ignores an epoch without one. It may be that of a candidate whose disk hangs or
// that reaches no voter. The leader of an earlier epoch then continues, and an observer could neither
// follow nor depose it.
func (n *Node) adoptsFetchedEpoch(leader int32) bool { return leader != NoVoter || n.IsVoter() }

// forgetLeader makes an observer discover the leader again.
func (n *Node) forgetLeader() {
	n.state.LeaderID = NoVoter
	n.transitionTo(Unattached)
}

// FetchAction tells the caller what to do with a fetch response.
type FetchAction uint8

const (
	Ignore   FetchAction = iota // the response is stale or has an error
	Append                      // append the records, if any, and call UpdateCommitted
	Truncate                    // truncate the log to the returned offset
	InstallSnapshot
	CommittedDiverged // fatal: the leader lacks records that are committed here
)

// HandleFetchResponse processes the leader's response and returns the action to take. A response to
// an outdated request does not change the log (KAFKA-18991).
func (n *Node) HandleFetchResponse(request Fetch, a FetchResponse) (FetchAction, record.Offset) {
	if n.adoptsFetchedEpoch(a.Leader) {
		n.observeEpoch(a.Epoch, a.Leader)
	} else if n.role == Follower && request.Epoch == n.state.Epoch && a.Epoch > request.Epoch {
		n.forgetLeader()
	}
	_, now, ok := n.NextFetch()
	if !ok || now != request || a.Error != protocol.ErrNone {
		return Ignore, 0
	}
	n.resetFetchTimeout()
	switch {
	case a.NeedsSnapshot:
		return InstallSnapshot, 0
	case a.Diverges:
		// Truncate to the smaller of the local and the leader's end offset of the diverging epoch
		// (KIP-279).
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

// UpdateCommitted applies the high watermark from the epoch's leader. Call it after appending the
// records of the same response. The committed offset never passes the local durable end offset.
func (n *Node) UpdateCommitted(epoch int32, committed record.Offset) {
	if n.role != Follower || epoch != n.state.Epoch {
		return
	}
	n.committed = max(n.committed, min(committed, n.log.DurableEnd()))
	if n.state.IsNewVoter && committed >= 0 && n.committed == committed {
		n.state.IsNewVoter = false
	}
}
