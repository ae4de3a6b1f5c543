package sim

import (
	"time"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
)

// A broker can keep every guarantee and still be slow or wasteful. No checker of a single run can
// tell, because reasonable cost depends on the workload. Some plans are therefore stored along with
// their costs in the last release.

// Cost is the resource usage of a run. Like all results except wall time, it is a function of the
// plan and the code version.
type Cost struct {
	Written uint64 // bytes that brokers wrote to their disks
	Calls   uint64 // disk operations
	Sent    uint64 // bytes that brokers and clients sent
	// CommitPropagation is the mean time from an append on the leader until a replica knows that it is
	// committed. The mean is over all replicas, including the leader, and all appends that were
	// followed by a pause.
	CommitPropagation time.Duration
}

// commitLatency accumulates Cost.CommitPropagation. It tracks the latest append of each partition.
type commitLatency struct {
	last  map[view.LogKey]lastAppend
	total time.Duration
	count int64
}

// lastAppend is a leader's log end, and when it was reached.
type lastAppend struct {
	end record.Offset
	at  task.Instant
}

// recordCommitLatency updates the commit latency from a replica's state before and after a step. It
// is called only if Options.Costs is set.
func (s *simulation) recordCommitLatency(key view.LogKey, p *replica.Partition, was *check.Replica) {
	now, tracker := s.kernel.Now(), &s.commitLatency
	if p.IsLeader() && p.Log.End() > was.End {
		tracker.last[key] = lastAppend{p.Log.End(), now}
	}
	if last := tracker.last[key]; was.HighWatermark < last.end && p.HighWatermark() >= last.end {
		tracker.total += now.Sub(last.at)
		tracker.count++
	}
}

// cost returns the resource usage of the run.
func (s *simulation) cost() (c Cost) {
	for _, b := range s.machines.Brokers {
		c.Written += b.Disk.BytesWritten
		c.Calls += b.Disk.Operations
	}
	if c.Sent = s.machines.Network.Sent; s.commitLatency.count > 0 {
		c.CommitPropagation = s.commitLatency.total / time.Duration(s.commitLatency.count)
	}
	return c
}
