package check

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/outage"
)

// Liveness describes the work that the cluster and its clients have not finished, for the phases
// that wait for it. Each of its Pending methods returns "" if there is none.
type Liveness struct {
	env                  *Env
	repair               *Repair
	tiering              *Tiering
	readProgress         int64        // the sum of all reader positions at the last check
	readProgressAt       task.Instant // when readProgress last changed
	lastExcusedBootstrap task.Instant
}

// readStallTimeout is how long readers may make no progress before they count as stuck.
const readStallTimeout = 5 * time.Second

// remoteCacheHold is how long a broker keeps cached remote records for a reader that does not
// return, while the loads of other readers wait for that memory.
const remoteCacheHold = 5 * time.Second

// AreReadersAdvancing reports whether consumers or followers have advanced in the last few seconds.
func (c *Liveness) AreReadersAdvancing() bool {
	total := int64(0)
	for _, one := range append(slices.Clip(c.env.Clients), c.env.FinalReader) {
		if one != nil {
			for _, consumer := range one.Consumers {
				total += consumer.Position()
			}
			for _, m := range one.Members {
				total += m.RecordsRead()
			}
		}
	}
	if c.env.IsCluster() {
		for _, b := range c.env.Brokers {
			for p := range b.Replicas {
				total += int64(p.Log.DurableEnd())
			}
		}
	}
	if total != c.readProgress || slices.ContainsFunc(c.env.Brokers, c.env.isSendingLongResponse) {
		c.readProgress, c.readProgressAt = total, c.env.Now()
	}
	timeout := readStallTimeout
	if _, queued := c.env.Causes.ExcusedUntil(excuse.RemoteReadQueued, c.env.BrokerIDs()...); queued > c.readProgressAt {
		timeout += remoteCacheHold
	}
	return c.env.Now().Sub(c.readProgressAt) < timeout
}

// isSendingLongResponse reports whether a slow link was carrying a long response of the broker
// during the last Interval.
func (e *Env) isSendingLongResponse(b *view.Broker) bool {
	_, until := e.Causes.ExcusedUntil(excuse.SlowRead, b.ID)
	return until > 0 && until.Add(Interval) >= e.Now()
}

// AwaitsOnlyStore reports whether a fault of the object store during the last period explains why
// the cluster has not settled. Brokers must be up, and partitions must have leaders. Unless a replica
// waits for the store, they must also be fully replicated, and producers and readers of local records
// finished.
func (c *Liveness) AwaitsOnlyStore(period time.Duration) bool {
	if !c.env.HasStore || c.PendingBrokers() != "" {
		return false
	}
	if c.env.IsCluster() && c.env.AnyPartition(c.tiering.hasExcusedBootstrap) {
		c.lastExcusedBootstrap = c.env.Now()
	}
	if last := c.lastExcusedBootstrap; last > 0 && c.env.Now().Sub(last) < period {
		return !c.env.AnyPartition(func(p *metadata.Partition) bool { return p.Leader == metadata.NoLeader })
	}
	return c.PendingProducers() == "" && c.tiering.hasExcusedRemoteReads(period)
}

// PendingBrokers describes a broker that is not running as it should.
func (c *Liveness) PendingBrokers() string {
	for _, b := range c.env.Brokers {
		if !b.Up {
			return c.env.Subjects.Sprintf("broker %d is not up", violation.Node(b.ID))
		}
		// a controller-only zombie may continue with its own directory
		if c.env.ZombieOf(b.ID) != nil && c.env.Plan.IsBroker(int(b.ID)) {
			return c.env.Subjects.Sprintf("a zombie process of broker %d has not exited", violation.Node(b.ID))
		}
	}
	return ""
}

// PendingReplication describes how a cluster whose brokers are up differs from a fully healthy one.
func (c *Liveness) PendingReplication() string {
	for _, b := range c.env.Brokers {
		if end := b.Process.Image().End; end != c.env.Image.End {
			return c.env.Subjects.Sprintf("broker %d has metadata up to %d of %d", violation.Node(b.ID), end, c.env.Image.End)
		}
	}
	for p := range c.env.Partitions {
		lacksReplica := slices.ContainsFunc(p.Replicas, func(id int32) bool { return !p.IsInISR(id) && !c.isHeld(id) })
		isStillMoving := p.IsMoving() && !slices.ContainsFunc(p.Target(), c.isHeld)
		if p.Leader == metadata.NoLeader || lacksReplica || isStillMoving {
			return c.env.Subjects.Sprintf("%s-%d has leader %d, ISR %d, replicas %d, removing replicas %d",
				violation.Topic(p.Topic), violation.Index(p.ID), p.Leader, p.ISR, p.Replicas, p.Removing)
		}
		if unverified := slices.DeleteFunc(slices.Clone(p.Unverified()), c.isHeld); len(unverified) > 0 {
			return c.env.Subjects.Sprintf("%s-%d has unverified replicas %d",
				violation.Topic(p.Topic), violation.Index(p.ID), unverified)
		}
	}
	return c.repair.pending()
}

// isHeld reports whether the broker may stay out of the ISRs because of its slow disk (rule S20).
func (c *Liveness) isHeld(id int32) bool {
	b := c.env.Broker(id)
	return b != nil && b.IsHeldAsSlow
}

// PendingCommits describes a replica whose high watermark is below its log end offset.
func (c *Liveness) PendingCommits() string {
	for _, b := range c.env.Brokers {
		for p := range b.Replicas {
			if p.HighWatermark() < p.Log.End() {
				return c.env.Subjects.Sprintf("broker %d has committed %s up to %d, but its log end offset is %d",
					violation.Node(b.ID), violation.Partition(p.Log.Name), p.HighWatermark(), p.Log.End())
			}
		}
	}
	return ""
}

// PendingPartitionsDuringOutage describes a partition that has not recovered from an outage, which
// exempts the affected brokers.
func (c *Liveness) PendingPartitionsDuringOutage(o outage.Outage) string {
	affects := func(id int32) bool { return o.Affects(id) || c.isHeld(id) }
	for p := range c.env.Partitions {
		switch {
		// no other replica has all records
		case !slices.ContainsFunc(p.ISR, func(id int32) bool { return !affects(id) }):
		case c.env.modelOf(p).NeedsAbsentMember(affects), needsHungLeader(o, c.env.modelOf(p), affects):
		case c.corruptMemberNeedsAbsent(p, affects):
		case p.Leader == metadata.NoLeader || o.Silences(p.Leader):
			return c.env.Subjects.Sprintf("%s-%d has leader %d and ISR %d",
				violation.Topic(p.Topic), violation.Index(p.ID), p.Leader, p.ISR)
		case c.env.LeaderReplica(p) == nil:
			return c.env.Subjects.Sprintf("broker %d does not know that it leads %s-%d",
				violation.Node(p.Leader), violation.Topic(p.Topic), violation.Index(p.ID))
		case slices.ContainsFunc(p.ISR, o.Silences):
			return c.env.Subjects.Sprintf("the unavailable broker is still in the ISR of %s-%d: %d",
				violation.Topic(p.Topic), violation.Index(p.ID), p.ISR)
		case slices.ContainsFunc(p.Replicas, func(id int32) bool { return !affects(id) && !p.IsInISR(id) && !c.tiering.isBootstrapExcused(p, id) }):
			return c.env.Subjects.Sprintf("%s-%d has ISR %d, but replicas %d",
				violation.Topic(p.Topic), violation.Index(p.ID), p.ISR, p.Replicas)
		case p.IsMoving() && !slices.ContainsFunc(p.Target(), affects) && !c.tiering.hasExcusedBootstrap(p):
			return c.env.Subjects.Sprintf("the reassignment of %s-%d to %d has not completed",
				violation.Topic(p.Topic), violation.Index(p.ID), p.Target())
		}
	}
	return ""
}

// corruptMemberNeedsAbsent reports whether a log comparison must wait for an absent replica, because one
// of its only two members is corrupt beyond the end of every other present log, and yields to the other
// member (rule S10).
func (c *Liveness) corruptMemberNeedsAbsent(p *metadata.Partition, isAbsent func(id int32) bool) bool {
	members := slices.DeleteFunc(slices.Concat(p.ISR, p.ELR), isAbsent)
	present := slices.DeleteFunc(slices.Clone(p.Replicas), isAbsent)
	hasVerified := len(metadata.Except(members, c.env.modelOf(p).Unverified)) > 0
	if p.Leader != metadata.NoLeader || len(members) != 2 || hasVerified || len(present) == len(p.Replicas) {
		return false
	}
	replicaOf := func(id int32) *replica.Partition { return c.env.Broker(id).Replica(view.KeyOf(p)) }
	allowsUnclean := c.env.Config().Bool("unclean.leader.election.enable")
	if allowsUnclean || slices.ContainsFunc(present, func(id int32) bool { return replicaOf(id) == nil }) {
		return false
	}
	rank := func(l *storage.Log) record.LeaderEpoch { return max(l.CaughtUpEpoch(), l.Epochs().At(l.End()-1), 0) }
	yields := func(corrupt, lesser *replica.Partition) bool {
		ranges := corrupt.Log.CorruptRanges()
		mayRepair := func(id int32) bool {
			return replicaOf(id) != corrupt && replicaOf(id).Log.End() >= ranges[len(ranges)-1][1]
		}
		hasCommitted := lesser.Log.End() >= max(corrupt.HighWatermark(), corrupt.Log.HighWatermarkFloor())
		return len(ranges) > 0 && !slices.ContainsFunc(present, mayRepair) &&
			len(lesser.Log.CorruptRanges()) == 0 && hasCommitted && rank(lesser.Log) <= rank(corrupt.Log)
	}
	a, b := replicaOf(members[0]), replicaOf(members[1])
	return yields(a, b) || yields(b, a)
}

// needsHungLeader reports whether a leader with a hung disk has no verified successor (rule S10).
func needsHungLeader(o outage.Outage, p excuse.PartitionState, isAbsent func(id int32) bool) bool {
	mayLead := func(id int32) bool { return !isAbsent(id) && !slices.Contains(p.Unverified, id) }
	return slices.Contains(o, outage.Fault{Kind: outage.HungDisk, Node: p.Leader}) && !slices.ContainsFunc(p.ISR, mayLead)
}

// MustAcceptWrites reports whether the outage leaves each partition min.insync.replicas healthy
// replicas, of which one may lead. The leaders must also reach each other, directly or through an
// unaffected broker (rule T13).
func (c *Liveness) MustAcceptWrites(o outage.Outage, partitions []ledger.Partition) bool {
	if len(o) == 0 {
		return true
	}
	hasRelay := slices.ContainsFunc(c.env.DataBrokerIDs(), func(id int32) bool { return !o.Affects(id) })
	for _, a := range partitions {
		for _, b := range partitions {
			if !hasRelay && o.Separates(c.env.PartitionByName(a).Leader, c.env.PartitionByName(b).Leader) {
				return false
			}
		}
	}
	return o.Spares(func(isAbsent func(id int32) bool) bool {
		healthy := func(ids []int32) int { return len(slices.DeleteFunc(slices.Clone(ids), isAbsent)) }
		return !slices.ContainsFunc(partitions, func(name ledger.Partition) bool {
			p := c.env.modelOf(c.env.PartitionByName(name))
			hasTooFew := healthy(p.Replicas) < p.MinISR || len(p.ISR) > 0 && healthy(p.ISR) == 0
			return hasTooFew || p.NeedsAbsentMember(isAbsent) || needsHungLeader(o, p, isAbsent)
		})
	})
}

// PendingWritesDuringOutage describes a producer that has not finished, although the unaffected members
// of its partition's ISR are enough for acks=all.
func (c *Liveness) PendingWritesDuringOutage(affects func(id int32) bool, producers []*client.Producer) string {
	for _, producer := range producers {
		p := c.env.PartitionByName(producer.Partition())
		healthy := slices.DeleteFunc(slices.Clone(p.ISR), affects)
		if p.Leader != metadata.NoLeader && len(healthy) >= c.env.MinISR(p.Leader, p.Topic, len(p.Replicas)) && !producer.Settled() {
			return producer.Pending()
		}
	}
	return ""
}

// PendingGroupsDuringOutage is PendingGroups, except that groups are exempt if any partition is
// leaderless or under min ISR, or remote records were unreadable during the last period.
func (c *Liveness) PendingGroupsDuringOutage(period time.Duration) string {
	isUnavailable := func(p *metadata.Partition) bool {
		minISR := c.env.MinISR(p.Leader, protocol.ConsumerOffsets.String(), len(p.Replicas))
		return p.Leader == metadata.NoLeader || len(p.ISR) < minISR
	}
	if c.env.AnyPartition(isUnavailable) || c.tiering.hasExcusedRemoteReads(period) {
		return ""
	}
	return c.PendingGroups()
}
