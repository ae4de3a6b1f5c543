package share

import (
	"slices"
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
)

// Counts holds the metrics of a share partition.
type Counts struct {
	Start, End int64 // the first incomplete offset, and the first that was never delivered
	Open       int64 // incomplete records from Start to End
	Locked     int64 // open records that are acquired
	GaveUp     int64 // records that reached the delivery limit under this leader
	Refused    int64 // records that share consumers rejected under this leader
	Oldest     time.Duration
}

// Counts returns the current metrics.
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

// Stuck describes a range of records that were redelivered or whose lock was renewed.
type Stuck struct {
	First, Last record.Offset
	Tries       int16         // the delivery count
	Member      string        // the current or last holder
	Host        string        // the host of Member
	Held        time.Duration // how long the lock has been held; 0 if there is none
	Renewed     int           // how often the lock was renewed
	Next        time.Duration // the remaining retry backoff
	Why         ReleaseReason // why they were last released
}

// Stuck yields the records that were delivered more than once, or whose lock was renewed.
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

// ScanStates visits the states of all share partitions. It calls pause before each, and the states
// may change during that call.
func (s *Coordinator) ScanStates(pause func(), visit func(Key, State)) {
	for _, key := range slices.Clone(s.byKey.Keys()) {
		pause()
		if k := s.byKey.At(key); k != nil {
			visit(k.key, k.State)
		}
	}
}
