package sim

import (
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
)

// This file writes the table of causes (package excuse). Network and disk faults are recorded when
// they fire. The state of processes and partitions is polled, at least before every question.

// dialTimeout is how long a dial that began during a network partition may hang after it heals.
const dialTimeout = 10 * time.Second

// maxRetransmitDelay bounds the time until lost bytes arrive, or the connection is replaced.
const maxRetransmitDelay = 4 * time.Second

// recordCause records that a cause affects the broker until the given time.
func (b *broker) recordCause(cause excuse.Cause, until task.Instant) {
	b.sim.causes.Record(cause, b.Place(), until)
}

// disruptedUntil returns until when a fault disrupts the broker, as far as is known.
func (b *broker) disruptedUntil() task.Instant {
	return b.sim.causes.Until(excuse.Disruption, b.Place())
}

// recordFaultDisruption records the cause of an imminent fault. Clock jumps and clones must not
// disrupt a broker, and targeted crashes and damaged replicas are recorded when they take effect.
func (s *simulation) recordFaultDisruption(f *plan.Fault) {
	cause := excuse.OtherFault
	switch f.Kind {
	case plan.Clock, plan.Aim, plan.Clone, plan.DamageReplica, plan.Mistake, plan.Procedure:
		return
	case plan.Pause:
		cause = excuse.Paused
	case plan.Limp:
		cause = excuse.SlowDisk
	case plan.Full:
		cause = excuse.DiskFull
	case plan.Fail, plan.ReadOnly, plan.NoDescriptors:
		cause = excuse.DiskError
	}
	if b := s.broker(f.Broker); b != nil {
		b.recordCause(cause, s.kernel.Now().Add(f.For))
	}
}

// recordDiskFault records the cause of a disk fault that has just failed an operation.
func (b *broker) recordDiskFault(kind string) {
	switch kind {
	case "D5", "D6":
		b.recordCause(excuse.DiskError, b.sim.kernel.Now())
	case "D7":
		b.recordCause(excuse.DiskFull, b.sim.kernel.Now())
	}
}

// linkBetween returns the link between two nodes, whatever their order.
func (s *simulation) linkBetween(from, to *kernel.Node) excuse.Place {
	id := func(n *kernel.Node) int32 {
		if b := s.brokerOfNode(n.ID); b != nil {
			return b.ID
		}
		return excuse.Clients
	}
	return excuse.Place{Broker: max(id(from), id(to)), Peer: min(id(from), id(to))}
}

// recordPartitions records the network partitions in effect on the links that they cut.
func (s *simulation) recordPartitions() {
	for _, p := range s.partitions {
		if p.undo == nil {
			continue
		}
		for _, link := range p.links {
			s.causes.Record(excuse.Partition, link, s.kernel.Now().Add(dialTimeout))
		}
	}
}

// recordDelay records a late or lost message on its link.
func (s *simulation) recordDelay(from, to *kernel.Node, why simnet.Delay, arrival task.Instant) {
	link := s.linkBetween(from, to)
	switch why {
	case simnet.Late:
		s.causes.Record(excuse.LateMessage, link, arrival)
	case simnet.Lost:
		s.causes.Record(excuse.LostMessage, link, s.kernel.Now().Add(maxRetransmitDelay))
	case simnet.Slow:
		s.causes.Record(excuse.SlowLink, link, arrival)
	case simnet.Long:
		if link.Peer == excuse.Clients && s.brokerOfNode(from.ID) != nil {
			s.causes.Record(excuse.LongResponse, link, arrival)
		}
	}
}

// pollCauses records the causes that are in effect now.
func (s *simulation) pollCauses() {
	now, isPartitioned := s.kernel.Now(), s.hasPartition()
	nowIf := func(holds bool, otherwise task.Instant) task.Instant {
		if holds {
			return now
		}
		return otherwise
	}
	for _, b := range s.brokers {
		hasZombie := s.ZombieOf(b.ID) != nil
		b.recordCause(excuse.Down, nowIf(!b.Up, b.UpSince))
		b.recordCause(excuse.Stopping, nowIf(b.Stopping, b.StoppedAt))
		b.recordCause(excuse.Zombie, nowIf(hasZombie, 0))
		b.recordCause(excuse.Paused, b.pausedUntil)
		b.recordCause(excuse.Corruption, nowIf(!b.HasIntactDisk() || b.RecoverablyCorrupted, 0))
		b.recordCause(excuse.RequestFault, nowIf(b.requestFaults.Of(b.ID).Any(), 0))
		b.recordCause(excuse.FormatChange, nowIf(b.Up && b.process.Directory().AwaitsTransactionFormat(), 0))
		b.recordCause(excuse.JournalFull, nowIf(b.Up && b.process.Directory().BytesUsed() > b.process.Directory().BytesMax()/8*7, 0))
		b.recordCause(excuse.RemoteReadQueue, nowIf(b.Up && s.HasStore && b.process.Tier() != nil && b.process.Tier().HasQueuedReads(), 0))
		b.markIfDiskHung()
		if !b.Up || b.Stopping || b.Starts != b.polledStarts || hasZombie {
			b.polledStarts = b.Starts
			b.recordCause(excuse.HalfOpen, now.Add(s.maxHalfOpenTime(isPartitioned)))
		}
	}
	s.recordPartitions()
	if c := s.cluster; c != nil {
		s.causes.Record(excuse.Outage, excuse.Place{}, nowIf(c.InOutage, 0))
		s.causes.Record(excuse.VoterChange, excuse.Place{}, nowIf(c.isVoterChangePending(), 0))
		if c.InOutage && c.fullDiskBroker != nil {
			c.fullDiskBroker.recordCause(excuse.DiskFull, now)
		}
	}
}

// maxHalfOpenTime returns how long peers may keep half-open connections to a dead process. A peer
// that is partitioned from the process receives no reset.
func (s *simulation) maxHalfOpenTime(isPartitioned bool) time.Duration {
	n := s.network.Faults()
	switch {
	case !isPartitioned && n.HalfOpenPercent == 0:
		return 0
	case n.HalfOpenMax == 0:
		return time.Minute
	}
	return n.HalfOpenMax
}
