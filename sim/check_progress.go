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

// Nothing may stand still while enough replicas live, also before faults end. A broker that is stuck until the next fault has it start anew
// passes every look at the end. So the world counts the time in which nothing hindered the brokers that clients need, and judges who has
// waited through more of it than real brokers ever take.

// dialTimeout is how long after a split a dial that began within it waits for an answer.
const dialTimeout = 10 * time.Second

// maxRetransmitDelay is how long it takes at most until bytes that the network lost are sent again and have arrived, or late ones have.
const maxRetransmitDelay = 4 * time.Second

// progressTracker is what the world knows of who hinders whom, and who waits.
type progressTracker struct {
	disruptedUntil   []task.Instant    // of each broker, until when, as far as is known
	incarnations     []uint64          // of each broker, at the last look
	partitionedUntil task.Instant      // until when splits hinder everybody
	packetLoss       networkDisruption // bytes that the network lost
	packetDelay      networkDisruption // … or had late
	partitions       []partitionHealth // of the partitions that clients share; one where there is one broker
	checkedAt        task.Instant
	producers        map[*client.Producer]waitState
	consumers        map[*client.Consumer]waitState
}

// partitionHealth is how long nothing hindered the brokers that a partition needs.
type partitionHealth struct {
	leaderAndISR leaderAndISR
	changedAt    task.Instant // when the leadership did
	healthyTime  time.Duration
}

// leaderAndISR is who leads the partition that is judged, and who is in sync.
type leaderAndISR struct {
	leader, epoch int32
	isr           []int32
}

// networkDisruption is what the network did to messages, and until when the last of them may be on their way.
type networkDisruption struct {
	count uint64
	until task.Instant
}

// update takes how often that has happened by now.
func (s *networkDisruption) update(count uint64, now task.Instant) {
	if count != s.count {
		s.count, s.until = count, now.Add(maxRetransmitDelay)
	}
}

// waitState is how somebody stood when the calm time was so much.
type waitState struct {
	position    int64 // what tells one standstill from the next
	healthyTime time.Duration
}

// recordFaultDisruption notes a fault that is about to happen. Clocks that go wrong may hinder nobody, and crashes are noticed when they happen.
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

// updateDisruptions notes what hinders whom now.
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

// sharedPartition returns a partition of the topic that all clients of several brokers use, or nil where it is not made yet.
func (s *simulation) sharedPartition(index int32) *metadata.Partition {
	return s.cluster.partitionByName(ledger.Partition{Topic: s.plan.Topics[0], Index: index})
}

// healthOf returns that of the brokers that the partition needs.
func (s *progressTracker) healthOf(p ledger.Partition) *partitionHealth {
	return &s.partitions[min(int(p.Index), len(s.partitions)-1)]
}

// maxHalfOpenTime returns how long others may take their connections to a dead process for alive. Who is split from it is told nothing.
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

// partitionHealthySince returns since when nothing has hindered clients from writing to the partition and reading it, or Never if something does.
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

// checkProgress counts the calm time since the last look, and reports who has waited through too much of it.
func (s *simulation) checkProgress() {
	if s.healed || s.shouldStop() || s.hasCorruption() { // what is damaged is read again and again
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

// checkRequestTimeout judges that a broker did not answer a request in time. The client closes the connection then, and tries again.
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
		s.reportViolation("Standstill", fmt.Sprintf("broker %d has not answered a request (%s) for %v, in which nothing hindered that%s",
			b.id, request, s.kernel.Now().Sub(since), s.describeReplicas()))
	}
}

// votersDisruptedSince says whether something has hindered a broker that may be the controller: others ask it before they answer what concerns
// the metadata.
func (s *simulation) votersDisruptedSince(since task.Instant) bool {
	return s.cluster != nil && slices.ContainsFunc(s.cluster.voters(), func(b *broker) bool { return s.progress.disruptedUntil[b.id-1] > since })
}

// mayBeDelayed says whether what the broker sent within the last so much time may have arrived much later.
func (s *simulation) mayBeDelayed(b *broker, within time.Duration) bool {
	if s.healed {
		return true
	}
	s.updateDisruptions()
	progress, since := &s.progress, s.kernel.Now().Add(-within)
	return progress.disruptedUntil[b.id-1] > since || progress.partitionedUntil > since || progress.packetDelay.until > since
}

// replicationProgress returns how far followers have brought the high watermark. Where the network is bad they may be as far behind as it is slower than
// producers, and a record that waits for them does not stand still as long as they move.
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

// checkStalled notes how who stands, and reports it if it has stood so for too long.
func checkStalled[T comparable](s *simulation, all map[T]waitState, who T, part ledger.Partition, at int64, what func() string) {
	calm := s.progress.healthOf(part).healthyTime
	before, known := all[who]
	if !known || before.position != at {
		all[who] = waitState{at, calm}
		return
	}
	if waited := calm - before.healthyTime; waited > planinfo.StallTimeout {
		s.reportViolation("Standstill", fmt.Sprintf("after %v in which nothing hindered that, %s%s", waited, what(), s.describeReplicas()))
	}
}
