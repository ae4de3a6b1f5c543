package share

import (
	"fmt"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Initialize creates or resets the state with a start offset; -1 leaves the choice to the partition
// leader. Each reset must use a higher state epoch. A duplicate or delayed request changes nothing,
// because records may have been acknowledged since. The start offset refers to the log in the
// partition's current leader epoch, which is stored with it. Errors: FENCED_STATE_EPOCH,
// INVALID_REQUEST.
func (s *Coordinator) Initialize(key Key, epoch int32, start record.Offset, reply func(error)) {
	k := s.byKey.At(key.String())
	isDuplicate := k != nil && epoch == k.Epoch
	if mutant.On(mutant.QueueBegunTwice) {
		isDuplicate = false
	}
	switch {
	case key.Partition < 0 || epoch < 0 || start < -1:
		reply(fmt.Errorf("%w: the partition and state epoch must not be negative, and the start offset must be at least -1", protocol.ErrInvalidRequest))
		return
	case k != nil && epoch < k.Epoch:
		reply(fmt.Errorf("%w: the current state epoch is %d", protocol.ErrFencedStateEpoch, k.Epoch))
		return
	case isDuplicate:
		s.host.Respond(reply)
		return
	case k == nil:
		k = &stateEntry{key: key, snapshotEpoch: -1, createTimestamp: int64(s.host.Wall()), snapshotOffset: -1}
		s.byKey.Set(key.String(), k)
	}
	assert.AtLeast(epoch, k.Epoch, key.Group, "the state epoch must not decrease")
	k.Epoch, k.Start, k.CompleteCount, k.Batches = epoch, start, 0, nil
	if start < 0 {
		k.CompleteCount = -1
	}
	if start > 0 {
		k.LeaderEpoch = max(k.LeaderEpoch, s.options.LeaderEpoch(key))
	}
	s.writeSnapshot(k)
	s.host.Respond(reply)
}

// Read returns the state to a new partition leader, and fences the writes of earlier leaders.
// Errors: FENCED_LEADER_EPOCH; INVALID_REQUEST if the state is not initialized.
func (s *Coordinator) Read(key Key, leaderEpoch int32, reply func(State, error)) {
	k, err := s.find(key, leaderEpoch)
	if err != nil {
		reply(State{}, err)
		return
	}
	if leaderEpoch > k.LeaderEpoch {
		s.writeUpdate(k, &State{LeaderEpoch: leaderEpoch, Start: -1, CompleteCount: k.CompleteCount})
	}
	read := k.State
	s.host.Respond(func(err error) { reply(read, err) })
}

// find returns the state for a partition leader. A leader epoch of -1 skips the fencing check.
func (s *Coordinator) find(key Key, leaderEpoch int32) (*stateEntry, error) {
	k := s.byKey.At(key.String())
	if mutant.On(mutant.FormerQueueWrites) {
		leaderEpoch = -1
	}
	switch {
	case k == nil:
		return nil, fmt.Errorf("%w: the share partition is not initialized for group %.100q", protocol.ErrInvalidRequest, key.Group)
	case leaderEpoch >= 0 && leaderEpoch < k.LeaderEpoch:
		return nil, fmt.Errorf("%w: the current leader epoch is %d", protocol.ErrFencedLeaderEpoch, k.LeaderEpoch)
	}
	return k, nil
}

// Write merges a leader's changes since its last write. It is idempotent. Errors:
// FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH, INVALID_REQUEST.
func (s *Coordinator) Write(key Key, update *State, reply func(error)) {
	k, err := s.find(key, update.LeaderEpoch)
	isFenced := err == nil && update.Epoch >= 0 && update.Epoch < k.Epoch
	if mutant.On(mutant.QueueResetForgotten) {
		isFenced = false
	}
	switch {
	case err != nil:
		reply(err)
		return
	case isFenced:
		reply(fmt.Errorf("%w: the current state epoch is %d", protocol.ErrFencedStateEpoch, k.Epoch))
		return
	case !areValidBatches(update.Batches) || update.Start < -1:
		reply(fmt.Errorf("%w: invalid start offset, or invalid or unordered state batches", protocol.ErrInvalidRequest))
		return
	case update.CompleteCount == ReplaceState:
		s.replace(k, update, reply)
		return
	}
	if update.Epoch >= 0 {
		assert.AtLeast(update.Epoch, k.Epoch, key.Group, "an update from before a reset must not change the state")
	}
	s.writeUpdate(k, update)
	s.host.Respond(reply)
}

// writeUpdate applies an update and writes it, or writes a snapshot after enough updates.
func (s *Coordinator) writeUpdate(k *stateEntry, update *State) {
	if update.LeaderEpoch >= 0 {
		assert.AtLeast(update.LeaderEpoch, k.LeaderEpoch, k.key.Group, "a fenced leader must not change the state")
	}
	start := k.Start
	k.mergeUpdate(update)
	assert.AtLeast(k.Start, start, k.key.Group, "an update must not lower the start offset")
	if k.updatesSinceSnapshot+1 > s.options.UpdatesPerSnapshot {
		s.writeSnapshot(k)
		return
	}
	k.updatesSinceSnapshot++
	s.changes++
	v := &protocol.ShareUpdateValue{
		SnapshotEpoch: k.snapshotEpoch, LeaderEpoch: update.LeaderEpoch, StartOffset: int64(update.Start), DeliveryCompleteCount: update.CompleteCount,
	}
	for _, b := range update.Batches {
		v.StateBatches = append(v.StateBatches, protocol.ShareUpdateStateBatch{
			FirstOffset: int64(b.First), LastOffset: int64(b.Last), DeliveryState: int8(b.State), DeliveryCount: b.DeliveryCount,
		})
	}
	s.appendRecord(&protocol.ShareUpdateKey{GroupId: k.key.Group, TopicId: k.key.Topic, Partition: k.key.Partition}, v)
	s.trackSnapshotSize(k)
}

// mergeUpdate merges a leader's changes into the state.
func (k *stateEntry) mergeUpdate(update *State) {
	k.LeaderEpoch, k.Start = max(k.LeaderEpoch, update.LeaderEpoch), max(k.Start, update.Start)
	if mutant.On(mutant.QueueWritesOvertake) && update.Start >= 0 {
		k.Start = update.Start
	}
	if update.CompleteCount >= 0 {
		k.CompleteCount = update.CompleteCount
	}
	k.Batches = mergeBatches(k.Batches, update.Batches, k.Start)
}

// Delete removes the state. It succeeds if there is none.
func (s *Coordinator) Delete(key Key, reply func(error)) {
	if k := s.byKey.At(key.String()); k != nil {
		s.remove(k)
	}
	s.host.Respond(reply)
}

func (s *Coordinator) remove(k *stateEntry) {
	s.changes++
	s.appendRecord(k.snapshotKey(), nil)
	s.uncount(k.key)
	s.byKey.Delete(k.key.String())
}

// ReadSummary returns the state without fencing any leader, for describing a group's offsets.
// Errors: INVALID_REQUEST if the state is not initialized.
func (s *Coordinator) ReadSummary(key Key, leaderEpoch int32, reply func(State, error)) {
	k, err := s.find(key, leaderEpoch)
	if err != nil {
		reply(State{}, err)
		return
	}
	read := k.State
	read.Batches = slices.Clone(read.Batches)
	s.host.Respond(func(err error) { reply(read, err) })
}
