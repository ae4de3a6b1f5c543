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

// commitLatency is the last append of each partition, until everybody knows that it is committed.
type commitLatency struct {
	last  map[logKey]lastAppend
	total time.Duration
	count int64
}

// lastAppend is where the leader's log ended, and since when.
type lastAppend struct {
	end record.Offset
	at  task.Instant
}

// recordCommitLatency notes how far a replica was before a step, and is now. Only runs that are asked for what they cost do so.
func (s *simulation) recordCommitLatency(key logKey, p *replica.Partition, was *replicaState) {
	now, tracker := s.kernel.Now(), &s.commitLatency
	if p.IsLeader() && p.Log.End() > was.end {
		tracker.last[key] = lastAppend{p.Log.End(), now}
	}
	if last := tracker.last[key]; was.highWatermark < last.end && p.HighWatermark() >= last.end {
		tracker.total += now.Sub(last.at)
		tracker.count++
	}
}

// cost returns what the run took.
func (s *simulation) cost() (c Cost) {
	for _, b := range s.brokers {
		c.Written += b.disk.BytesWritten
		c.Calls += b.disk.Operations
	}
	if c.Sent = s.network.Sent; s.commitLatency.count > 0 {
		c.Spread = s.commitLatency.total / time.Duration(s.commitLatency.count)
	}
	return c
}
