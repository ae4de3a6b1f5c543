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
	// Next returns the offset of the next record that is added.
	Next() record.Offset
	// Answer has f called when the decision is committed, or with an error when that is not known.
	Answer(f func(error))
	// Committed has f called when the decision is committed, however long that takes. If this broker stops leading before, it is not called.
	Committed(f func())
	// Prune deletes the records before the offset. They are committed, and nobody needs them.
	Prune(before record.Offset)
}

// Options are what states need besides their host.
type Options struct {
	UpdatesMax int           // share.coordinator.snapshot.update.records.per.snapshot
	ColdAfter  time.Duration // share.coordinator.cold.partition.snapshot.interval.ms
	PruneEvery time.Duration // share.coordinator.state.topic.prune.interval.ms
	// Exists says whether the cluster has the topic.
	Exists func(topic protocol.UUID) bool
	// LeaderEpoch returns the present leader epoch of the key's partition.
	LeaderEpoch func(Key) int32
}

// State is what is kept of one group in one partition.
type State struct {
	Epoch       int32         // it began anew so often: by whoever resets the group's offsets
	LeaderEpoch int32         // of the newest leader that has read it
	Start       record.Offset // everything below is done; -1: the partition's leader has to decide that yet
	Done        int32         // how many offsets behind the start are done; -1: not known
	Batches     []Batch
}

// kept is a state with what its records need.
type kept struct {
	State
	key       Key
	snapshots int32         // the number of its newest snapshot; -1: there is none yet
	updates   int           // since then
	changesAt uint64        // States.changes at its newest snapshot
	created   int64         // by the wall clock, in milliseconds
	written   int64         // the newest snapshot
	at        record.Offset // where its newest snapshot is that is committed; -1: none is yet
}

// States is the states of one partition of __share_group_state.
type States struct {
	host    Host
	options Options
	byKey   ordered.Map[string, *kept]
	largest int    // the bytes of the largest snapshot so far
	changes uint64 // records in the log, not counting the snapshots that tidy writes
	settled bool   // everything is committed that was read from the log
}

// NewStates returns the states of an empty log.
func NewStates(host Host, o Options) *States { return &States{host: host, options: o} }

const (
	// batchBytes is what a batch takes in a record, and headBytes more than the rest of the record besides the group's name.
	batchBytes = 20
	headBytes  = 200
	// tidiedBytes bounds what one decision removes or writes anew, apart from its last record.
	tidiedBytes = 4 << 10
)

// BytesMax bounds what one decision appends besides what its request brings along: a snapshot.
func (s *States) BytesMax() int { return s.largest + tidiedBytes + headBytes }

// BytesOf bounds what a request about one state brings along.
func BytesOf(k Key, batches int) int { return headBytes + 2*len(k.Group) + 2*batches*batchBytes }

// Len returns how many states there are.
func (s *States) Len() int { return s.byKey.Len() }

// Resigned has nothing to do: nobody waits here for a later decision.
func (s *States) Resigned(error) {}

// Loaded begins to look after the log.
func (s *States) Loaded() {
	s.host.Committed(func() { s.settled = true })
	s.DropDeleted()
	s.tidyLater(s.options.PruneEvery)
}

// snapshot writes the whole state.
func (s *States) snapshot(k *kept) {
	s.changes++
	s.rewrite(k)
}

// rewrite writes a snapshot that changes nothing, so that the records before it can be pruned.
func (s *States) rewrite(k *kept) {
	k.changesAt = s.changes
	k.snapshots, k.updates, k.written = k.snapshots+1, 0, int64(s.host.Wall())
	at := s.host.Next()
	v := &protocol.ShareSnapshotValue{
		SnapshotEpoch: k.snapshots, StateEpoch: k.Epoch, LeaderEpoch: k.LeaderEpoch, StartOffset: int64(k.Start),
		DeliveryCompleteCount: k.Done, CreateTimestamp: k.created, WriteTimestamp: k.written,
	}
	for _, b := range k.Batches {
		v.StateBatches = append(v.StateBatches, protocol.ShareSnapshotStateBatch{
			FirstOffset: int64(b.First), LastOffset: int64(b.Last), DeliveryState: int8(b.State), DeliveryCount: b.Count,
		})
	}
	s.append(k.snapshotKey(), v)
	s.grown(k)
	s.host.Committed(func() { k.at = at })
}

// grown notes how much the snapshot of a state takes.
func (s *States) grown(k *kept) {
	s.largest = max(s.largest, headBytes+len(k.key.Group)+len(k.Batches)*batchBytes)
}

func (k *kept) snapshotKey() protocol.Message {
	return &protocol.ShareSnapshotKey{GroupId: k.key.Group, TopicId: k.key.Topic, Partition: k.key.Partition}
}

// append adds a record to the decision.
func (s *States) append(key, value protocol.Message) {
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
