package replica

import (
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// ToHighWatermark asks DeleteRecords for everything that is committed.
const ToHighWatermark record.Offset = -1

// DeleteRecords moves the start of a log that is led here to the offset, if it is not there yet, and returns the offset:
// of ToHighWatermark, what that is. The records are gone for clients at once, but for good only when AwaitDeleted says so.
// Errors: NOT_LEADER_OR_FOLLOWER; OFFSET_OUT_OF_RANGE above the high watermark; KAFKA_STORAGE_ERROR.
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
	if to > p.Log.Start() {
		p.Log.AdvanceStart(to)
		p.onLogStartAdvanced()
	}
	return to, nil
}

// LowWatermark returns the offset below which no live replica holds a record any more, also after a crash of all of them;
// -1 while one has not said where its log starts. An in-sync replica counts even while its broker is fenced, as it is right after a restart: it may
// be the next leader. Requires: this broker leads.
func (p *Partition) LowWatermark() record.Offset {
	low := p.Log.DurableStart()
	if mutant.On(mutant.DeletionOfLeaderAlone) {
		return low
	}
	for id, f := range p.followers.All {
		counts := p.manager.options.IsAlive(id) || slices.Contains(p.isr, id)
		if f.durableStart < low && counts {
			low = f.durableStart
		}
	}
	return low
}

// AwaitDeleted has done called when the low watermark has reached the offset: at once, or later. done gets
// NOT_LEADER_OR_FOLLOWER when this broker stops leading before, KAFKA_STORAGE_ERROR when its log directory fails. The
// returned wait may be given up.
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

// completeDeleteWaits ends the waits that the low watermark has reached.
func (p *Partition) completeDeleteWaits() {
	if p.role == roleLeader && p.deleteWaits.hasWaits() {
		p.deleteWaits.completeUpTo(p.LowWatermark())
	}
}

// recheckDeleteWaits looks again at every wait for a low watermark: a replica that is down does not count.
func (m *Manager) recheckDeleteWaits() {
	for _, number := range slices.Clone(m.deleting.Keys()) {
		p := m.deleting.At(number)
		p.completeDeleteWaits()
		if !p.deleteWaits.hasWaits() {
			m.deleting.Delete(number)
		}
	}
}
