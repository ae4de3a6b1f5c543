package share

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Replay applies a batch from the log. Kafka compresses these batches if
// share.coordinator.state.topic.compression.codec is set.
func (s *Coordinator) Replay(batch []byte) error {
	h, err := record.Check(batch)
	if err != nil {
		return err
	}
	if h.Attributes.IsControl() || h.Count == 0 {
		return nil
	}
	records, err := compress.Decompress(h.Attributes.Codec(), batch[record.HeaderBytes:h.Length])
	if err != nil {
		return err
	}
	var failed error
	err = record.Walk(records, h.Count, func(r *record.Record) error {
		at := h.BaseOffset + record.Offset(r.OffsetDelta)
		if err := s.apply(at, r.Key, r.Value); err != nil {
			failed = fmt.Errorf("offset %d: %w", at, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return failed
}

// apply applies a record to the state.
func (s *Coordinator) apply(at record.Offset, key, value []byte) error {
	decoded, err := protocol.ShareGroupState.DecodeKey(key)
	if err != nil {
		return err
	}
	s.changes++
	var k Key
	switch m := decoded.(type) {
	case *protocol.ShareSnapshotKey:
		k = Key{m.GroupId, m.TopicId, m.Partition}
	case *protocol.ShareUpdateKey:
		k = Key{m.GroupId, m.TopicId, m.Partition}
	}
	if value == nil {
		s.uncount(k)
		s.byKey.Delete(k.String())
		return nil
	}
	m, _, err := protocol.ShareGroupState.DecodeValue(decoded.APIKey(), value)
	if err != nil {
		return err
	}
	switch v := m.(type) {
	case *protocol.ShareSnapshotValue:
		return s.applySnapshot(at, k, v)
	case *protocol.ShareUpdateValue:
		return s.applyUpdate(k, v)
	}
	return nil
}

// storedArchiving is the delivery state that Kafka stores for a record on its way to
// a dead-letter topic. It is loaded as available, like pendingDeadLetter.
const storedArchiving = 3

func batchFromRecord(first, last int64, state int8, count int16) StateBatch {
	if state == storedArchiving {
		state = int8(Available)
	}
	return StateBatch{record.Offset(first), record.Offset(last), DeliveryState(state), count}
}

func (s *Coordinator) applySnapshot(at record.Offset, key Key, v *protocol.ShareSnapshotValue) error {
	k := &stateEntry{
		key: key, snapshotEpoch: v.SnapshotEpoch, createTimestamp: v.CreateTimestamp, writeTimestamp: v.WriteTimestamp, snapshotOffset: at,
		changesAtSnapshot: s.changes,
		State:             State{Epoch: v.StateEpoch, LeaderEpoch: v.LeaderEpoch, Start: record.Offset(v.StartOffset), CompleteCount: v.DeliveryCompleteCount},
	}
	for _, b := range v.StateBatches {
		k.Batches = append(k.Batches, batchFromRecord(b.FirstOffset, b.LastOffset, b.DeliveryState, b.DeliveryCount))
	}
	if !areValidBatches(k.Batches) {
		return fmt.Errorf("the snapshot of %.200q has invalid or unordered state batches", key)
	}
	s.uncount(key)
	s.byKey.Set(key.String(), k)
	s.trackSnapshotSize(k)
	return nil
}

// applyUpdate applies an update record. Updates that precede the state's first remaining snapshot
// are already included in it.
func (s *Coordinator) applyUpdate(key Key, v *protocol.ShareUpdateValue) error {
	k := s.byKey.At(key.String())
	if k == nil {
		return nil
	}
	update := State{LeaderEpoch: v.LeaderEpoch, Start: record.Offset(v.StartOffset), CompleteCount: v.DeliveryCompleteCount}
	for _, b := range v.StateBatches {
		update.Batches = append(update.Batches, batchFromRecord(b.FirstOffset, b.LastOffset, b.DeliveryState, b.DeliveryCount))
	}
	if !areValidBatches(update.Batches) {
		return fmt.Errorf("an update of %.200q has invalid or unordered state batches", key)
	}
	k.mergeUpdate(&update)
	k.updatesSinceSnapshot++
	s.trackSnapshotSize(k)
	return nil
}

// DropDeleted removes the state of deleted topics, which would otherwise block pruning forever.
func (s *Coordinator) DropDeleted() { s.host.At(s.host.Now(), s.removeDeletedTopics) }

func (s *Coordinator) removeDeletedTopics() {
	left := maxCleanupBytes
	for _, name := range slices.Clone(s.byKey.Keys()) {
		k := s.byKey.At(name)
		if s.options.TopicExists(k.key.Topic) {
			continue
		}
		if left <= 0 {
			s.DropDeleted()
			return
		}
		left -= recordHeaderBytes + len(k.key.Group)
		s.remove(k)
	}
}

func (s *Coordinator) scheduleCleanup(after time.Duration) {
	s.host.At(s.host.Now().Add(after), s.cleanUp)
}

// cleanUp prunes the records before the oldest snapshot that is still needed.
func (s *Coordinator) cleanUp() {
	s.snapshotColdStates(int64(s.host.Wall()) - s.options.ColdSnapshotInterval.Milliseconds())
}

// snapshotColdStates writes a new snapshot of each state whose last one is from the cutoff time or
// before, and then prunes. An idle state would otherwise retain the records of all busy ones. While
// all states are idle, nothing is written.
func (s *Coordinator) snapshotColdStates(cutoff int64) {
	left := maxCleanupBytes
	for _, k := range s.byKey.All {
		if k.changesAtSnapshot == s.changes || k.writeTimestamp > cutoff {
			continue
		}
		if left <= 0 {
			s.host.At(s.host.Now(), func() { s.snapshotColdStates(cutoff) })
			return
		}
		left -= recordHeaderBytes + len(k.key.Group) + len(k.Batches)*stateBatchBytes
		s.rewriteSnapshot(k)
	}
	s.prune()
	s.scheduleCleanup(s.options.PruneInterval)
}

func (s *Coordinator) prune() {
	oldest := record.Offset(-1)
	for _, k := range s.byKey.All {
		if k.snapshotOffset >= 0 && (oldest < 0 || k.snapshotOffset < oldest) {
			oldest = k.snapshotOffset
		}
	}
	if s.isLogCommitted && oldest > 0 {
		s.host.Prune(oldest)
	}
}
