package share

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/task"
)

// release makes records available again, or archives them when they were tried often enough.
func (p *Partition) release(s *span, reason ReleaseReason, now task.Instant, o *Config) {
	s.releaseReason, s.lastHolder = reason, s.holder
	if s.DeliveryCount >= o.DeliveryLimit {
		p.Exhausted += int64(s.Last-s.First) + 1
		p.archive(s, o)
		return
	}
	p.setState(s, Available)
	if d := o.retryBackoff(s.DeliveryCount); d > 0 {
		s.deadline = now.Add(d)
	}
}

// ReleaseAll gives back what a session has that is over, and says whether it had something.
func (p *Partition) ReleaseAll(h *Holder, now task.Instant, o *Config) bool {
	return p.releaseIf(func(s *span) bool { return s.holder == h }, MemberGone, now, o)
}

// ExpireLocks gives back what members have had for too long, and says whether there was something.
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

// ExtendLocks prolongs all locks: the broker stood still for so long, and could not hear the members.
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

// NextDeadline returns when the next lock ends, or the next record has waited long enough.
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
