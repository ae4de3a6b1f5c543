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
	"barnabas/sim/internal/obligation"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
)

// Progress requires clients to make progress in quiet windows: whenever no fault is in effect,
// except that fenced brokers may stay down. A broker that is stuck until the next fault restarts it
// would pass every end-of-run check. So it accumulates the quiet time of each available partition,
// and reports a client that waits through more of it than correct brokers ever need.
type Progress struct {
	*Env
	availability *Availability
	repair       *Repair
	tiering      *Tiering
	partitions   []partitionHealth // per partition of the shared topic; one entry with a single broker
	checkedAt    task.Instant
	producers    map[*client.Producer]waitState
	consumers    map[*client.Consumer]waitState

	HasEnded bool // the clients have finished their work, and may be killed
}

// partitionHealth accumulates the quiet time during which a partition was available.
type partitionHealth struct {
	leaderAndISR leaderAndISR
	changedAt    task.Instant // when the leader or the ISR last changed
	isHealthy    bool         // at the last check
	healthyTime  time.Duration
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

// partitionHealthySince returns since when the partition has been available in a quiet window, or
// Never. cause is the latest fault.
func (c *Progress) partitionHealthySince(index int) (since task.Instant, cause excuse.Cause) {
	if c.IsCluster() {
		p := c.sharedPartition(int32(index))
		if p == nil || p.Leader == metadata.NoLeader || len(p.ISR) < c.Config().Int("min.insync.replicas") {
			return task.Never, 0
		}
	}
	cause, since = c.Causes.ExcusedUntil(excuse.ClientStall, c.neededBrokers()...)
	if since = max(since, c.partitions[index].changedAt); since > c.Now() {
		return task.Never, cause
	}
	return since, cause
}

// neededBrokers returns all brokers but the broken minority: those that are down and fenced, with no
// half-open connection and no copy that a repair needs.
func (c *Progress) neededBrokers() (ids []int32) {
	for _, b := range c.Brokers {
		if b.Up || !c.IsCluster() || !c.IsFenced(b.ID) || c.Causes.Until(excuse.HalfOpen, b.Place()) > c.Now() ||
			c.Obligations.HasDamage(func(d *obligation.Damage) bool { return d.Keeper.ID == b.ID }) {
			ids = append(ids, b.ID)
		}
	}
	return ids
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
				checkStalled(c, c.producers, p, p.Partition(), int64(oldest), p.Pending)
			}
		}
		for _, consumer := range one.Consumers {
			if end := c.Ledger.End(consumer.Partition()); consumer.Stopped() || consumer.Position() >= end || consumer.MayWait(end) ||
				c.MayBeCorrupt(consumer.Partition()) || // it retries corrupt records indefinitely
				!consumer.HasStarted() || c.tiering.isRemoteReadExcused(consumer.Partition(), consumer.Position()) {
				delete(c.consumers, consumer)
			} else {
				checkStalled(c, c.consumers, consumer, consumer.Partition(), consumer.Position(), func() string { return c.describeLag(consumer, "consumer") })
			}
		}
	}
}

// checkRequestTimeout reports a request that timed out in a quiet window. After a timeout, the client
// closes the connection and retries.
func (c *Progress) checkRequestTimeout(address, request string, since task.Instant, _ bool) {
	b := c.BrokerAt(address)
	if c.HasCorruption() || c.IsExcused(excuse.RequestTimeout, protocol.ErrNone, since, c.BrokerIDs()...) ||
		coordinatedRequests.MatchString(request) && c.mayCoordinatorHaveWaited(b, since) {
		return
	}
	c.trackPartitions()
	if c.allHealthySince(since) {
		c.reportf("Standstill", "broker %d did not respond to a request (%s) within %v, although no fault was in effect%s",
			b.ID, request, c.Now().Sub(since), c.DescribeReplicas())
	}
}

// coordinatedRequests matches the names of the requests that may wait for a coordinator's write.
var coordinatedRequests = regexp.MustCompile(`Offset(Commit|Fetch|Delete)|Group(s|Offsets|Describe|Heartbeat|State)?$|^Heartbeat|` +
	`InitProducerId|Txn$|^Txn|Transactions|Share(Fetch|Acknowledge|GroupState)`)

// mayCoordinatorHaveWaited reports whether the broker's journal was full or an internal partition
// was under min ISR since the given time. A write then waits for its commit timeout, which is longer
// than the timeout of the simulated clients.
func (c *Progress) mayCoordinatorHaveWaited(b *view.Broker, since task.Instant) bool {
	return c.IsExcused(excuse.CoordinatorTimeout, protocol.ErrNone, since, b.ID) || c.IsCluster() && c.AnyPartition(func(p *metadata.Partition) bool {
		return protocol.IsInternal(p.Topic) && c.availability.underMinISRUntil[view.KeyOf(p)] >= since
	})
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
