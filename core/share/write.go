package share

import (
	"math"
	"time"

	"barnabas/core/assert"
	"barnabas/core/task"
)

// writeOverdueAfter is how long a state write may take before delivery pauses.
const writeOverdueAfter = 5 * time.Second

// Write is a state update for the share coordinator. Only one is in flight at a time, and it is
// retried until it gets a response. It cannot be rolled back, because the coordinator may already
// have applied it.
type Write struct {
	State
	Since   task.Instant
	version uint64
}

// NextWrite returns the changes since the last write, or nil if there are none or a write is in
// flight.
func (p *Partition) NextWrite(now task.Instant) *Write {
	if p.pendingWrite != nil || p.version == p.persistedVersion {
		return nil
	}
	w := &Write{Since: now, version: p.version}
	w.Start, w.CompleteCount = p.start, int32(min(int64(p.end-p.start)-p.inFlight, math.MaxInt32))
	for i := range p.spans {
		s := &p.spans[i]
		if !s.isDirty {
			continue
		}
		s.isDirty = false
		b := s.StateBatch
		switch b.State {
		case Acquired: // acquired again after a release
			b.State, b.DeliveryCount = Available, b.DeliveryCount-1
		case pendingDeadLetter:
			b.State = Available
		}
		w.Batches = append(w.Batches, b)
	}
	p.pendingWrite = w
	return w
}

// WriteDone records that the coordinator has persisted the last write.
func (p *Partition) WriteDone() {
	assert.That(p.pendingWrite != nil, "WriteDone requires a write in flight")
	p.persistedVersion, p.pendingWrite = p.pendingWrite.version, nil
}

// IsPersisted reports whether the changes up to this count are persisted.
func (p *Partition) IsPersisted(changes uint64) bool { return p.persistedVersion >= changes }

// IsIdle reports whether all changes are persisted and no dead letter is pending.
func (p *Partition) IsIdle() bool {
	_, dead := p.NextDeadLetter()
	return p.pendingWrite == nil && p.version == p.persistedVersion && !dead
}
