package share

import (
	"math"
	"time"

	"barnabas/core/assert"
	"barnabas/core/task"
)

// writeOverdueAfter is how long a write may take before nothing more is given out.
const writeOverdueAfter = 5 * time.Second

// Write is what the state has to take over. Only one is on its way at a time, and it is repeated until there is an answer: what was decided
// can't be taken back, since the state may have it.
type Write struct {
	State
	Since   task.Instant
	version uint64
}

// NextWrite returns what was decided since the last write; nil if that is nothing, or while another write is on its way.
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
		case Acquired: // again, since it came back
			b.State, b.DeliveryCount = Available, b.DeliveryCount-1
		case pendingDeadLetter:
			b.State = Available
		}
		w.Batches = append(w.Batches, b)
	}
	p.pendingWrite = w
	return w
}

// WriteDone is told that the state has the last write.
func (p *Partition) WriteDone() {
	assert.That(p.pendingWrite != nil, "a write was on its way")
	p.persistedVersion, p.pendingWrite = p.pendingWrite.version, nil
}

// IsPersisted says whether so many changes are confirmed.
func (p *Partition) IsPersisted(changes uint64) bool { return p.persistedVersion >= changes }

// IsIdle says whether everything is written, and there is nothing to copy.
func (p *Partition) IsIdle() bool {
	_, dead := p.NextDeadLetter()
	return p.pendingWrite == nil && p.version == p.persistedVersion && !dead
}
