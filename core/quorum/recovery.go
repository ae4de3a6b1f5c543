package quorum

import (
	"cmp"
	"slices"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// A quorum that has lost its majority, or whose voters are stale, is rebuilt offline (rule S29).
// One controller gets a snapshot of the longest surviving log, and becomes the only voter. The
// snapshot's offset and epoch exceed those of every survivor, so each of them installs it.

// recoveryAdvice ends the errors that only such a recovery resolves.
const recoveryAdvice = "stop all nodes, and rebuild the quorum from the longest metadata log with barnabas recover-quorum"

// recoveryEpochGap exceeds the quorum epochs that only the lost nodes know.
const recoveryEpochGap = 1000

// Recovery is the plan for rebuilding a quorum.
type Recovery struct {
	Source    *Survivor
	Survivors []*Survivor // includes Source
}

// LongestLog returns the survivor that an election would choose, among those that reach the highest
// committed offset. The epoch alone would favor a stale controller that was restarted often.
func LongestLog(survivors []*Survivor) *Survivor {
	committed := record.Offset(0)
	for _, s := range survivors {
		committed = max(committed, s.Committed)
	}
	return slices.MaxFunc(survivors, func(a, b *Survivor) int {
		return cmp.Or(cmp.Compare(min(a.Image.End, committed), min(b.Image.End, committed)),
			cmp.Compare(a.LastEpoch, b.LastEpoch), cmp.Compare(a.Image.End, b.Image.End))
	})
}

// Snapshot returns the offset at which the rebuilt log starts, and a lower bound on its epoch, which
// Write raises according to the clock.
func (r *Recovery) Snapshot() (name storage.MetadataSnapshot) {
	for _, s := range r.Survivors {
		name.End, name.Epoch = max(name.End, s.End+1), max(name.Epoch, s.quorumEpoch+recoveryEpochGap)
	}
	return name
}

// records returns the source's metadata as the start of a new history, above the epochs and
// producer IDs that any survivor knows.
func (r *Recovery) records(h metadata.NewHistory) []protocol.Record {
	image := r.Source.Image.Copy()
	for _, s := range r.Survivors {
		image.NextProducerID = max(image.NextProducerID, s.Image.NextProducerID)
	}
	h.KnownEpoch = func(topic protocol.UUID, partition int32) (epoch int32) {
		for _, s := range r.Survivors {
			epoch = max(epoch, s.leaderEpoch(topic, partition))
		}
		return epoch
	}
	return image.BeginHistory(h)
}

// Write durably replaces the directory's metadata, and makes its node the only voter. The snapshot
// is the commit point: Open resets a log that is behind it. Errors: disk errors.
func (r *Recovery) Write(t *task.Task, e env.Env, d *storage.Directory) error {
	q := &Quorum{env: e, directory: d, log: findOrCreateLog(d)}
	self := protocol.VotersRecordVoter{VoterId: d.Identity.NodeID, VoterDirectoryId: d.Identity.Directory}
	self.KRaftVersionFeature.MaxSupportedVersion = maxKRaftVersion
	q.voterHistory = voterHistory{{
		version: maxKRaftVersion, record: &protocol.VotersRecord{Voters: []protocol.VotersRecordVoter{self}},
	}}
	name, history := r.Snapshot(), metadata.NewHistory{Now: int64(e.Clock.Wall()), HasUnevenLogs: d.HasUnevenLogs}
	name.Epoch = record.LeaderEpoch(history.EpochAfter(int32(name.Epoch)))
	p, err := q.encodeSnapshot(t, name, r.records(history))
	if err != nil {
		return err
	}
	if _, q.storedVoters, err = decodeElectionState(d.QuorumState()); err != nil {
		return err
	}
	state, stored := raft.Initial(), task.NewSignal(e.Loop)
	state.Epoch = int32(name.Epoch)
	d.OnFailure(func(error) { stored.Raise() })
	storeState := func(t *task.Task) {
		d.Vote(q.encodeElectionState(state), stored.Raise)
		stored.Wait(t, task.Never)
	}
	storeState(t)
	if err = q.log.WriteSnapshot(t, name, p); err == nil {
		err = q.log.AwaitDirCheckpointed(t)
	}
	if err == nil {
		q.log.Reset(name.End)
		q.storedVoters = storedVoters{known: true, voters: []int32{self.VoterId}}
		storeState(t)
		d.WriteLocation(t) // a copy needs no second recovery (rule S64)
	}
	return cmp.Or(d.Failure(), err)
}

// MissingTopics returns the topics that a survivor knows and the source does not. They were either
// deleted, or created by records that the source lacks.
func (r *Recovery) MissingTopics(s *Survivor) (names []string) {
	for name, topic := range s.Image.Topics.All {
		if r.Source.Image.Topic(topic.ID) == nil {
			names = append(names, name)
		}
	}
	return names
}

// UnassignedLogs returns the survivor's partition logs that the source does not assign to it.
func (r *Recovery) UnassignedLogs(s *Survivor) (logs []*storage.Log) {
	isAssigned := func(p *metadata.Partition) bool { return p != nil && slices.Contains(p.Replicas, s.NodeID) }
	for _, l := range s.directory.Logs().All {
		if l.TopicID != protocol.MetadataTopicID() && !isAssigned(r.Source.Image.Partition(l.TopicID, l.Partition)) {
			logs = append(logs, l)
		}
	}
	return logs
}
