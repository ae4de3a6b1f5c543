package share

import (
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// release makes records available again, or archives them if they have reached the delivery limit.
func (p *Partition) release(s *span, reason ReleaseReason, now task.Instant, o *Config) {
	assert.Equal(s.State, Acquired, "share partition", "only acquired records are released")
	s.releaseReason, s.lastHolder = reason, s.holder
	if s.DeliveryCount >= o.DeliveryLimit {
		p.Exhausted += int64(s.Last-s.First) + 1
		p.archive(s, o)
		return
	}
	if mutant.On(mutant.ReleaseUncounted) {
		s.DeliveryCount--
	}
	p.setState(s, Available)
	if d := o.retryBackoff(s.DeliveryCount); d > 0 {
		s.deadline = now.Add(d)
	}
}

// ReleaseAll releases the records of a session that has ended, and reports whether it held any.
func (p *Partition) ReleaseAll(h *Holder, now task.Instant, o *Config) bool {
	return p.releaseIf(func(s *span) bool { return s.holder == h }, MemberGone, now, o)
}

// ExpireLocks releases the records whose locks have expired, and reports whether there were any.
func (p *Partition) ExpireLocks(now task.Instant, o *Config) bool {
	return p.releaseIf(func(s *span) bool { return s.deadline <= now }, LockExpired, now, o)
}

func (p *Partition) releaseIf(matches func(*span) bool, reason ReleaseReason, now task.Instant, o *Config) (released bool) {
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Acquired && matches(s) {
			p.release(s, reason, now, o)
			released = true
		}
	}
	if released {
		p.compact()
	}
	return released
}

// ExtendLocks extends all locks by d, after the broker stalled for that long and could not receive
// acknowledgements.
func (p *Partition) ExtendLocks(d time.Duration) {
	if mutant.On(mutant.QueuePauseCounted) {
		return
	}
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Acquired {
			s.deadline = s.deadline.Add(d)
		}
	}
}

// NextDeadline returns when the next lock or retry backoff expires.
func (p *Partition) NextDeadline(now task.Instant) task.Instant {
	due := task.Never
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Acquired || s.State == Available && s.deadline > now {
			due = min(due, s.deadline)
		}
	}
	return due
}

// HasLocks reports whether any record is acquired by the holder.
func (p *Partition) HasLocks(h *Holder) bool {
	return slices.ContainsFunc(p.spans, func(s span) bool { return s.holder == h })
}
