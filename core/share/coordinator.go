package share

import (
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Host is where states live. What Append, Answer and Committed are told during a call belongs to one decision: the records are appended
// together, and the answers leave when they are committed.
type Host interface {
	Now() task.Instant
	Wall() env.Timestamp
	// At has decide called as a decision of its own.
	At(when task.Instant, decide func()) *task.Timer
	// Append adds a record. A nil value removes the key.
	Append(key, value []byte)
	// NextOffset returns the offset of the next record that is added.
	NextOffset() record.Offset
	// Respond has f called when the decision is committed, or with an error when that is not known.
	Respond(f func(error))
	// OnCommit has f called when the decision is committed, however long that takes. If this broker stops leading before, it is not called.
	OnCommit(f func())
	// Prune deletes the records before the offset. They are committed, and nobody needs them.
	Prune(before record.Offset)
}

// Options are what states need besides their host.
type Options struct {
	UpdatesPerSnapshot   int           // share.coordinator.snapshot.update.records.per.snapshot
	ColdSnapshotInterval time.Duration // share.coordinator.cold.partition.snapshot.interval.ms
	PruneInterval        time.Duration // share.coordinator.state.topic.prune.interval.ms
	// TopicExists says whether the cluster has the topic.
	TopicExists func(topic protocol.UUID) bool
	// LeaderEpoch returns the present leader epoch of the key's partition.
	LeaderEpoch func(Key) int32
}

// State is what is kept of one group in one partition.
type State struct {
	Epoch         int32         // it began anew so often: by whoever resets the group's offsets
	LeaderEpoch   int32         // of the newest leader that has read it
	Start         record.Offset // everything below is done; -1: the partition's leader has to decide that yet
	CompleteCount int32         // how many offsets behind the start are done; -1: not known
	Batches       []StateBatch
}

// stateEntry is a state with what its records need.
type stateEntry struct {
	State
	key                  Key
	snapshotEpoch        int32         // the number of its newest snapshot; -1: there is none yet
	updatesSinceSnapshot int           // since then
	changesAtSnapshot    uint64        // States.changes at its newest snapshot
	createTimestamp      int64         // by the wall clock, in milliseconds
	writeTimestamp       int64         // the newest snapshot
	snapshotOffset       record.Offset // where its newest snapshot is that is committed; -1: none is yet
}

// Coordinator is the states of one partition of __share_group_state.
type Coordinator struct {
	host             Host
	options          Options
	byKey            ordered.Map[string, *stateEntry]
	maxSnapshotBytes int    // the bytes of the largest snapshot so far
	changes          uint64 // records in the log, not counting the snapshots that tidy writes
	isLogCommitted   bool   // everything is committed that was read from the log
}

// NewCoordinator returns the states of an empty log.
func NewCoordinator(host Host, o Options) *Coordinator { return &Coordinator{host: host, options: o} }

const (
	// stateBatchBytes is what a batch takes in a record, and recordHeaderBytes more than the rest of the record besides the group's name.
	stateBatchBytes   = 20
	recordHeaderBytes = 200
	// maxCleanupBytes bounds what one decision removes or writes anew, apart from its last record.
	maxCleanupBytes = 4 << 10
)

// MaxDecisionBytes bounds what one decision appends besides what its request brings along: a snapshot.
func (s *Coordinator) MaxDecisionBytes() int {
	return s.maxSnapshotBytes + maxCleanupBytes + recordHeaderBytes
}

// RequestBytes bounds what a request about one state brings along.
func RequestBytes(k Key, batches int) int {
	return recordHeaderBytes + 2*len(k.Group) + 2*batches*stateBatchBytes
}

// Len returns how many states there are.
func (s *Coordinator) Len() int { return s.byKey.Len() }

// Resigned has nothing to do: nobody waits here for a later decision.
func (s *Coordinator) Resigned(error) {}

// Loaded begins to look after the log.
func (s *Coordinator) Loaded() {
	s.host.OnCommit(func() { s.isLogCommitted = true })
	s.DropDeleted()
	s.scheduleCleanup(s.options.PruneInterval)
}

// writeSnapshot writes the whole state.
func (s *Coordinator) writeSnapshot(k *stateEntry) {
	s.changes++
	s.rewriteSnapshot(k)
}

// rewriteSnapshot writes a snapshot that changes nothing, so that the records before it can be pruned.
func (s *Coordinator) rewriteSnapshot(k *stateEntry) {
	k.changesAtSnapshot = s.changes
	k.snapshotEpoch, k.updatesSinceSnapshot, k.writeTimestamp = k.snapshotEpoch+1, 0, int64(s.host.Wall())
	at := s.host.NextOffset()
	v := &protocol.ShareSnapshotValue{
		SnapshotEpoch: k.snapshotEpoch, StateEpoch: k.Epoch, LeaderEpoch: k.LeaderEpoch, StartOffset: int64(k.Start),
		DeliveryCompleteCount: k.CompleteCount, CreateTimestamp: k.createTimestamp, WriteTimestamp: k.writeTimestamp,
	}
	for _, b := range k.Batches {
		v.StateBatches = append(v.StateBatches, protocol.ShareSnapshotStateBatch{
			FirstOffset: int64(b.First), LastOffset: int64(b.Last), DeliveryState: int8(b.State), DeliveryCount: b.DeliveryCount,
		})
	}
	s.appendRecord(k.snapshotKey(), v)
	s.trackSnapshotSize(k)
	s.host.OnCommit(func() { k.snapshotOffset = at })
}

// trackSnapshotSize notes how much the snapshot of a state takes.
func (s *Coordinator) trackSnapshotSize(k *stateEntry) {
	s.maxSnapshotBytes = max(s.maxSnapshotBytes, recordHeaderBytes+len(k.key.Group)+len(k.Batches)*stateBatchBytes)
}

func (k *stateEntry) snapshotKey() protocol.Message {
	return &protocol.ShareSnapshotKey{GroupId: k.key.Group, TopicId: k.key.Topic, Partition: k.key.Partition}
}

// appendRecord adds a record to the decision.
func (s *Coordinator) appendRecord(key, value protocol.Message) {
	k, err := protocol.AppendKey(nil, key)
	assert.That(err == nil, "a key can be encoded")
	if value == nil {
		s.host.Append(k, nil)
		return
	}
	v, err := protocol.AppendVersioned(nil, value, 0)
	assert.That(err == nil, "a value can be encoded")
	s.host.Append(k, v)
}
