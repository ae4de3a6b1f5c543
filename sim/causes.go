package sim

import (
	"time"

	"barnabas/core/protocol"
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

func (b *broker) place() excuse.Place { return excuse.Place{Broker: b.id} }

// recordCause records that a cause affects the broker until the given time.
func (b *broker) recordCause(cause excuse.Cause, until task.Instant) {
	b.sim.causes.Record(cause, b.place(), until)
}

// disruptedUntil returns until when a fault disrupts the broker, as far as is known.
func (b *broker) disruptedUntil() task.Instant {
	return b.sim.causes.Until(excuse.Disruption, b.place())
}

// recordFaultDisruption records the cause of an imminent fault. Clock jumps and clones must not
// disrupt a broker, and targeted crashes and damaged replicas are recorded when they take effect.
func (s *simulation) recordFaultDisruption(f *plan.Fault) {
	cause := excuse.OtherFault
	switch f.Kind {
	case plan.Clock, plan.Aim, plan.Clone, plan.DamageReplica:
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
			return b.id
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
		hasZombie, faults := s.zombieOf(b.id) != nil, &b.diskFaults
		b.recordCause(excuse.Down, nowIf(!b.up, b.upSince))
		b.recordCause(excuse.Stopping, nowIf(b.stopping, b.stoppedAt))
		b.recordCause(excuse.Zombie, nowIf(hasZombie, 0))
		b.recordCause(excuse.Paused, b.pausedUntil)
		b.recordCause(excuse.Corruption, nowIf(faults.corrupted || faults.recoverablyCorrupted || faults.lostSyncedData, 0))
		b.recordCause(excuse.RequestFault, nowIf(b.requestFaults.Of(b.id).Any(), 0))
		b.recordCause(excuse.Backpressure, nowIf(b.up && b.process.Replicas().HasPausedProducers(), 0))
		b.recordCause(excuse.FormatChange, nowIf(b.up && b.process.Directory().AwaitsTransactionFormat(), 0))
		b.recordCause(excuse.JournalFull, nowIf(b.up && b.process.Directory().BytesUsed() > b.process.Directory().BytesMax()/8*7, 0))
		b.recordCause(excuse.RemoteReadQueue, nowIf(b.up && s.tiering != nil && b.process.Tier() != nil && b.process.Tier().HasQueuedReads(), 0))
		b.markIfDiskHung()
		if !b.up || b.stopping || b.starts != b.polledStarts || hasZombie {
			b.polledStarts = b.starts
			b.recordCause(excuse.HalfOpen, now.Add(s.maxHalfOpenTime(isPartitioned)))
		}
	}
	s.recordPartitions()
	if c := s.cluster; c != nil {
		s.causes.Record(excuse.Outage, excuse.Place{}, nowIf(c.inOutage, 0))
		s.causes.Record(excuse.VoterChange, excuse.Place{}, nowIf(c.isVoterChangePending(), 0))
		if c.inOutage && c.fullDiskBroker != nil {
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

// isExcused reports whether a cause explains what a check found at the brokers since the given
// time.
func (s *simulation) isExcused(check excuse.Check, code protocol.Error, since task.Instant, brokers ...int32) bool {
	s.pollCauses()
	return s.causes.Excuses(check, code, since, brokers...)
}

// isExcusedAt implements client.Hooks.Excused.
func (s *simulation) isExcusedAt(check excuse.Check, address string, code protocol.Error, since task.Instant) bool {
	if address == "" {
		return s.isExcused(check, code, since)
	}
	return s.isExcused(check, code, since, s.brokerAt(address).id)
}

// isExcusedAtGroupReplicas implements client.Hooks.ExcusedAtGroupReplicas.
func (s *simulation) isExcusedAtGroupReplicas(check excuse.Check, group string, code protocol.Error, since task.Instant) bool {
	if s.cluster == nil {
		return false
	}
	t := s.cluster.image.Topics.At(offsetsTopic)
	return s.isExcused(check, code, since, t.Partitions.At(coordinatorPartition(group, t.Partitions.Len())).Replicas...)
}

// examineAt implements client.Hooks.Examined.
func (s *simulation) examineAt(check excuse.Check, address string, since task.Instant) {
	if address == "" {
		s.causes.Examine(check, true, since)
		return
	}
	s.causes.Examine(check, true, since, s.brokerAt(address).id)
}
