package quorum

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// sentSnapshot is one that others are taking over. It is read and checked once, and stays in memory for as long as they ask for parts.
type sentSnapshot struct {
	name  storage.MetadataSnapshot
	bytes []byte
	timer task.Timer
}

// sentPatience is how long a snapshot stays in memory that nobody asks for.
const sentPatience = 30 * time.Second

// fetchSnapshot answers a replica that asks for a part of a snapshot.
//
// Key 59, versions 0–1 (flexible).
func (q *Quorum) fetchSnapshot(r *wire.Request, m *protocol.FetchSnapshotRequest) {
	response := protocol.NewFetchSnapshotResponse()
	response.ErrorCode = q.check(m.ClusterId, -1)
	if response.ErrorCode == protocol.ErrNone && (len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1) {
		response.ErrorCode = protocol.ErrInvalidRequest
	}
	if response.ErrorCode != protocol.ErrNone {
		r.Answer(response, nil)
		return
	}
	asked := m.Topics[0].Partitions[0]
	row := protocol.NewFetchSnapshotResponsePartitionSnapshot()
	row.Index = asked.Partition
	row.CurrentLeader.LeaderEpoch, row.CurrentLeader.LeaderId = q.node.Epoch()
	row.UnalignedRecords = protocol.Records{Bytes: []byte{}}
	response.Topics = []protocol.FetchSnapshotResponseTopicSnapshot{
		{Name: m.Topics[0].Name, Partitions: []protocol.FetchSnapshotResponsePartitionSnapshot{row}},
	}
	answered := &response.Topics[0].Partitions[0]
	if m.Topics[0].Name != topicName || asked.Partition != 0 {
		answered.ErrorCode = protocol.ErrUnknownTopicOrPartition
	} else {
		answered.ErrorCode = q.node.FetchSnapshot(asked.CurrentLeaderEpoch, m.ReplicaId, asked.ReplicaDirectoryId)
	}
	if answered.ErrorCode != protocol.ErrNone {
		r.Answer(response, nil)
		return
	}
	name := storage.MetadataSnapshot{End: offsetOf(asked.SnapshotId.EndOffset), Epoch: epochOf(asked.SnapshotId.Epoch)}
	answered.SnapshotId.EndOffset, answered.SnapshotId.Epoch = asked.SnapshotId.EndOffset, asked.SnapshotId.Epoch
	q.env.Loop.Go("send a metadata snapshot", func(t *task.Task) {
		p, code := q.snapshotToSend(t, name)
		if code == protocol.ErrNone && (asked.Position < 0 || asked.Position >= int64(len(p))) {
			code = protocol.ErrPositionOutOfRange
		}
		if answered.ErrorCode = code; code == protocol.ErrNone {
			end := min(int64(len(p)), asked.Position+int64(min(max(int(m.MaxBytes), 1), q.env.Limits.Of(env.LimitSnapshotPart))))
			answered.Size, answered.Position = int64(len(p)), asked.Position
			if mutant.On(mutant.PartsFromStart) {
				p, end = p[:end-asked.Position], end-asked.Position
				asked.Position = 0
			}
			answered.UnalignedRecords = protocol.Records{Bytes: p[asked.Position:end]}
		}
		r.Answer(response, nil)
	})
}

// snapshotToSend returns the bytes of a snapshot. One that is damaged is given up, and another one is written in its place.
func (q *Quorum) snapshotToSend(t *task.Task, name storage.MetadataSnapshot) ([]byte, protocol.Error) {
	s := &q.snapshots
	s.sent.timer.Stop()
	q.env.Loop.Arm(&s.sent.timer, q.env.Loop.Now().Add(sentPatience), func() { s.sent.name, s.sent.bytes = storage.MetadataSnapshot{}, nil })
	if mutant.On(mutant.OtherSnapshotSent) && s.sent.bytes != nil {
		return s.sent.bytes, protocol.ErrNone
	}
	if s.sent.bytes != nil && s.sent.name == name {
		return s.sent.bytes, protocol.ErrNone
	}
	if !slices.Contains(s.kept, name) {
		return nil, protocol.ErrSnapshotNotFound
	}
	p, err := q.log.ReadSnapshot(t, name)
	if err == nil {
		_, err = parseSnapshot(name, p)
	}
	if err != nil {
		if i := slices.Index(s.kept, name); i >= 0 {
			s.kept = slices.Delete(slices.Clone(s.kept), i, i+1)
			s.bytes = max(s.bytes, q.options.SnapshotBytes) // the next one is due
			q.say(LogName + "/" + name.String() + " can't be given to other nodes, and is written anew: " + err.Error())
			q.snapshotIfDue()
		}
		return nil, protocol.ErrSnapshotNotFound
	}
	s.sent.name, s.sent.bytes = name, p
	return p, protocol.ErrNone
}
