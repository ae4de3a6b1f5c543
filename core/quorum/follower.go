package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

const (
	fetchWaitMax = 500 * time.Millisecond
	fetchBackoff = 50 * time.Millisecond
)

// fetchWait is how long the leader may delay a fetch. It stays well below the fetch timeout.
func (q *Quorum) fetchWait() time.Duration { return min(fetchWaitMax, q.options.FetchTimeout/2) }

func (q *Quorum) fetchBytes() int { return q.env.Knobs.Of(simhook.KnobMetadataFetch) }

// runFetchLoop fetches the log from the current leader until shutdown.
func (q *Quorum) runFetchLoop(t *task.Task) {
	for !q.isShutDown() {
		if q.needsLeaderDiscovery() {
			q.probeForLeader(t)
			continue
		}
		leader, f, ok := q.node.NextFetch()
		if !ok || !q.election.isDurable() || q.peerOf(leader) == nil {
			q.stateChanged.Wait(t, task.Never)
			continue
		}
		assert.AtMost(f.Offset, q.log.DurableEnd(), LogName, "a fetch acknowledges only durable records")
		reply, err := q.fetchFrom(t, leader, f)
		if err == nil {
			if err = q.verifyHistory(t, leader, f, reply.Message.(*protocol.FetchResponse)); err != nil {
				reply.Release()
			}
		}
		if err != nil {
			q.verifiedEpoch = 0
			t.Sleep(q.env.Loop.Now().Add(fetchBackoff))
			continue
		}
		if q.isShutDown() {
			reply.Release()
			return
		}
		var snapshot storage.MetadataSnapshot
		snapshot, err = q.handleFetchResponse(f, reply.Message.(*protocol.FetchResponse))
		reply.Release()
		if err == nil && snapshot.End > 0 {
			err = q.installSnapshot(t, f, leader, snapshot)
		}
		if err == nil && !q.voterHistory.current().isKnown() && q.log.End() > 0 {
			err = q.queryVoters(t, leader)
		}
		if err == nil {
			q.maintainRegistration(leader)
			q.redialReplacedLeader(leader)
		}
		if err != nil {
			t.Sleep(q.env.Loop.Now().Add(fetchBackoff))
		}
	}
}

// fetchFrom sends a fetch to the leader. A refused connection indicates a crash, unless the leader
// has never responded to this process: when a whole cluster starts, it may not be listening yet.
func (q *Quorum) fetchFrom(t *task.Task, leader int32, f raft.Fetch) (*wire.Reply, error) {
	p, m := q.peerOf(leader), q.fetchRequest(f, q.node.Committed())
	if p.isRefusing {
		m.MaxWaitMs = 0 // a live leader must respond before the shortened fetch timeout
	}
	reply, err := p.fetchClient.Send(m, fetchVersion, q.fetchWait()+q.options.FetchTimeout).Wait(t)
	switch {
	case err == nil:
		p.hasResponded, p.isRefusing = true, false
	case errors.Is(err, env.ErrRefused) && p.hasResponded && !q.isShutDown():
		p.isRefusing = true
		q.node.OnLeaderRefused(f.Epoch)
		if notify := q.options.OnLeaderRefused; notify != nil && q.Leader() == leader {
			notify(leader)
		}
	}
	if err == nil && reply.Message.(*protocol.FetchResponse).ErrorCode == protocol.ErrInconsistentClusterId {
		q.onPeerResult(p, errOtherCluster)
	} else {
		q.onPeerResult(p, err)
	}
	return reply, err
}

func (q *Quorum) fetchRequest(f raft.Fetch, committed record.Offset) *protocol.FetchRequest {
	m := protocol.NewFetchRequest()
	m.ClusterId = protocol.String(q.directory.Identity.ClusterID)
	m.ReplicaState = protocol.FetchReplicaState{ReplicaId: f.Replica, ReplicaEpoch: -1}
	fetchBytes := int32(q.fetchBytes())
	m.MaxWaitMs, m.MaxBytes = int32(q.fetchWait().Milliseconds()), fetchBytes
	var row protocol.FetchPartition
	row.Default()
	row.CurrentLeaderEpoch, row.FetchOffset, row.LastFetchedEpoch = f.Epoch, int64(f.Offset), int32(f.LastEpoch)
	row.LogStartOffset, row.PartitionMaxBytes, row.HighWatermark = int64(q.log.Start()), fetchBytes, int64(committed)
	row.ReplicaDirectoryId = q.directory.Identity.Directory
	m.Topics = []protocol.FetchTopic{{TopicId: protocol.MetadataTopicID(), Partitions: []protocol.FetchPartition{row}}}
	return m
}

// handleFetchResponse applies the leader's response and returns the snapshot to install, if any.
// The caller backs off after an error.
func (q *Quorum) handleFetchResponse(f raft.Fetch, m *protocol.FetchResponse) (snapshot storage.MetadataSnapshot, err error) {
	if m.ErrorCode != protocol.ErrNone {
		return snapshot, m.ErrorCode
	}
	if len(m.Responses) != 1 || len(m.Responses[0].Partitions) != 1 {
		return snapshot, protocol.ErrUnknownServerError
	}
	row := &m.Responses[0].Partitions[0]
	a := raft.FetchResponse{
		Error: row.ErrorCode, Epoch: row.CurrentLeader.LeaderEpoch, Leader: row.CurrentLeader.LeaderId,
		HighWatermark: record.Offset(row.HighWatermark), NeedsSnapshot: row.SnapshotId.EndOffset >= 0,
		Diverges:       row.DivergingEpoch.EndOffset >= 0 && row.DivergingEpoch.Epoch >= 0,
		DivergingEpoch: record.LeaderEpoch(row.DivergingEpoch.Epoch), DivergingEnd: record.Offset(row.DivergingEpoch.EndOffset),
	}
	accepted, end := q.node.HandleFetchResponse(f, a)
	switch accepted {
	case raft.Append:
		if err = q.appendFetched(row.Records.Bytes); err == nil {
			q.node.UpdateCommitted(a.Epoch, a.HighWatermark)
		}
	case raft.Truncate:
		if err := q.truncate(a.Leader, end); err != nil {
			return snapshot, err
		}
		if mutant.On(mutant.TruncatedVotersKept) {
			break
		}
		if q.voterHistory.truncate(end) {
			q.votersChanged()
		}
	case raft.InstallSnapshot:
		snapshot = storage.MetadataSnapshot{End: record.Offset(row.SnapshotId.EndOffset), Epoch: record.LeaderEpoch(row.SnapshotId.Epoch)}
	case raft.CommittedDiverged:
		return snapshot, q.failOnLostCommits(a.Leader, end)
	case raft.Ignore:
		err = a.Error
		if a.Error == protocol.ErrNone {
			err = nil
		}
	}
	if accepted == raft.Truncate && len(q.voterHistory) > 1 {
		assert.AtMost(q.voterHistory.current().end, end, LogName, "a truncated record must not define the voters")
	}
	q.processNodeOutput()
	if accepted == raft.Append && a.HighWatermark >= 0 && q.applied >= a.HighWatermark && !q.caughtUp {
		q.caughtUp = true
		q.registration.wasVoter = q.registration.wasVoter || q.isInVoterSet()
		q.joined.Raise()
	}
	return snapshot, err
}

// noteSender is called for each Vote and Fetch. A leader sends neither, so one with its node ID may
// come from another process.
func (q *Quorum) noteSender(node int32) {
	q.leaderMayBeReplaced = q.leaderMayBeReplaced || node == q.Leader() && node != raft.NoVoter
}

// redialReplacedLeader closes the fetch connection if another process has used the leader's node
// ID. If that process has also taken the address, the old connections would keep a leader in office
// that no other node can reach (rule S22). Otherwise the next fetch just reconnects.
func (q *Quorum) redialReplacedLeader(leader int32) {
	if p := q.peerOf(leader); p != nil && q.leaderMayBeReplaced {
		p.fetchClient.Close()
	}
	q.leaderMayBeReplaced = false
}

// failOnLostCommits shuts this node down because the leader lacks records that are committed here.
func (q *Quorum) failOnLostCommits(leader int32, end record.Offset) error {
	return q.failOnOtherHistory(fmt.Errorf(
		"the metadata log of node %d diverges from this node's at offset %d, below the committed offset", leader, end))
}

func (q *Quorum) failOnOtherHistory(evidence error) error {
	err := fmt.Errorf("%w: a majority of the voters have lost their logs or were restored from a backup; %s",
		evidence, recoveryAdvice)
	q.Fail(err)
	q.env.Fail(err)
	return err
}

// isRestoredSoleVoter reports whether the only voter leads an epoch older than a committed record. Such
// a leader was restored from a backup, and rejects every fetch without comparing logs.
func (q *Quorum) isRestoredSoleVoter(current protocol.FetchLeaderIdAndEpoch) bool {
	return record.LeaderEpoch(current.LeaderEpoch) < q.epochBefore(q.log.KnownHighWatermark()) &&
		slices.Equal(q.voterHistory.current().voterIDs(), []int32{current.LeaderId})
}

// appendFetched validates and appends fetched batches (rule S8).
func (q *Quorum) appendFetched(batches []byte) error {
	if len(batches) == 0 {
		return nil
	}
	facts := record.Inspect(batches)
	if facts.Err == nil {
		_, facts.Err = q.log.AppendAsFollower(batches)
	}
	if facts.Err == nil {
		facts.Err = q.applyVoterRecords(batches)
	}
	if facts.Err != nil {
		event.QuorumBatchesRejected.Logf(q.env.Log, "rejecting fetched batches of %s: %v", LogName, facts.Err)
	}
	return facts.Err
}
