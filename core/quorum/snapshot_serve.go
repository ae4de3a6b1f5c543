package quorum

import (
	"slices"

	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// cachedSnapshot is a snapshot that other nodes are downloading. It is read and validated once, and
// stays in memory while they request chunks.
type cachedSnapshot struct {
	name  storage.MetadataSnapshot
	bytes []byte
	timer task.Timer
}

// handleFetchSnapshot handles FetchSnapshot. A replica's request is for the leader. A repair has no
// replica ID, and any node serves it, because a snapshot holds only committed state.
//
// Key 59, versions 0–1 (flexible).
func (q *Quorum) handleFetchSnapshot(r *wire.Request, m *protocol.FetchSnapshotRequest) {
	response := protocol.NewFetchSnapshotResponse()
	response.ErrorCode = q.validateRequest(m.ClusterId, -1)
	if response.ErrorCode == protocol.ErrNone && (len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1) {
		response.ErrorCode = protocol.ErrInvalidRequest
	}
	if response.ErrorCode != protocol.ErrNone {
		r.Respond(response, nil)
		return
	}
	partition := m.Topics[0].Partitions[0]
	row := protocol.NewFetchSnapshotResponsePartitionSnapshot()
	row.Index = partition.Partition
	row.CurrentLeader.LeaderEpoch, row.CurrentLeader.LeaderId = q.node.Epoch()
	row.UnalignedRecords = protocol.Records{Bytes: []byte{}}
	response.Topics = []protocol.FetchSnapshotResponseTopicSnapshot{
		{Name: m.Topics[0].Name, Partitions: []protocol.FetchSnapshotResponsePartitionSnapshot{row}},
	}
	result := &response.Topics[0].Partitions[0]
	if m.Topics[0].Name != topicName || partition.Partition != 0 {
		result.ErrorCode = protocol.ErrUnknownTopicOrPartition
	} else if m.ReplicaId != raft.NoVoter {
		result.ErrorCode = q.node.HandleFetchSnapshot(partition.CurrentLeaderEpoch, m.ReplicaId, partition.ReplicaDirectoryId)
	}
	if result.ErrorCode != protocol.ErrNone {
		r.Respond(response, nil)
		return
	}
	name := storage.MetadataSnapshot{End: offsetOf(partition.SnapshotId.EndOffset), Epoch: epochOf(partition.SnapshotId.Epoch)}
	result.SnapshotId.EndOffset, result.SnapshotId.Epoch = partition.SnapshotId.EndOffset, partition.SnapshotId.Epoch
	q.env.Loop.Go("send a metadata snapshot", func(t *task.Task) {
		p, code := q.snapshotToSend(t, name)
		if code == protocol.ErrNone && (partition.Position < 0 || partition.Position >= int64(len(p))) {
			code = protocol.ErrPositionOutOfRange
		}
		if result.ErrorCode = code; code == protocol.ErrNone {
			end := min(int64(len(p)), partition.Position+int64(min(max(int(m.MaxBytes), 1), q.env.Knobs.Of(simhook.KnobSnapshotPart))))
			result.Size, result.Position = int64(len(p)), partition.Position
			if mutant.On(mutant.PartsFromStart) {
				p, end = p[:end-partition.Position], end-partition.Position
				partition.Position = 0
			}
			result.UnalignedRecords = protocol.Records{Bytes: p[partition.Position:end]}
		}
		r.Respond(response, nil)
	})
}

// snapshotToSend returns the bytes of a snapshot. A corrupt snapshot is discarded and a new one is
// written.
func (q *Quorum) snapshotToSend(t *task.Task, name storage.MetadataSnapshot) ([]byte, protocol.Error) {
	s := &q.snapshots
	q.postponeEviction()
	if mutant.On(mutant.OtherSnapshotSent) && s.cached.bytes != nil {
		return s.cached.bytes, protocol.ErrNone
	}
	if s.cached.bytes != nil && s.cached.name == name {
		return s.cached.bytes, protocol.ErrNone
	}
	if !slices.Contains(s.retained, name) {
		return nil, protocol.ErrSnapshotNotFound
	}
	p, err := q.log.ReadSnapshot(t, name)
	if err == nil {
		_, err = parseSnapshot(name, p)
	}
	if err != nil {
		if i := slices.Index(s.retained, name); i >= 0 {
			s.retained = slices.Delete(slices.Clone(s.retained), i, i+1)
			if name.End == q.log.Start() {
				s.discardedAtStart = name
			}
			s.bytesSinceLast = max(s.bytesSinceLast, q.options.SnapshotBytes) // makes a new snapshot due
			event.QuorumSnapshotUnreadable.Logf(q.env.Log,
				"%s/%s cannot be served to other nodes and will be rewritten: %v", LogName, name, err)
			q.snapshotIfDue()
		}
		return nil, protocol.ErrSnapshotNotFound
	}
	s.cached.name, s.cached.bytes = name, p
	q.postponeEviction() // the timer may have fired during a slow read
	return p, protocol.ErrNone
}

// postponeEviction restarts the timer that drops the cached snapshot.
func (q *Quorum) postponeEviction() {
	s := &q.snapshots
	s.cached.timer.Stop()
	evictAt := q.env.Loop.Now().Add(q.env.Knobs.Duration(simhook.KnobSnapshotCacheTime))
	q.env.Loop.Arm(&s.cached.timer, evictAt, func() { s.cached.name, s.cached.bytes = storage.MetadataSnapshot{}, nil })
}
