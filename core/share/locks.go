package share

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/task"
)

// giveBack makes records available again, or archives them when they were tried often enough.
func (p *Partition) giveBack(s *span, why Why, now task.Instant, o *Settings) {
	s.why, s.from = why, s.holder
	if s.Count >= o.TriesMax {
		p.GaveUp += int64(s.Last-s.First) + 1
		p.giveUp(s, o)
		return
	}
	p.become(s, Available)
	if d := o.delay(s.Count); d > 0 {
		s.until = now.Add(d)
	}
}

// Leave gives back what a session has that is over, and says whether it had something.
func (p *Partition) Leave(h *Holder, now task.Instant, o *Settings) bool {
	return p.giveBackIf(func(s *span) bool { return s.holder == h }, MemberGone, now, o)
}

// Expire gives back what members have had for too long, and says whether there was something.
func (p *Partition) Expire(now task.Instant, o *Settings) bool {
	return p.giveBackIf(func(s *span) bool { return s.until <= now }, LockEnded, now, o)
}

func (p *Partition) giveBackIf(is func(*span) bool, why Why, now task.Instant, o *Settings) (some bool) {
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Acquired && is(s) {
			p.giveBack(s, why, now, o)
			some = true
		}
	}
	if some {
		p.settle()
	}
	return some
}

// Forgive prolongs all locks: the broker stood still for so long, and could not hear the members.
func (p *Partition) Forgive(d time.Duration) {
	if mutant.On(mutant.QueuePauseCounted) {
		return
	}
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Acquired {
			s.until = s.until.Add(d)
		}
	}
}

// Due returns when the next lock ends, or the next record has waited long enough.
func (p *Partition) Due(now task.Instant) task.Instant {
	due := task.Never
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Acquired || s.State == Available && s.until > now {
			due = min(due, s.until)
		}
	}
	return due
}

// HasLocks reports whether any record is acquired by the holder.
func (p *Partition) HasLocks(h *Holder) bool {
	return slices.ContainsFunc(p.spans, func(s span) bool { return s.holder == h })
}
