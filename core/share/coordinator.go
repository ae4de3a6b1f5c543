package share

import (
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/internal/clientstate"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Host is the coordinator runtime that Coordinator runs on. All calls to Append, Respond and
// OnCommit during one call into Coordinator form one decision: the records are appended atomically,
// and the responses are sent when they are committed.
type Host interface {
	Now() task.Instant
	Wall() env.Timestamp
	// At schedules decide to run as a separate decision.
	At(when task.Instant, decide func()) *task.Timer
	// Append adds a record to the decision. A nil value is a tombstone.
	Append(key, value []byte)
	// NextOffset returns the offset that the next appended record will get.
	NextOffset() record.Offset
	// Respond calls f when the decision is committed, or with an error if the outcome is unknown.
	Respond(f func(error))
	// OnCommit calls f when the decision is committed, without a timeout. If this broker loses
	// leadership first, f is not called.
	OnCommit(f func())
	// Prune deletes the records before the offset, which must be committed and obsolete.
	Prune(before record.Offset)
}

// Options holds the configuration and dependencies of a Coordinator.
type Options struct {
	UpdatesPerSnapshot   int           // share.coordinator.snapshot.update.records.per.snapshot
	ColdSnapshotInterval time.Duration // share.coordinator.cold.partition.snapshot.interval.ms
	PruneInterval        time.Duration // share.coordinator.state.topic.prune.interval.ms
	// TopicExists reports whether the topic exists.
	TopicExists func(topic protocol.UUID) bool
	// LeaderEpoch returns the current leader epoch of the key's partition.
	LeaderEpoch func(Key) int32
	Budget      *clientstate.Budget // the broker's memory for client state; may be nil
}

// State is the persistent state of a share partition, which is one group's progress in one
// partition.
type State struct {
	Epoch         int32         // the state epoch, which increases with each reset of the group's offsets
	LeaderEpoch   int32         // leader epoch of the newest partition leader that has read the state
	Start         record.Offset // all records below are complete; -1 if the partition leader has yet to choose it
	CompleteCount int32         // the number of complete offsets above Start; -1 if unknown
	Batches       []StateBatch
}

// stateEntry is a State with the bookkeeping for its records.
type stateEntry struct {
	State
	key                  Key
	snapshotEpoch        int32 // the epoch of its newest snapshot; -1 if there is none
	updatesSinceSnapshot int
	changesAtSnapshot    uint64        // Coordinator.changes at its newest snapshot
	createTimestamp      int64         // wall-clock time in milliseconds
	writeTimestamp       int64         // write time of the newest snapshot
	snapshotOffset       record.Offset // the offset of its newest committed snapshot; -1 if there is none
	measuredBytes        int
}

// Coordinator is the share coordinator for one partition of __share_group_state.
type Coordinator struct {
	host             Host
	options          Options
	byKey            ordered.Map[string, *stateEntry]
	maxSnapshotBytes int    // the size of the largest snapshot so far
	changes          uint64 // records in the log, excluding the snapshots that cleanUp causes
	isLogCommitted   bool   // all replayed records are known to be committed
	memoryBytes      int64  // the sum of the states' measuredBytes
	releaseBudget    func()
}

// NewCoordinator returns the coordinator for an empty log.
func NewCoordinator(host Host, o Options) *Coordinator {
	s := &Coordinator{host: host, options: o}
	// The state only counts. The group coordinators admit the groups and members that create it.
	s.releaseBudget = o.Budget.Register(clientstate.Groups, func() int64 { return s.memoryBytes })
	return s
}

const (
	// stateBatchBytes is the size of a state batch in a record. recordHeaderBytes is an upper bound
	// on the rest of the record, excluding the group ID.
	stateBatchBytes   = 20
	recordHeaderBytes = 200
	// maxCleanupBytes limits the tombstones and snapshots of one cleanup decision, excluding its
	// last record.
	maxCleanupBytes = 4 << 10
)

// MaxDecisionBytes returns an upper bound on what one decision appends in addition to the data of
// its request, which is one snapshot.
func (s *Coordinator) MaxDecisionBytes() int {
	return s.maxSnapshotBytes + maxCleanupBytes + recordHeaderBytes
}

// RequestBytes bounds what a request for one share partition adds to its decision.
func RequestBytes(k Key, batches int) int {
	return recordHeaderBytes + 2*len(k.Group) + 2*batches*stateBatchBytes
}

// Len returns the number of share partitions.
func (s *Coordinator) Len() int { return s.byKey.Len() }

// Resigned releases the memory budget. No request waits for a later decision.
func (s *Coordinator) Resigned(error) { s.releaseBudget() }

// Loaded is called after the replay. It starts the periodic cleanup of the log.
func (s *Coordinator) Loaded() {
	s.options.Budget.Loaded()
	s.host.OnCommit(func() { s.isLogCommitted = true })
	s.DropDeleted()
	s.scheduleCleanup(s.options.PruneInterval)
}

// writeSnapshot writes the full state.
func (s *Coordinator) writeSnapshot(k *stateEntry) {
	s.changes++
	s.rewriteSnapshot(k)
}

// rewriteSnapshot writes a snapshot that changes nothing, so that the records before it can be
// pruned.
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

// trackSnapshotSize includes the state's snapshot in maxSnapshotBytes, and updates its memory
// estimate (rule A11).
func (s *Coordinator) trackSnapshotSize(k *stateEntry) {
	s.maxSnapshotBytes = max(s.maxSnapshotBytes, recordHeaderBytes+len(k.key.Group)+len(k.Batches)*stateBatchBytes)
	n := stateMemory + 2*len(k.key.Group) + cap(k.Batches)*stateBatchBytes
	s.memoryBytes += int64(n - k.measuredBytes)
	k.measuredBytes = n
}

// stateMemory estimates the bytes of a state without its group ID and batches.
const stateMemory = 250

// uncount subtracts a state from the memory estimate, before it is deleted or replaced.
func (s *Coordinator) uncount(key Key) {
	if k := s.byKey.At(key.String()); k != nil {
		s.memoryBytes -= int64(k.measuredBytes)
	}
}

func (k *stateEntry) snapshotKey() protocol.Message {
	return &protocol.ShareSnapshotKey{GroupId: k.key.Group, TopicId: k.key.Topic, Partition: k.key.Partition}
}

// appendRecord adds a record to the decision.
func (s *Coordinator) appendRecord(key, value protocol.Message) {
	k, err := protocol.AppendKey(nil, key)
	assert.That(err == nil, "encoding a record key must not fail")
	if value == nil {
		s.host.Append(k, nil)
		return
	}
	v, err := protocol.AppendVersioned(nil, value, 0)
	assert.That(err == nil, "encoding a record value must not fail")
	s.host.Append(k, v)
}
