package replica

import (
	"fmt"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// ToHighWatermark makes DeleteRecords delete all committed records.
const ToHighWatermark record.Offset = -1

// DeleteRecords advances the leader's log start offset to the given offset and returns that offset,
// with ToHighWatermark resolved. Clients stop seeing the records immediately, but the deletion is
// permanent only when AwaitDeleted completes. Errors: NOT_LEADER_OR_FOLLOWER; OFFSET_OUT_OF_RANGE
// above the high watermark; KAFKA_STORAGE_ERROR.
func (p *Partition) DeleteRecords(to record.Offset) (record.Offset, error) {
	if p.role != roleLeader {
		return -1, protocol.ErrNotLeaderOrFollower
	}
	if to == ToHighWatermark {
		to = p.highWatermark
	}
	limit := p.highWatermark
	if mutant.On(mutant.DeletionShortOfEnd) {
		limit--
	}
	if to < 0 || to > limit {
		return -1, fmt.Errorf("%w: %d, the high watermark is %d", protocol.ErrOffsetOutOfRange, to, p.highWatermark)
	}
	if err := p.manager.directory.Failure(); err != nil {
		return -1, fmt.Errorf("%w: %w", protocol.ErrKafkaStorageError, err)
	}
	if p.manager.stopped {
		return -1, fmt.Errorf("%w: %w", protocol.ErrNotLeaderOrFollower, storage.ErrStopping)
	}
	p.deletedBelow = max(p.deletedBelow, to)
	if to > p.Log.Start() {
		p.deleteBelow(to)
		p.onLogStartAdvanced()
	}
	return to, nil
}

// deleteBelow advances the log start offset.
func (p *Partition) deleteBelow(to record.Offset) {
	assert.AtMost(to, p.highWatermark, p.Log.Name, "only committed records may be deleted")
	p.Log.AdvanceStart(to)
}

// LowWatermark returns the minimum durable log start offset of the live replicas, or -1 while one
// has not reported its own. A member of the maximal ISR or the ELR counts even while fenced,
// because it may become the next leader. Requires: this broker is the leader.
func (p *Partition) LowWatermark() record.Offset {
	low := p.Log.DurableStart()
	if mutant.On(mutant.DeletionOfLeaderAlone) {
		return low
	}
	for id, f := range p.followers.All {
		counts := p.manager.options.IsAlive(id) || p.isElectable(id)
		if f.durableStart < low && counts {
			low = f.durableStart
		}
	}
	return low
}

// AwaitDeleted calls done, possibly immediately, when the low watermark reaches the offset. done
// gets NOT_LEADER_OR_FOLLOWER if this broker loses leadership first, and KAFKA_STORAGE_ERROR if its
// log directory fails. The returned wait can be canceled.
func (p *Partition) AwaitDeleted(to record.Offset, done func(error)) *Wait {
	if p.LowWatermark() >= to {
		done(nil)
		return nil
	}
	p.manager.deleting.Set(p.Log.Number, p)
	w := NewWait(done)
	p.deleteWaits.add(w, to)
	return w
}

// completeDeleteWaits completes the waits that the low watermark has reached.
func (p *Partition) completeDeleteWaits() {
	if p.role == roleLeader && p.deleteWaits.hasWaits() {
		p.deleteWaits.completeUpTo(p.LowWatermark())
	}
}

// recheckDeleteWaits reevaluates all waits for a low watermark, because a replica that has gone
// down no longer holds it back.
func (m *Manager) recheckDeleteWaits() {
	for _, number := range slices.Clone(m.deleting.Keys()) {
		p := m.deleting.At(number)
		p.completeDeleteWaits()
		if !p.deleteWaits.hasWaits() {
			m.deleting.Delete(number)
		}
	}
}
