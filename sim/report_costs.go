package sim

import (
	"time"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// A broker may do all that is promised, and do it slowly, or take far more than it needs. No judge of a single run can tell: what is much depends on
// the work. So some plans are kept, with what they took in the last release.

// Cost is what a run took. It is a function of the plan and the commit, as everything is but the wall clock.
type Cost struct {
	Written uint64 // bytes that brokers wrote to their disks
	Calls   uint64 // operations of their disks
	Sent    uint64 // bytes that brokers and clients sent
	// Spread is how long it took until a broker knew that a record was committed, from when the leader had it: the mean of all replicas, the
	// leader among them, and of all appends after which there was a pause.
	Spread time.Duration
}

// spreading is the last append of each partition, until everybody knows that it is committed.
type spreading struct {
	last  map[logKey]appended
	total time.Duration
	count int64
}

// appended is where the leader's log ended, and since when.
type appended struct {
	end record.Offset
	at  task.Instant
}

// noteSpread notes how far a replica was before a step, and is now. Only runs that are asked for what they cost do so.
func (w *world) noteSpread(key logKey, p *replica.Partition, was *seen) {
	now, s := w.kernel.Now(), &w.spreading
	if p.IsLeader() && p.Log.End() > was.end {
		s.last[key] = appended{p.Log.End(), now}
	}
	if last := s.last[key]; was.high < last.end && p.HighWatermark() >= last.end {
		s.total += now.Sub(last.at)
		s.count++
	}
}

// cost returns what the run took.
func (w *world) cost() (c Cost) {
	for _, b := range w.brokers {
		c.Written += b.machine.BytesWritten
		c.Calls += b.machine.Operations
	}
	if c.Sent = w.network.Sent; w.spreading.count > 0 {
		c.Spread = w.spreading.total / time.Duration(w.spreading.count)
	}
	return c
}
