package share

import (
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
)

// This file keeps former exported names compiling.

// Deprecated: Use AckType.
type Ack = AckType

// Deprecated: Use AckBatch.
type Acks = AckBatch

// Deprecated: Use StateBatch.
type Batch = StateBatch

// Deprecated: Use RequestBytes.
func BytesOf(k Key, batches int) int { return RequestBytes(k, batches) }

// Deprecated: Use MaxDecisionBytes.
func (s *Coordinator) BytesMax() int { return s.MaxDecisionBytes() }

// Deprecated: Use ReadSummary.
func (s *Coordinator) Look(key Key, leaderEpoch int32, reply func(State, error)) {
	s.ReadSummary(key, leaderEpoch, reply)
}

// Deprecated: Use DeadLetter.
type Dead = DeadLetter

// Deprecated: Use DeliveryState.
type Delivery = DeliveryState

// Deprecated: Use AcquiredRange.
type Given = AcquiredRange

// Deprecated: Use LockExpired.
const LockEnded = LockExpired

// Deprecated: Use NeverDelivered.
const NeverGiven = NeverDelivered

// Deprecated: Use NewCoordinator.
func NewStates(host Host, o Options) *Coordinator { return NewCoordinator(host, o) }

// Deprecated: Use DeadLettersWritten.
func (p *Partition) Copied(first, last record.Offset) { p.DeadLettersWritten(first, last) }

// Deprecated: Use Counts.
func (p *Partition) Count(now task.Instant) Counts { return p.Counts(now) }

// Deprecated: Use NextDeadLetter.
func (p *Partition) Dead() (d DeadLetter, has bool) { return p.NextDeadLetter() }

// Deprecated: Use NextDeadline.
func (p *Partition) Due(now task.Instant) task.Instant { return p.NextDeadline(now) }

// Deprecated: Use ExpireLocks.
func (p *Partition) Expire(now task.Instant, o *Config) bool { return p.ExpireLocks(now, o) }

// Deprecated: Use ExtendLocks.
func (p *Partition) Forgive(d time.Duration) { p.ExtendLocks(d) }

// Deprecated: Use IsIdle.
func (p *Partition) IsQuiet() bool { return p.IsIdle() }

// Deprecated: Use IsPersisted.
func (p *Partition) IsWritten(changes uint64) bool { return p.IsPersisted(changes) }

// Deprecated: Use ReleaseAll.
func (p *Partition) Leave(h *Holder, now task.Instant, o *Config) bool {
	return p.ReleaseAll(h, now, o)
}

// Deprecated: Use AdvanceLogStart.
func (p *Partition) Lost(before record.Offset) { p.AdvanceLogStart(before) }

// Deprecated: Use NextFetchOffset.
func (p *Partition) Next(now task.Instant, o *Config) (at record.Offset, has bool) {
	return p.NextFetchOffset(now, o)
}

// Deprecated: Use InFlight.
func (p *Partition) Open() int64 { return p.InFlight() }

// Deprecated: Use NextWrite.
func (p *Partition) Write(now task.Instant) *Write { return p.NextWrite(now) }

// Deprecated: Use WriteDone.
func (p *Partition) Written() { p.WriteDone() }

// Deprecated: Use LogBatch.
type Piece = LogBatch

// Deprecated: Use ReplaceState.
const Replaces = ReplaceState

// Deprecated: Use Config.
type Settings = Config

// Deprecated: Use Coordinator.
type States = Coordinator

// Deprecated: Use ReleaseReason.
type Why = ReleaseReason
