package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
)

// A replica that is removed from the ISR, or a broker that loses leadership, recovers soon and no
// record is lost. Needless ISR shrinks and leader changes would therefore break no other invariant,
// although they add latency and reduce redundancy. Each one needs a cause.

// assignment is the leader, ISR and replicas of a partition as of its last metadata change.
type assignment struct {
	leader        int32
	isr, replicas []int32
	target        []int32 // the target of the current reassignment, or nil
}

func assignmentOf(p *metadata.Partition) assignment {
	now := assignment{leader: p.Leader, isr: slices.Clone(p.ISR), replicas: slices.Clone(p.Replicas)}
	if p.IsMoving() {
		now.target = slices.Clone(p.Target())
	}
	return now
}

func (l assignment) equal(q assignment) bool {
	return l.leader == q.leader && slices.Equal(l.isr, q.isr) && slices.Equal(l.replicas, q.replicas) && slices.Equal(l.target, q.target)
}

// failureDetectionSlack bounds the time from the end of a disruption until the cluster has
// committed the resulting changes.
const failureDetectionSlack = 5 * time.Second

// checkAssignmentChanges checks the ISR and leader changes of the topics' partitions.
func (c *cluster) checkAssignmentChanges(topics []protocol.UUID) {
	for _, id := range topics {
		t := c.image.Topic(id)
		if t == nil {
			continue
		}
		for _, p := range t.Partitions.All {
			key := logKey{id, p.ID}
			now := assignmentOf(p)
			was, known := c.assignments[key]
			if known && was.equal(now) {
				continue
			}
			c.assignments[key] = now
			if known && was.leader != now.leader {
				c.lastLeaderChange = c.sim.kernel.Now()
			}
			c.sim.trace(func() string {
				return fmt.Sprintf("metadata committed: %s-%d has leader %d in epoch %d, ISR %d, replicas %d, ELR %d", p.Topic, p.ID, p.Leader, p.LeaderEpoch, p.ISR, p.Replicas, p.ELR)
			})
			if known {
				c.trackPartitionCoverage(now, was)
				c.checkRemovalsJustified(p, was)
			}
			c.electIfOnlyOnLostDisk(p)
		}
	}
}

// checkRemovalsJustified checks one partition change. It exempts replicas that were reassigned
// away, and leadership that returns to the preferred replica.
func (c *cluster) checkRemovalsJustified(p *metadata.Partition, was assignment) {
	since := c.sim.kernel.Now().Add(-c.removalWindow())
	for _, id := range was.isr {
		if !p.IsInISR(id) && slices.Contains(p.Replicas, id) && c.hasKeptUp(p, id, was.leader, since) &&
			!c.sim.isExcused(excuse.ISRShrink, protocol.ErrNone, since, id, was.leader) {
			c.sim.reportInternalViolation("LostWithoutReason", fmt.Sprintf("%s-%d: broker %d was removed from the ISR of leader %d, although no fault disrupted either%s", p.Topic, p.ID, id, was.leader, c.sim.describeReplicas()))
		}
	}
	if id := was.leader; id != metadata.NoLeader && p.Leader != id && p.Leader != p.Replicas[0] && slices.Contains(p.Replicas, id) &&
		!c.sim.isExcused(excuse.LeaderChange, protocol.ErrNone, since, id) {
		c.sim.reportInternalViolation("LostWithoutReason", fmt.Sprintf("%s-%d: leadership moved from broker %d to broker %d, although no fault disrupted the former%s", p.Topic, p.ID, id, p.Leader, c.sim.describeReplicas()))
	}
}

// removalWindow returns for how long after its end a disruption can explain a removal.
func (c *cluster) removalWindow() time.Duration {
	configs := c.sim.brokers[0].config
	return configs.Duration("replica.lag.time.max.ms") + configs.Duration("broker.session.timeout.ms") + failureDetectionSlack
}

// hasKeptUp reports whether the replica has everything that its leader has, and has not lagged
// since the given time. A replica that lags may simply be slower than the producers, and one whose
// fetcher waited for the disk could not fetch any partition of that leader (rule S2).
func (c *cluster) hasKeptUp(p *metadata.Partition, id, leader int32, since task.Instant) bool {
	lagged := c.followerLags[followerKey{logKey{p.TopicID, p.ID}, id}].exceededAt
	lagged = max(lagged, c.fetcherStalledAt[fetcherKey{id, leader}])
	return leader != metadata.NoLeader && c.followersCanKeepUp() && !c.isBehind(p, id, leader) && (lagged == 0 || lagged < since)
}

func (c *cluster) isBehind(p *metadata.Partition, id, leader int32) bool {
	key := logKey{p.TopicID, p.ID}
	has, _ := c.sim.broker(id).durableEndOf(key, commitPoint{})
	leaderEnd, _ := c.sim.broker(leader).durableEndOf(key, commitPoint{})
	return has < leaderEnd
}

// followersCanKeepUp reports whether followers fetch often enough for replica.lag.time.max.ms, also
// when they back off after an early fetch and then wait for the fetch of their other partitions.
func (c *cluster) followersCanKeepUp() bool {
	configs := c.sim.brokers[0].config
	wait := configs.Duration("replica.fetch.wait.max.ms")
	return configs.Duration("replica.lag.time.max.ms") >= wait+max(wait, configs.Duration("replica.fetch.backoff.ms"))
}

// followerKey identifies a partition's replica on one broker.
type followerKey struct {
	logKey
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

// trackPendingWrite records a stall of the follower's fetcher while one of its writes has been
// pending for longer than limit. A slow disk has such outliers without any fault in the plan.
func (c *cluster) trackPendingWrite(p *metadata.Partition, id int32, limit time.Duration) {
	b, key, now := c.sim.broker(id), followerKey{logKey{p.TopicID, p.ID}, id}, c.sim.kernel.Now()
	var log *storage.Log
	if id != p.Leader && b != nil && b.up {
		if log = b.process.Directory().Find(p.TopicID, p.ID); log == nil {
			// A broker creates a replica only once it has synced the metadata record (rule S9).
			log = b.process.Directory().Find(protocol.MetadataTopicID(), 0)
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
// a removal would be a violation. c may be nil. Scenarios have an exact model of the ISR instead.
func (c *cluster) sampleFollowers() {
	if c == nil || c.sim.scenario != nil {
		return
	}
	s, since := c.sim, c.sim.kernel.Now().Add(-c.removalWindow())
	now, maxLag := s.kernel.Now(), s.brokers[0].config.Duration("replica.lag.time.max.ms")/2
	counts := now.Sub(c.followersCountedAt) >= time.Second
	if counts {
		c.followersCountedAt = now
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			for _, id := range p.Replicas {
				c.trackPendingWrite(p, id, maxLag)
			}
			for _, id := range p.ISR {
				switch {
				case p.Leader == metadata.NoLeader:
				case id != p.Leader:
					c.trackLag(p, id, maxLag)
					if counts && c.followersCanKeepUp() {
						s.causes.Examine(excuse.ISRShrink, c.hasKeptUp(p, id, p.Leader, since), since, id, p.Leader)
					}
				case counts:
					s.causes.Examine(excuse.LeaderChange, true, since, id)
				}
			}
		}
	}
}

// trackLag records whether the follower is behind, and whether it has been for longer than limit.
func (c *cluster) trackLag(p *metadata.Partition, id int32, limit time.Duration) {
	key, now := followerKey{logKey{p.TopicID, p.ID}, id}, c.sim.kernel.Now()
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
