package sim

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
)

// Clients must make progress whenever enough replicas are healthy, even before faults end. A broker
// that is stuck until the next fault restarts it would pass every end-of-run check. So the
// simulator accumulates the time during which no fault disrupted the brokers of a partition, and
// reports a client that waits through more of it than correct brokers ever need.

// progressTracker tracks which clients are waiting, and for how much healthy time.
type progressTracker struct {
	partitions []partitionHealth // per partition of the shared topic; one entry with a single broker
	checkedAt  task.Instant
	ended      bool // the clients have finished their work, and may be killed
	producers  map[*client.Producer]waitState
	consumers  map[*client.Consumer]waitState
}

// partitionHealth accumulates the time during which no fault disrupted a partition's brokers.
type partitionHealth struct {
	leaderAndISR leaderAndISR
	changedAt    task.Instant // when the leader or the ISR last changed
	isHealthy    bool         // at the last check
	healthyTime  time.Duration
	replicated   int64 // see replicationProgress
}

// leaderAndISR is the leader, leader epoch and ISR of a partition.
type leaderAndISR struct {
	leader, epoch int32
	isr           []int32
}

// waitState is a waiting client's position, and the partition's healthy time when it got there.
type waitState struct {
	position    int64 // changes whenever the client makes progress
	healthyTime time.Duration
}

// trackPartitions records changes of the leaders and ISRs.
func (s *simulation) trackPartitions() {
	progress, now := &s.progress, s.kernel.Now()
	if progress.partitions == nil {
		progress.partitions = make([]partitionHealth, 1)
		if s.cluster != nil {
			progress.partitions = make([]partitionHealth, partitionsPerTopic(s.plan))
		}
	}
	if len(s.brokers) == 1 || len(s.plan.Topics) == 0 {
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

// partitionHealthySince returns since when no fault has prevented producing to and consuming from
// the partition, or Never if one does now. cause is the latest such fault.
func (s *simulation) partitionHealthySince(index int) (since task.Instant, cause excuse.Cause) {
	needed := []int32{1}
	if len(s.brokers) > 1 {
		p := s.sharedPartition(int32(index))
		if p == nil || p.Leader == metadata.NoLeader || len(p.ISR) < s.brokers[0].config.Int("min.insync.replicas") {
			return task.Never, 0
		}
		needed = p.ISR
	}
	cause, since = s.causes.ExcusedUntil(excuse.ClientStall, needed...)
	if since = max(since, s.progress.partitions[index].changedAt); since > s.kernel.Now() {
		return task.Never, cause
	}
	return since, cause
}

// checkProgress adds the healthy time since the last check, and reports clients that have stalled
// for too much of it.
func (s *simulation) checkProgress() {
	s.trackPartitions()
	progress, now := &s.progress, s.kernel.Now()
	if progress.ended || s.shouldStop() || s.hasCorruption() { // consumers retry corrupt records indefinitely
		return
	}
	if progress.producers == nil || s.healed && progress.checkedAt <= s.healedAt { // recovery gets the full timeout
		progress.producers, progress.consumers = make(map[*client.Producer]waitState), make(map[*client.Consumer]waitState)
	}
	for i := range progress.partitions {
		since, cause := s.partitionHealthySince(i)
		progress.partitions[i].isHealthy = since < now
		if since != task.Never {
			progress.partitions[i].healthyTime += now.Sub(max(since, progress.checkedAt))
		} else if cause != 0 {
			s.causes.CountExcuse(excuse.ClientStall.String(), cause)
		}
	}
	progress.checkedAt = now
	clients := s.clients
	if s.finalReader != nil && !s.options.LedgerOff {
		clients = append(slices.Clip(clients), s.finalReader)
	}
	for _, c := range clients {
		for _, p := range c.Producers {
			if oldest, waits := p.Oldest(); !waits {
				delete(progress.producers, p)
			} else {
				checkStalled(s, progress.producers, p, p.Partition(), int64(oldest)+s.replicationProgress(p.Partition()), p.Pending)
			}
		}
		for _, consumer := range c.Consumers {
			if end := s.ledger.End(consumer.Partition()); consumer.Stopped() || consumer.Position() >= end || consumer.MayWait(end) ||
				s.isReceivingSlowly(consumer) || s.awaitsDisruptedFormerReplica(consumer) || s.awaitsUninformedLeader(consumer) ||
				s.awaitsDisruptedKeeper(consumer) ||
				!consumer.HasStarted() || s.isRemoteReadExcused(consumer.Partition(), consumer.Position()) {
				delete(progress.consumers, consumer)
			} else {
				checkStalled(s, progress.consumers, consumer, consumer.Partition(), consumer.Position(), func() string { return s.describeLag(consumer, "consumer") })
			}
		}
	}
}

// awaitsDisruptedFormerReplica reports whether the consumer's fetch is at a broker that has left the
// ISR and may have half-open connections. A long poll on one ends only with its timeout.
func (s *simulation) awaitsDisruptedFormerReplica(c *client.Consumer) bool {
	if len(s.brokers) == 1 || c.FetchingFrom() == "" {
		return false
	}
	b := s.brokerAt(c.FetchingFrom())
	return !slices.Contains(s.progress.healthOf(c.Partition()).leaderAndISR.isr, b.id) &&
		s.causes.Until(excuse.HalfOpen, b.place()) > s.kernel.Now()
}

// awaitsUninformedLeader reports whether the consumer's fetch is at a deposed leader that a fault
// keeps from the controller. Its empty responses give the consumer no reason to look elsewhere.
func (s *simulation) awaitsUninformedLeader(c *client.Consumer) bool {
	if len(s.brokers) == 1 || c.FetchingFrom() == "" {
		return false
	}
	b, p := s.brokerAt(c.FetchingFrom()), s.cluster.partitionByName(c.Partition())
	if p == nil || p.Leader == b.id {
		return false
	}
	r := b.replicaOn(logKey{p.TopicID, p.ID})
	return r != nil && r.IsLeader() && s.isExcused(excuse.DeposedLeaderStall, protocol.ErrNone, s.kernel.Now(), b.id)
}

// awaitsDisruptedKeeper reports whether the consumer is at offsets that its leader has found
// corrupt, while a fault disrupts the broker that keeps their intact copy.
func (s *simulation) awaitsDisruptedKeeper(c *client.Consumer) bool {
	return s.cluster.hasDamage(func(d *replicaDamage) bool {
		_, until := s.causes.ExcusedUntil(excuse.ClientStall, d.keeper.id)
		return d.isDetected && until >= s.kernel.Now() && d.name == c.Partition().String() &&
			d.broker.id == s.progress.healthOf(c.Partition()).leaderAndISR.leader &&
			int64(d.from) <= c.Position() && c.Position() < int64(d.to)
	})
}

// isReceivingSlowly reports whether a long response of the partition's leader may be on its way to
// the consumer.
func (s *simulation) isReceivingSlowly(c *client.Consumer) bool {
	leader := s.brokers[0]
	if len(s.brokers) > 1 {
		leader = s.broker(s.progress.healthOf(c.Partition()).leaderAndISR.leader)
	}
	return leader != nil && s.isSendingLongResponse(leader)
}

// checkRequestTimeout reports a request that timed out although no fault disrupted the broker.
// After a timeout, the client closes the connection and retries.
func (s *simulation) checkRequestTimeout(address, request string, since task.Instant, isQueued bool) {
	b, code := s.brokerAt(address), protocol.ErrNone
	if isQueued {
		code = protocol.ErrRequestTimedOut
	}
	if s.hasCorruption() || s.isExcused(excuse.RequestTimeout, code, since, b.id) {
		return
	}
	isCoordinated := slices.ContainsFunc(coordinatedRequests[:], func(names *regexp.Regexp) bool { return names.MatchString(request) })
	if isCoordinated && s.isExcused(excuse.CoordinatorTimeout, code, since, b.id) {
		return
	}
	if s.needsUnderMinISRCoordinator(b, request, since) {
		s.causes.CountExcuse(excuse.RequestTimeout.String(), excuse.UnderMinISR)
		return
	}
	s.trackPartitions()
	if s.allPartitionsHealthySince(since) {
		s.reportViolation("Standstill", fmt.Sprintf("broker %d did not respond to a request (%s) within %v, although no fault was in effect%s",
			b.id, request, s.kernel.Now().Sub(since), s.describeReplicas()))
	}
}

// coordinatedRequests matches the names of the requests that may wait for a commit to each internal
// topic.
var coordinatedRequests = [...]*regexp.Regexp{
	protocol.ConsumerOffsets:  regexp.MustCompile(`Offset(Commit|Fetch|Delete)|Group(s|Offsets|Describe|Heartbeat)?$|^Heartbeat`),
	protocol.TransactionState: regexp.MustCompile(`InitProducerId|Txn$|^Txn|Transactions`),
	protocol.ShareGroupState:  regexp.MustCompile(`Share(Fetch|Acknowledge|GroupState|GroupOffsets)|DeleteGroups`),
}

// remotelyCoordinatedRequests matches those of the requests that wait for a coordinator at any
// broker. The others wait only for partitions that the requested broker leads.
var remotelyCoordinatedRequests = [len(coordinatedRequests)]*regexp.Regexp{
	protocol.TransactionState: regexp.MustCompile(`^TxnOffsetCommit$`),
	protocol.ShareGroupState:  regexp.MustCompile(`Share(Fetch|Acknowledge|GroupOffsets)|DeleteGroups`),
}

// needsUnderMinISRCoordinator reports whether the request to the broker may have waited for a
// partition of an internal topic that was under min ISR since the given time. Records that were
// appended before the ISR shrank cannot be committed then, and a coordinator waits for them longer
// than clients do.
func (s *simulation) needsUnderMinISRCoordinator(b *broker, request string, since task.Instant) bool {
	if s.cluster == nil {
		return false
	}
	for topic, names := range coordinatedRequests {
		t := s.cluster.image.Topics.At(protocol.InternalTopic(topic).String())
		if t == nil || !names.MatchString(request) {
			continue
		}
		remote := remotelyCoordinatedRequests[topic]
		isRemote := remote != nil && remote.MatchString(request)
		for _, p := range t.Partitions.All {
			mayHaveLed := p.Leader == b.id || s.cluster.lastLeaderChange >= since && slices.Contains(p.Replicas, b.id)
			if (isRemote || mayHaveLed) && s.wasUnderMinISR(ledger.Partition{Topic: p.Topic, Index: p.ID}, since) {
				return true
			}
		}
	}
	return false
}

// allPartitionsHealthySince reports whether every partition has been healthy since the given time.
func (s *simulation) allPartitionsHealthySince(then task.Instant) bool {
	for i := range s.progress.partitions {
		if since, _ := s.partitionHealthySince(i); since > then {
			return false
		}
	}
	return true
}

// replicationProgress returns the last high watermark seen while the network delayed replication.
// Followers can then fall arbitrarily far behind, and a record that waits for them is not stalled
// as long as they advance.
func (s *simulation) replicationProgress(part ledger.Partition) int64 {
	health := s.progress.healthOf(part)
	if len(s.brokers) == 1 {
		return 0
	}
	if p := s.sharedPartition(part.Index); p != nil {
		_, until := s.causes.ExcusedUntil(excuse.SlowReplication)
		if led := s.leaderReplica(p); led != nil && until >= s.kernel.Now() {
			health.replicated = int64(led.HighWatermark())
		}
	}
	return health.replicated
}

// checkStalled records a client's position, and reports the client if the position has not changed
// for too much healthy time. Once the faults have ended, every stall reaches that limit.
func checkStalled[T comparable](s *simulation, all map[T]waitState, who T, part ledger.Partition, at int64, what func() string) {
	health := s.progress.healthOf(part)
	s.causes.Count(excuse.ClientStall.String(), health.isHealthy || s.faultsEnded())
	calm := health.healthyTime
	before, known := all[who]
	if !known || before.position != at {
		all[who] = waitState{at, calm}
		return
	}
	if waited := calm - before.healthyTime; waited > planinfo.StallTimeout {
		s.reportViolation("Standstill", fmt.Sprintf("no progress for %v of fault-free time: %s%s", waited, what(), s.describeReplicas()))
	}
}
