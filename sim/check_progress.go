package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Clients must make progress whenever enough replicas are healthy, even before faults end. A broker
// that is stuck until the next fault restarts it would pass every end-of-run check. So the
// simulator accumulates the time during which no fault disrupted the brokers of a partition, and
// reports a client that waits through more of it than correct brokers ever need.

// dialTimeout is how long a dial that began during a network partition may hang after it heals.
const dialTimeout = 10 * time.Second

// maxRetransmitDelay bounds the time until lost or delayed bytes arrive.
const maxRetransmitDelay = 4 * time.Second

// progressTracker tracks which brokers are disrupted by faults, and which clients are waiting.
type progressTracker struct {
	disruptedUntil   []task.Instant    // per broker, as far as is known
	incarnations     []uint64          // per broker, at the last check
	partitionedUntil task.Instant      // until when network partitions may affect any node
	packetLoss       networkDisruption // lost bytes
	packetDelay      networkDisruption // lost or delayed bytes
	partitions       []partitionHealth // per partition of the shared topic; one entry with a single broker
	checkedAt        task.Instant
	producers        map[*client.Producer]waitState
	consumers        map[*client.Consumer]waitState
}

// partitionHealth accumulates the time during which no fault disrupted a partition's brokers.
type partitionHealth struct {
	leaderAndISR leaderAndISR
	changedAt    task.Instant // when the leader or the ISR last changed
	healthyTime  time.Duration
}

// leaderAndISR is the leader, leader epoch and ISR of a partition.
type leaderAndISR struct {
	leader, epoch int32
	isr           []int32
}

// networkDisruption counts network faults of one kind, and tracks until when affected messages may
// be in flight.
type networkDisruption struct {
	count uint64
	until task.Instant
}

// update takes the current total of such faults.
func (s *networkDisruption) update(count uint64, now task.Instant) {
	if count != s.count {
		s.count, s.until = count, now.Add(maxRetransmitDelay)
	}
}

// waitState is a waiting client's position, and the partition's healthy time when it got there.
type waitState struct {
	position    int64 // changes whenever the client makes progress
	healthyTime time.Duration
}

// recordFaultDisruption marks the target of an imminent fault as disrupted. Clock jumps and clones
// must not disrupt a broker, and targeted crashes are detected when they happen.
func (s *simulation) recordFaultDisruption(f *plan.Fault) {
	if b := s.broker(f.Broker); b != nil && f.Kind != plan.Clock && f.Kind != plan.Aim && f.Kind != plan.Clone {
		s.markDisrupted(b, s.kernel.Now().Add(f.For))
	}
}

func (s *simulation) markDisrupted(b *broker, until task.Instant) {
	progress := &s.progress
	for len(progress.disruptedUntil) < len(s.brokers) {
		progress.disruptedUntil, progress.incarnations = append(progress.disruptedUntil, 0), append(progress.incarnations, 0)
	}
	progress.disruptedUntil[b.id-1] = max(progress.disruptedUntil[b.id-1], until)
}

// updateDisruptions records the disruptions that are in effect now.
func (s *simulation) updateDisruptions() {
	progress, now := &s.progress, s.kernel.Now()
	isPartitioned := s.hasPartition()
	for i, b := range s.brokers {
		s.markDisrupted(b, b.pausedUntil)
		b.markIfDiskHung()
		if !b.up || b.stopping || b.starts != progress.incarnations[i] || s.zombieOf(b.id) != nil {
			progress.incarnations[i] = b.starts
			s.markDisrupted(b, now.Add(s.maxHalfOpenTime(isPartitioned)))
		}
	}
	progress.packetLoss.update(s.faultCounts["N2"], now)
	progress.packetDelay.update(s.faultCounts["N1"]+s.faultCounts["N2"], now)
	if isPartitioned {
		progress.partitionedUntil = now.Add(dialTimeout)
	}
	if progress.partitions == nil {
		progress.partitions = make([]partitionHealth, 1)
		if s.cluster != nil {
			progress.partitions = make([]partitionHealth, partitionsPerTopic(s.plan))
		}
	}
	if len(s.brokers) == 1 {
		return
	}
	for i := range progress.partitions {
		c, p := &progress.partitions[i], s.sharedPartition(int32(i))
		if p == nil {
			c.changedAt = now
		} else if l := c.leaderAndISR; p.Leader != l.leader || p.LeaderEpoch != l.epoch || !slices.Equal(p.ISR, l.isr) || s.leaderReplica(p) == nil {
			c.leaderAndISR, c.changedAt = leaderAndISR{p.Leader, p.LeaderEpoch, slices.Clone(p.ISR)}, now
		}
	}
}

// sharedPartition returns a partition of the topic that all clients of a multi-broker run use, or
// nil if it does not exist yet.
func (s *simulation) sharedPartition(index int32) *metadata.Partition {
	return s.cluster.partitionByName(ledger.Partition{Topic: s.plan.Topics[0], Index: index})
}

// healthOf returns the health record of the partition.
func (s *progressTracker) healthOf(p ledger.Partition) *partitionHealth {
	return &s.partitions[min(int(p.Index), len(s.partitions)-1)]
}

// maxHalfOpenTime returns how long peers may keep half-open connections to a dead process. A peer
// that is partitioned from the process receives no reset.
func (s *simulation) maxHalfOpenTime(isPartitioned bool) time.Duration {
	n := &s.plan.Network
	switch {
	case !isPartitioned && n.HalfOpenPercent == 0:
		return 0
	case n.HalfOpenMax == 0:
		return time.Minute
	}
	return n.HalfOpenMax
}

// partitionHealthySince returns since when no fault has prevented producing to and consuming from
// the partition, or Never if one does now.
func (s *simulation) partitionHealthySince(index int) task.Instant {
	progress, needed := &s.progress, []int32{1}
	if len(s.brokers) > 1 {
		p := s.sharedPartition(int32(index))
		if p == nil || p.Leader == metadata.NoLeader || len(p.ISR) < s.brokers[0].config.Int("min.insync.replicas") {
			return task.Never
		}
		needed = p.ISR
	}
	since := max(progress.partitionedUntil, progress.partitions[index].changedAt, progress.packetLoss.until)
	for _, id := range needed {
		since = max(since, progress.disruptedUntil[id-1])
	}
	if since > s.kernel.Now() {
		return task.Never
	}
	return since
}

// checkProgress adds the healthy time since the last check, and reports clients that have stalled
// for too much of it.
func (s *simulation) checkProgress() {
	if s.healed || s.shouldStop() || s.hasCorruption() { // consumers retry corrupt records indefinitely
		return
	}
	s.updateDisruptions()
	progress, now := &s.progress, s.kernel.Now()
	for i := range progress.partitions {
		if since := s.partitionHealthySince(i); since != task.Never {
			progress.partitions[i].healthyTime += now.Sub(max(since, progress.checkedAt))
		}
	}
	progress.checkedAt = now
	if progress.producers == nil {
		progress.producers, progress.consumers = make(map[*client.Producer]waitState), make(map[*client.Consumer]waitState)
	}
	for _, c := range s.clients {
		for _, p := range c.Producers {
			if oldest, waits := p.Oldest(); !waits {
				delete(progress.producers, p)
			} else {
				checkStalled(s, progress.producers, p, p.Partition(), int64(oldest)+s.replicationProgress(p.Partition()), p.Pending)
			}
		}
		for _, consumer := range c.Consumers {
			if end := s.ledger.End(consumer.Partition()); consumer.Stopped() || consumer.Position() >= end || consumer.MayWait(end) {
				delete(progress.consumers, consumer)
			} else {
				checkStalled(s, progress.consumers, consumer, consumer.Partition(), consumer.Position(), func() string { return s.describeLag(consumer, "consumer") })
			}
		}
	}
}

// checkRequestTimeout reports a request that timed out although no fault disrupted the broker.
// After a timeout, the client closes the connection and retries.
func (s *simulation) checkRequestTimeout(address, request string, since task.Instant) {
	if s.healed || s.hasCorruption() {
		return
	}
	s.updateDisruptions()
	b, calm := s.brokerAt(address), task.Instant(0)
	for i := range s.progress.partitions {
		calm = max(calm, s.partitionHealthySince(i))
	}
	if calm <= since && s.progress.disruptedUntil[b.id-1] <= since && s.progress.packetDelay.until <= since && !s.votersDisruptedSince(since) {
		s.reportViolation("Standstill", fmt.Sprintf("broker %d did not respond to a request (%s) within %v, although no fault was in effect%s",
			b.id, request, s.kernel.Now().Sub(since), s.describeReplicas()))
	}
}

// votersDisruptedSince reports whether any voter was disrupted since the given time. Any voter may
// be the controller, on which brokers depend for metadata requests.
func (s *simulation) votersDisruptedSince(since task.Instant) bool {
	return s.cluster != nil && slices.ContainsFunc(s.cluster.voters(), func(b *broker) bool { return s.progress.disruptedUntil[b.id-1] > since })
}

// mayBeDelayed reports whether a fault may have delayed the broker's messages within the given
// period.
func (s *simulation) mayBeDelayed(b *broker, within time.Duration) bool {
	if s.healed {
		return true
	}
	s.updateDisruptions()
	progress, since := &s.progress, s.kernel.Now().Add(-within)
	return progress.disruptedUntil[b.id-1] > since || progress.partitionedUntil > since || progress.packetDelay.until > since
}

// replicationProgress returns the high watermark if the network is unreliable, and otherwise 0. On
// such a network followers can fall arbitrarily far behind, and a record that waits for them is not
// stalled as long as they advance.
func (s *simulation) replicationProgress(part ledger.Partition) int64 {
	if len(s.brokers) == 1 || planinfo.IsReliable(&s.plan.Network) {
		return 0
	}
	if p := s.sharedPartition(part.Index); p != nil {
		if led := s.leaderReplica(p); led != nil {
			return int64(led.HighWatermark())
		}
	}
	return 0
}

// checkStalled records a client's position, and reports the client if the position has not changed
// for too much healthy time.
func checkStalled[T comparable](s *simulation, all map[T]waitState, who T, part ledger.Partition, at int64, what func() string) {
	calm := s.progress.healthOf(part).healthyTime
	before, known := all[who]
	if !known || before.position != at {
		all[who] = waitState{at, calm}
		return
	}
	if waited := calm - before.healthyTime; waited > planinfo.StallTimeout {
		s.reportViolation("Standstill", fmt.Sprintf("no progress for %v of fault-free time: %s%s", waited, what(), s.describeReplicas()))
	}
}
