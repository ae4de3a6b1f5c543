package check

import (
	"regexp"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
)

// Progress requires clients to make progress whenever enough replicas are healthy, even before faults
// end. A broker that is stuck until the next fault restarts it would pass every end-of-run check. So
// it accumulates the time during which no fault disrupted the brokers of a partition, and reports a
// client that waits through more of it than correct brokers ever need.
type Progress struct {
	*Env
	availability *Availability
	isr          *ISRChanges
	repair       *Repair
	tiering      *Tiering
	partitions   []partitionHealth // per partition of the shared topic; one entry with a single broker
	checkedAt    task.Instant
	producers    map[*client.Producer]waitState
	consumers    map[*client.Consumer]waitState

	HasEnded bool // the clients have finished their work, and may be killed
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
func (c *Progress) trackPartitions() {
	if c.partitions == nil {
		c.partitions = make([]partitionHealth, 1)
		if c.IsCluster() {
			c.partitions = make([]partitionHealth, planinfo.PartitionsPerTopic(c.Plan))
		}
	}
	if !c.IsCluster() || len(c.Plan.Topics) == 0 {
		return
	}
	for i := range c.partitions {
		h, p := &c.partitions[i], c.sharedPartition(int32(i))
		if p == nil {
			h.changedAt = c.Now()
		} else if l := h.leaderAndISR; p.Leader != l.leader || p.LeaderEpoch != l.epoch || !slices.Equal(p.ISR, l.isr) || c.LeaderReplica(p) == nil {
			h.leaderAndISR, h.changedAt = leaderAndISR{p.Leader, p.LeaderEpoch, slices.Clone(p.ISR)}, c.Now()
		}
	}
}

// sharedPartition returns a partition of the topic that all clients of a multi-broker run use, or
// nil if it does not exist yet.
func (c *Progress) sharedPartition(index int32) *metadata.Partition {
	return c.PartitionByName(ledger.Partition{Topic: c.Plan.Topics[0], Index: index})
}

// healthOf returns the health record of the partition.
func (c *Progress) healthOf(p ledger.Partition) *partitionHealth {
	return &c.partitions[min(int(p.Index), len(c.partitions)-1)]
}

// partitionHealthySince returns since when no fault has prevented producing to and consuming from
// the partition, or Never if one does now. cause is the latest such fault.
func (c *Progress) partitionHealthySince(index int) (since task.Instant, cause excuse.Cause) {
	needed := []int32{1}
	if c.IsCluster() {
		p := c.sharedPartition(int32(index))
		if p == nil || p.Leader == metadata.NoLeader || len(p.ISR) < c.Config().Int("min.insync.replicas") {
			return task.Never, 0
		}
		needed = p.ISR
	}
	cause, since = c.Causes.ExcusedUntil(excuse.ClientStall, needed...)
	if since = max(since, c.partitions[index].changedAt); since > c.Now() {
		return task.Never, cause
	}
	return since, cause
}

// Check adds the healthy time since the last check, and reports clients that have stalled
// for too much of it.
func (c *Progress) Check(isStopping bool) {
	now := c.Now()
	c.trackPartitions()
	if c.HasEnded || isStopping || c.HasUnconfinedCorruption() {
		return
	}
	if c.producers == nil || c.Healed && c.checkedAt <= c.HealedAt { // recovery gets the full timeout
		c.producers, c.consumers = make(map[*client.Producer]waitState), make(map[*client.Consumer]waitState)
	}
	for i := range c.partitions {
		since, cause := c.partitionHealthySince(i)
		c.partitions[i].isHealthy = since < now
		if since != task.Never {
			c.partitions[i].healthyTime += now.Sub(max(since, c.checkedAt))
		} else if cause != 0 {
			c.Causes.CountExcuse(excuse.ClientStall.String(), cause)
		}
	}
	c.checkedAt = now
	clients := c.Clients
	if c.FinalReader != nil && !c.IsBlackBox {
		clients = append(slices.Clip(clients), c.FinalReader)
	}
	for _, one := range clients {
		for _, p := range one.Producers {
			if oldest, waits := p.Oldest(); !waits {
				delete(c.producers, p)
			} else {
				checkStalled(c, c.producers, p, p.Partition(), int64(oldest)+c.replicationProgress(p.Partition()), p.Pending)
			}
		}
		for _, consumer := range one.Consumers {
			if end := c.Ledger.End(consumer.Partition()); consumer.Stopped() || consumer.Position() >= end || consumer.MayWait(end) ||
				c.isReceivingSlowly(consumer) || c.awaitsDisruptedFormerReplica(consumer) || c.awaitsUninformedLeader(consumer) ||
				c.awaitsDisruptedKeeper(consumer) ||
				c.MayBeCorrupt(consumer.Partition()) || // it retries corrupt records indefinitely
				!consumer.HasStarted() || c.tiering.isRemoteReadExcused(consumer.Partition(), consumer.Position()) {
				delete(c.consumers, consumer)
			} else {
				checkStalled(c, c.consumers, consumer, consumer.Partition(), consumer.Position(), func() string { return c.describeLag(consumer, "consumer") })
			}
		}
	}
}

// awaitsDisruptedFormerReplica reports whether the consumer's fetch is at a broker that has left the
// ISR and may have half-open connections. A long poll on one ends only with its timeout.
func (c *Progress) awaitsDisruptedFormerReplica(consumer *client.Consumer) bool {
	if !c.IsCluster() || consumer.FetchingFrom() == "" {
		return false
	}
	b := c.BrokerAt(consumer.FetchingFrom())
	return !slices.Contains(c.healthOf(consumer.Partition()).leaderAndISR.isr, b.ID) &&
		c.Causes.Until(excuse.HalfOpen, b.Place()) > c.Now()
}

// awaitsUninformedLeader reports whether the consumer's fetch is at a deposed leader that a fault
// keeps from the controller. Its empty responses give the consumer no reason to look elsewhere.
func (c *Progress) awaitsUninformedLeader(consumer *client.Consumer) bool {
	if !c.IsCluster() || consumer.FetchingFrom() == "" {
		return false
	}
	b, p := c.BrokerAt(consumer.FetchingFrom()), c.PartitionByName(consumer.Partition())
	if p == nil || p.Leader == b.ID {
		return false
	}
	r := b.Replica(view.KeyOf(p))
	return r != nil && r.IsLeader() && c.IsExcused(excuse.DeposedLeaderStall, protocol.ErrNone, c.Now(), b.ID)
}

// awaitsDisruptedKeeper reports whether the consumer is at offsets that its leader has found
// corrupt, while a fault disrupts the broker that keeps their intact copy.
func (c *Progress) awaitsDisruptedKeeper(consumer *client.Consumer) bool {
	return c.repair.HasDamage(func(d *Damage) bool {
		_, until := c.Causes.ExcusedUntil(excuse.ClientStall, d.Keeper.ID)
		return d.isDetected && until >= c.Now() && d.Name == consumer.Partition().String() &&
			d.Broker.ID == c.healthOf(consumer.Partition()).leaderAndISR.leader &&
			int64(d.From) <= consumer.Position() && consumer.Position() < int64(d.To)
	})
}

// isReceivingSlowly reports whether a long response of the partition's leader may be on its way to
// the consumer.
func (c *Progress) isReceivingSlowly(consumer *client.Consumer) bool {
	leader := c.Brokers[0]
	if c.IsCluster() {
		leader = c.Broker(c.healthOf(consumer.Partition()).leaderAndISR.leader)
	}
	return leader != nil && c.isSendingLongResponse(leader)
}

// checkRequestTimeout reports a request that timed out although no fault disrupted the broker.
// After a timeout, the client closes the connection and retries.
func (c *Progress) checkRequestTimeout(address, request string, since task.Instant, isQueued bool) {
	b, code := c.BrokerAt(address), protocol.ErrNone
	if isQueued {
		code = protocol.ErrRequestTimedOut
	}
	if c.HasCorruption() || c.IsExcused(excuse.RequestTimeout, code, since, b.ID) {
		return
	}
	isCoordinated := slices.ContainsFunc(coordinatedRequests[:], func(names *regexp.Regexp) bool { return names.MatchString(request) })
	if isCoordinated && c.IsExcused(excuse.CoordinatorTimeout, code, since, b.ID) {
		return
	}
	if c.needsUnderMinISRCoordinator(b, request, since) {
		c.Causes.CountExcuse(excuse.RequestTimeout.String(), excuse.UnderMinISR)
		return
	}
	c.trackPartitions()
	if c.allHealthySince(since) {
		c.reportf("Standstill", "broker %d did not respond to a request (%s) within %v, although no fault was in effect%s",
			b.ID, request, c.Now().Sub(since), c.DescribeReplicas())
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
func (c *Progress) needsUnderMinISRCoordinator(b *view.Broker, request string, since task.Instant) bool {
	if !c.IsCluster() {
		return false
	}
	for topic, names := range coordinatedRequests {
		t := c.Image.Topics.At(protocol.InternalTopic(topic).String())
		if t == nil || !names.MatchString(request) {
			continue
		}
		remote := remotelyCoordinatedRequests[topic]
		isRemote := remote != nil && remote.MatchString(request)
		for _, p := range t.Partitions.All {
			mayHaveLed := p.Leader == b.ID || c.isr.LastLeaderChange >= since && slices.Contains(p.Replicas, b.ID)
			if (isRemote || mayHaveLed) && c.availability.wasUnderMinISR(ledger.Partition{Topic: p.Topic, Index: p.ID}, since) {
				return true
			}
		}
	}
	return false
}

// allHealthySince reports whether every partition has been healthy since the given time.
func (c *Progress) allHealthySince(then task.Instant) bool {
	for i := range c.partitions {
		if since, _ := c.partitionHealthySince(i); since > then {
			return false
		}
	}
	return true
}

// replicationProgress returns the last high watermark seen while the network delayed replication.
// Followers can then fall arbitrarily far behind, and a record that waits for them is not stalled
// as long as they advance.
func (c *Progress) replicationProgress(part ledger.Partition) int64 {
	health := c.healthOf(part)
	if !c.IsCluster() {
		return 0
	}
	if p := c.sharedPartition(part.Index); p != nil {
		_, until := c.Causes.ExcusedUntil(excuse.SlowReplication)
		if led := c.LeaderReplica(p); led != nil && until >= c.Now() {
			health.replicated = int64(led.HighWatermark())
		}
	}
	return health.replicated
}

// checkStalled records a client's position, and reports the client if the position has not changed
// for too much healthy time. Once the faults have ended, every stall reaches that limit.
func checkStalled[T comparable](c *Progress, all map[T]waitState, who T, part ledger.Partition, at int64, what func() string) {
	health := c.healthOf(part)
	c.Causes.Count(excuse.ClientStall.String(), health.isHealthy || c.FaultsEnded())
	calm := health.healthyTime
	before, known := all[who]
	if !known || before.position != at {
		all[who] = waitState{at, calm}
		return
	}
	if waited := calm - before.healthyTime; waited > planinfo.StallTimeout {
		c.reportf("Standstill", "no progress for %v of fault-free time: %s%s", waited, what(), c.DescribeReplicas())
	}
}
