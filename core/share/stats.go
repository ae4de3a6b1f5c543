package share

import (
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
)

// Counts are figures of one group in one partition.
type Counts struct {
	Start, End int64 // the first record that is not done, and the end of what was given out
	Open       int64 // records between them that are not done
	Locked     int64 // … of which members have so many
	GaveUp     int64 // records that were tried as often as the group allows, since this broker leads
	Refused    int64 // … and that a member rejected
	Oldest     time.Duration
}

// Counts returns the figures.
func (p *Partition) Counts(now task.Instant) Counts {
	c := Counts{Start: int64(p.start), End: int64(p.end), Open: p.inFlight, GaveUp: p.Exhausted, Refused: p.Rejected}
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Acquired {
			c.Locked += int64(s.Last-s.First) + 1
			c.Oldest = max(c.Oldest, now.Sub(s.acquiredAt))
		}
	}
	return c
}

// Stuck is records that a member has had for long, or that came back.
type Stuck struct {
	First, Last record.Offset
	Tries       int16         // so far
	Member      string        // who has them, or had them last
	Host        string        // where that is
	Held        time.Duration // for so long now; 0: nobody has them
	Renewed     int           // their lock, so often
	Next        time.Duration // until their next try
	Why         ReleaseReason // they came back last
}

// Stuck yields records that were given out more than once, or whose lock was renewed.
func (p *Partition) Stuck(now task.Instant, yield func(Stuck) bool) {
	for i := range p.spans {
		s := &p.spans[i]
		if s.State.isTerminal() || s.DeliveryCount == 0 || s.State == Acquired && s.DeliveryCount == 1 && s.renewals == 0 {
			continue
		}
		row := Stuck{First: s.First, Last: s.Last, Tries: s.DeliveryCount, Why: s.releaseReason, Renewed: s.renewals}
		holder := s.lastHolder
		if s.State == Acquired {
			holder, row.Held = s.holder, now.Sub(s.acquiredAt)
		} else if s.deadline > now {
			row.Next = s.deadline.Sub(now)
		}
		if holder != nil {
			row.Member, row.Host = holder.Member, holder.Host
		}
		if !yield(row) {
			return
		}
	}
}
