package quorum

import (
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Format gives a new directory a metadata log that starts at the offset end, after a snapshot of
// the records. All nodes of a cluster must get the same end, records and sorted voters. The snapshot
// has epoch 0, which precedes every election. All of it is durable once the directory is closed.
// Errors: disk errors.
func Format(
	t *task.Task, e env.Env, d *storage.Directory, end record.Offset, records []protocol.Record, voters []int32,
) error {
	q := &Quorum{env: e, directory: d, log: d.Create(protocol.MetadataTopicID(), 0, LogName)}
	name := storage.MetadataSnapshot{End: end}
	p, err := q.encodeSnapshot(t, name, records)
	if err != nil {
		return err
	}
	if err := q.log.WriteSnapshot(t, name, p); err != nil {
		return err
	}
	if err := q.log.AwaitDirCheckpointed(t); err != nil {
		return err
	}
	q.storedVoters = storedVoters{known: true, voters: voters}
	d.Vote(q.encodeElectionState(raft.Initial()), nil)
	q.log.Reset(end)
	return nil
}
