package check

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// ISRChanges requires a cause for each ISR shrink and leader change. A replica that is removed from
// the ISR, or a broker that loses leadership, recovers soon and no record is lost. Needless changes
// would therefore break no other invariant, although they add latency and reduce redundancy.
type ISRChanges struct {
	env              *Env
	replicas         *Replicas
	assignments      map[view.LogKey]Assignment
	followerLags     map[followerKey]followerLag
	pendingWrites    map[followerKey]pendingWrite
	fetcherStalledAt map[fetcherKey]task.Instant
	removals         map[followerKey]requestedRemoval
	countedAt        task.Instant

	LastLeaderChange task.Instant // of any partition
}

// Assignment is the leader, ISR and replicas of a partition as of its last metadata change.
type Assignment struct {
	Leader        int32
	ISR, Replicas []int32
	Target        []int32 // the target of the current reassignment, or nil
	unverified    []int32
	epoch         int32 // the partition epoch
}

// followerKey identifies a partition's replica on one broker.
type followerKey struct {
	view.LogKey
	broker int32
}

// followerLag tracks a follower that is behind its leader.
type followerLag struct {
	behindSince task.Instant // 0 if it is not behind
	exceededAt  task.Instant // when it was last behind for over half of replica.lag.time.max.ms
}

// fetcherKey identifies the fetcher with which one broker follows another.
type fetcherKey struct{ follower, leader int32 }

// pendingWrite is a follower's append, log start offset or caught-up epoch that is not durable yet.
type pendingWrite struct {
	durableStart, durableEnd record.Offset
	since                    task.Instant
}

func newISRChanges(e *Env, replicas *Replicas) *ISRChanges {
	return &ISRChanges{
		env: e, replicas: replicas, assignments: make(map[view.LogKey]Assignment), followerLags: make(map[followerKey]followerLag),
		pendingWrites: make(map[followerKey]pendingWrite), fetcherStalledAt: make(map[fetcherKey]task.Instant),
		removals: make(map[followerKey]requestedRemoval),
	}
}

// Check checks the committed metadata of a partition, and reports whether its assignment has
// changed. was is nil for a new partition.
func (c *ISRChanges) Check(p *metadata.Partition) (was *Assignment, hasChanged bool) {
	now := Assignment{Leader: p.Leader, ISR: slices.Clone(p.ISR), Replicas: slices.Clone(p.Replicas)}
	if p.IsMoving() {
		now.Target = slices.Clone(p.Target())
	}
	now.epoch, now.unverified = p.PartitionEpoch, c.env.modelOf(p).Unverified
	last, known := c.assignments[view.KeyOf(p)]
	c.assignments[view.KeyOf(p)] = now
	if known && last.Leader == now.Leader && slices.Equal(last.ISR, now.ISR) && slices.Equal(last.Replicas, now.Replicas) && slices.Equal(last.Target, now.Target) {
		return nil, false
	}
	c.env.Trace(func() string {
		return fmt.Sprintf("metadata committed: %s-%d has leader %d in epoch %d, ISR %d, replicas %d, ELR %d", p.Topic, p.ID, p.Leader, p.LeaderEpoch, p.ISR, p.Replicas, p.ELR)
	})
	if !known {
		return nil, true
	}
	if last.Leader != now.Leader {
		c.LastLeaderChange = c.env.Now()
	}
	c.checkRemovalsJustified(p, last)
	return &last, true
}

// checkRemovalsJustified checks one partition change. It exempts replicas that were reassigned
// away, and leadership that returns to the preferred replica.
func (c *ISRChanges) checkRemovalsJustified(p *metadata.Partition, was Assignment) {
	if was.Leader == metadata.NoLeader {
		return
	}
	before := c.env.modelOf(p)
	before.Leader, before.ISR, before.Replicas = was.Leader, was.ISR, was.Replicas
	before.Epoch, before.Unverified = was.epoch, was.unverified
	for _, id := range was.ISR {
		if p.IsInISR(id) || !slices.Contains(p.Replicas, id) {
			continue
		}
		c.env.poll()
		if !c.env.isBlocked(excuse.ISRShrink, c.excuseForRemoval(before, id)) {
			c.env.reportInternalf("LostWithoutReason", "%s-%d: broker %d was removed from the ISR of leader %d, although no fault disrupted either%s",
				violation.Topic(p.Topic), violation.Index(p.ID), violation.Node(id), was.Leader,
				c.env.DescribePartition(p.Topic, p.ID))
		}
	}
	if p.Leader == was.Leader || p.Leader == p.Replicas[0] || !slices.Contains(p.Replicas, was.Leader) {
		return
	}
	c.env.poll()
	if !c.env.isBlocked(excuse.LeaderChange, c.env.Model.Leadership(before)) {
		c.env.reportInternalf("LostWithoutReason", "%s-%d: leadership moved from broker %d to broker %d, although no fault disrupted the former%s",
			violation.Topic(p.Topic), violation.Index(p.ID), violation.Node(was.Leader), p.Leader,
			c.env.DescribePartition(p.Topic, p.ID))
	}
}

// hasKeptUp reports whether the replica has everything that its leader has, and has not lagged
// recently. A replica that lags may simply be slower than the producers, and one whose
// fetcher waited for the disk could not fetch any partition of that leader (rule S2).
func (c *ISRChanges) hasKeptUp(p *metadata.Partition, id int32) bool {
	lagged := max(c.followerLags[followerKey{view.KeyOf(p), id}].exceededAt, c.fetcherStalledAt[fetcherKey{id, p.Leader}])
	hasLagged := lagged > 0 && c.env.Now().Sub(lagged) <= c.env.Model.ResumeTime()
	return c.followersCanKeepUp() && !c.isBehind(p, id, p.Leader) && !hasLagged
}

func (c *ISRChanges) isBehind(p *metadata.Partition, id, leader int32) bool {
	return c.env.Obligations.DurableEnd(c.env.Broker(id), view.KeyOf(p)) < c.env.Obligations.DurableEnd(c.env.Broker(leader), view.KeyOf(p))
}

// followersCanKeepUp reports whether followers fetch often enough for replica.lag.time.max.ms, also
// when they back off after an early fetch and then wait for the fetch of their other partitions.
func (c *ISRChanges) followersCanKeepUp() bool {
	t := c.env.Model.Timeouts
	return t.Lag >= t.FetchWait+max(t.FetchWait, t.FetchBackoff)
}

// trackPendingWrite records a stall of the follower's fetcher while one of its writes has been
// pending for longer than limit. A slow disk has such outliers without any fault in the plan.
func (c *ISRChanges) trackPendingWrite(p *metadata.Partition, id int32, limit time.Duration) {
	b, key, now := c.env.Broker(id), followerKey{view.KeyOf(p), id}, c.env.Now()
	var log *storage.Log
	if id != p.Leader && b != nil && b.Up {
		if log = b.Log(key.LogKey); log == nil {
			log = b.Log(view.MetadataKey) // a broker creates a replica only once it has synced the metadata record (rule S9)
		}
	}
	switch pending, known := c.pendingWrites[key]; {
	case log == nil || log.DurableEnd() == log.End() && log.DurableStart() == log.Start() &&
		log.DurableCaughtUpEpoch() == log.CaughtUpEpoch():
		delete(c.pendingWrites, key)
	case !known || pending.durableStart != log.DurableStart() || pending.durableEnd != log.DurableEnd():
		c.pendingWrites[key] = pendingWrite{log.DurableStart(), log.DurableEnd(), now}
	case now.Sub(pending.since) > limit:
		c.fetcherStalledAt[fetcherKey{id, p.Leader}] = now
	}
}

// sampleFollowers tracks the lag of in-sync followers, and counts once a second for which of them
// a removal would be a violation.
func (c *ISRChanges) sampleFollowers() {
	maxLag := c.env.Model.Lag / 2
	counts := c.env.Now().Sub(c.countedAt) >= time.Second
	if counts {
		c.countedAt = c.env.Now()
	}
	for p := range c.env.Partitions {
		for _, id := range p.Replicas {
			c.trackPendingWrite(p, id, maxLag)
		}
		for _, id := range p.ISR {
			switch {
			case p.Leader == metadata.NoLeader:
			case id != p.Leader:
				c.trackLag(p, id, maxLag)
				if counts && c.followersCanKeepUp() {
					c.env.Causes.Count(excuse.ISRShrink.String(), c.mustStay(p, id))
				}
			case counts:
				c.env.Causes.Count(excuse.LeaderChange.String(), !c.env.Model.Leadership(c.env.modelOf(p)).Blocks())
			}
		}
	}
}

// trackLag records whether the follower is behind, and whether it has been for longer than limit.
func (c *ISRChanges) trackLag(p *metadata.Partition, id int32, limit time.Duration) {
	key, now := followerKey{view.KeyOf(p), id}, c.env.Now()
	lag, isBehind := c.followerLags[key], c.isBehind(p, id, p.Leader)
	switch {
	case lag.behindSince == 0 && !isBehind:
		return
	case lag.behindSince == 0:
		lag.behindSince = now
	case now.Sub(lag.behindSince) > limit:
		lag.exceededAt = now
	}
	if !isBehind {
		lag.behindSince = 0
	}
	c.followerLags[key] = lag
}
