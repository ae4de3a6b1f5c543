package quorum

import (
	"fmt"
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A node runs beside release 0.9 and later only. It applies nothing from an older leader, and as the
// leader it reports older voters. The active controller does not admit older brokers
// (core/controller_old_brokers.go).
//
// Release 0.9 does not state its number, so a probe recognizes it: since 0.9, FetchSnapshot without a
// replica ID is served in any epoch. Earlier releases reject an epoch of -1 as fenced.

const (
	// oldPeerMemory is how long a probe's result explains why this node has no leader.
	oldPeerMemory      = 10 * time.Second
	oldPeerLogInterval = time.Minute
)

// oldPeer is the last node that a probe has found to be too old.
type oldPeer struct {
	err     error
	expires task.Instant
	nextLog task.Instant
}

// probeRelease sends the probe, which changes nothing at its receiver. The result is an error that
// matches wire.ErrOldRelease if the node is too old, and another error if the probe cannot tell.
func (q *Quorum) probeRelease(client *wire.Peer, node int32) *task.Pending[task.Done] {
	m := protocol.NewFetchSnapshotRequest()
	m.ClusterId, m.ReplicaId = protocol.String(q.directory.Identity.ClusterID), raft.NoVoter
	m.Topics = []protocol.FetchSnapshotRequestTopicSnapshot{{
		Name: topicName, Partitions: []protocol.FetchSnapshotRequestPartitionSnapshot{{
			CurrentLeaderEpoch: -1, SnapshotId: protocol.FetchSnapshotRequestSnapshotId{EndOffset: -1, Epoch: -1},
		}},
	}}
	probed := task.NewPending[task.Done](q.env.Loop)
	client.Send(m, fetchSnapshotVersion, q.options.FetchTimeout).Then(func(reply *wire.Reply, err error) {
		if err == nil {
			err = q.checkReleaseProbe(node, reply.Message.(*protocol.FetchSnapshotResponse))
			reply.Release()
		}
		probed.Complete(task.Done{}, err)
	})
	return probed
}

func (q *Quorum) checkReleaseProbe(node int32, m *protocol.FetchSnapshotResponse) error {
	if m.ErrorCode != protocol.ErrNone {
		return m.ErrorCode
	}
	if snapshotError(m) != protocol.ErrFencedLeaderEpoch {
		return nil
	}
	old, now := &q.oldPeer, q.env.Loop.Now()
	old.err, old.expires = fmt.Errorf("node %d %w", node, wire.ErrOldRelease), now.Add(oldPeerMemory)
	if now >= old.nextLog {
		old.nextLog = now.Add(oldPeerLogInterval)
		event.NetworkPeerTooOld.Logf(q.env.Log, "node %d %v", node, wire.ErrOldRelease)
	}
	return old.err
}

// oldPeerError returns the result of a recent probe that has found a node too old, or nil.
func (q *Quorum) oldPeerError() error {
	if q.oldPeer.err == nil || q.env.Loop.Now() >= q.oldPeer.expires {
		return nil
	}
	return q.oldPeer.err
}
