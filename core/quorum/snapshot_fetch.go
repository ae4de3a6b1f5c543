package quorum

import (
	"errors"
	"fmt"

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

func offsetOf(n int64) record.Offset     { return record.Offset(n) }
func epochOf(n int32) record.LeaderEpoch { return record.LeaderEpoch(n) }

// installSnapshot downloads and installs the leader's snapshot, because the leader has trimmed
// records that this node lacks.
func (q *Quorum) installSnapshot(t *task.Task, f raft.Fetch, leader int32, name storage.MetadataSnapshot) error {
	if name.End < max(q.node.Committed(), q.log.HighWatermarkFloor()) {
		return q.failOnLostCommits(leader, name.End)
	}
	event.QuorumSnapshotFetching.Logf(q.env.Log,
		"fetching a metadata snapshot up to offset %d from node %d", name.End, leader)
	p, err := q.downloadSnapshot(t, f, q.peerOf(leader).fetchClient, name)
	if err != nil {
		return err
	}
	s, err := parseSnapshot(name, p)
	if err != nil {
		event.QuorumSnapshotRejected.Logf(q.env.Log, "rejecting %s from node %d: %v", name, leader, err)
		return err
	}
	if err := q.verifySnapshot(t, leader, s); err != nil {
		return err
	}
	if err := q.setAsideFrom(t, name.End); err != nil {
		return err
	}
	q.awaitVotersStored(t)
	if err := q.log.WriteSnapshot(t, name, p); err != nil {
		if errors.Is(err, env.ErrNoSpace) { // each retry downloads the whole snapshot again
			q.beginStall(&q.snapshots.stall)
			t.Sleep(q.env.Loop.Now().Add(q.options.FetchTimeout / 2))
		}
		return err
	}
	if err := q.log.AwaitDirCheckpointed(t); err != nil {
		return err
	}
	if q.isShutDown() || q.node.Role() == raft.Leader || name.End < q.node.Committed() {
		return protocol.ErrNotLeaderOrFollower // the stored snapshot is harmless: it holds only committed records
	}
	if err := q.loadSnapshot(s); err != nil {
		return err
	}
	q.votersChanged()
	q.persistVoters()
	q.log.Reset(name.End)
	q.applied = name.End
	q.keepOnlySnapshot(name)
	q.node.OnSnapshotInstalled(name.End)
	q.processNodeOutput()
	return q.log.DeleteSnapshots(t, name.End)
}

// keepOnlySnapshot makes another node's snapshot, which has been stored and applied, the only retained one.
func (q *Quorum) keepOnlySnapshot(name storage.MetadataSnapshot) {
	s := &q.snapshots
	s.retained, s.bytesSinceLast, s.lastWritten = []storage.MetadataSnapshot{name}, 0, q.env.Loop.Now()
}

// downloadSnapshot fetches a snapshot in chunks.
func (q *Quorum) downloadSnapshot(t *task.Task, f raft.Fetch, leader *wire.Peer, name storage.MetadataSnapshot) (p []byte, err error) {
	for size := int64(1); int64(len(p)) < size; {
		m := protocol.NewFetchSnapshotRequest()
		m.ClusterId, m.ReplicaId, m.MaxBytes = protocol.String(q.directory.Identity.ClusterID), f.Replica, int32(q.env.Knobs.Of(simhook.KnobSnapshotPart))
		m.Topics = []protocol.FetchSnapshotRequestTopicSnapshot{{
			Name: topicName, Partitions: []protocol.FetchSnapshotRequestPartitionSnapshot{{
				CurrentLeaderEpoch: f.Epoch, Position: int64(len(p)), ReplicaDirectoryId: q.directory.Identity.Directory,
				SnapshotId: protocol.FetchSnapshotRequestSnapshotId{EndOffset: int64(name.End), Epoch: int32(name.Epoch)},
			}},
		}}
		reply, err := leader.Send(m, fetchSnapshotVersion, q.options.FetchTimeout).Wait(t)
		if err != nil {
			return nil, err
		}
		response := reply.Message.(*protocol.FetchSnapshotResponse)
		err = snapshotError(response)
		if err == nil {
			row := &response.Topics[0].Partitions[0]
			if size = row.Size; row.Position != int64(len(p)) || len(row.UnalignedRecords.Bytes) == 0 {
				err = fmt.Errorf("%w: got position %d of %d bytes, want position %d", errCorruptSnapshot, row.Position, size, len(p))
			}
			p = append(p, row.UnalignedRecords.Bytes...)
		}
		reply.Release()
		if err != nil || q.isShutDown() {
			return nil, err
		}
		if mutant.On(mutant.DownloadIsSilence) {
			continue
		}
		if q.node != nil { // it is nil during a repair at startup
			q.node.OnSnapshotChunk(f.Epoch)
		}
	}
	return p, nil
}

func snapshotError(m *protocol.FetchSnapshotResponse) error {
	switch {
	case m.ErrorCode != protocol.ErrNone:
		return m.ErrorCode
	case len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1:
		return protocol.ErrUnknownServerError
	case m.Topics[0].Partitions[0].ErrorCode != protocol.ErrNone:
		return m.Topics[0].Partitions[0].ErrorCode
	}
	return nil
}
