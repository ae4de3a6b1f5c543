package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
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
		}
	}
}

// checkRemovalsJustified checks one partition change. It exempts replicas that were reassigned
// away, and leadership that returns to the preferred replica.
func (c *cluster) checkRemovalsJustified(p *metadata.Partition, was assignment) {
	for _, id := range was.isr {
		if !p.IsInISR(id) && slices.Contains(p.Replicas, id) && c.hasCaughtUp(p, id, was.leader) && !c.mayBeRemoved(id, was.leader) {
			c.sim.reportInternalViolation("LostWithoutReason", fmt.Sprintf("%s-%d: broker %d was removed from the ISR of leader %d, although no fault disrupted either%s", p.Topic, p.ID, id, was.leader, c.sim.describeReplicas()))
		}
	}
	if id := was.leader; id != metadata.NoLeader && p.Leader != id && p.Leader != p.Replicas[0] && slices.Contains(p.Replicas, id) && !c.mayBeRemoved(id, id) {
		c.sim.reportInternalViolation("LostWithoutReason", fmt.Sprintf("%s-%d: leadership moved from broker %d to broker %d, although no fault disrupted the former%s", p.Topic, p.ID, id, p.Leader, c.sim.describeReplicas()))
	}
}

// hasCaughtUp reports whether the replica has everything that its leader has. A replica that is
// behind may simply be slower than the producers.
func (c *cluster) hasCaughtUp(p *metadata.Partition, id, leader int32) bool {
	if leader == metadata.NoLeader {
		return false
	}
	key := logKey{p.TopicID, p.ID}
	has, _ := c.sim.broker(id).durableEndOf(key, commitPoint{})
	leaderEnd, _ := c.sim.broker(leader).durableEndOf(key, commitPoint{})
	return has >= leaderEnd
}

// mayBeRemoved reports whether a fault may have separated the broker from its leader or the
// controller for long enough to lose its ISR membership or leadership.
func (c *cluster) mayBeRemoved(id, leader int32) bool {
	s, configs := c.sim, c.sim.brokers[0].config
	if c.inOutage || !planinfo.IsReliable(&s.plan.Network) {
		return true // an outage is in effect, or the network may be slower than the producers
	}
	lag := configs.Duration("replica.lag.time.max.ms")
	if lag < 2*configs.Duration("replica.fetch.wait.max.ms") || lag < configs.Duration("replica.fetch.backoff.ms") {
		return true // followers fetch too rarely for that lag limit, or back off too long after an early fetch
	}
	s.updateDisruptions()
	progress := &s.progress
	since := s.kernel.Now().Add(-lag - configs.Duration("broker.session.timeout.ms") - failureDetectionSlack)
	disrupted := func(id int32) bool { return id != metadata.NoLeader && progress.disruptedUntil[id-1] > since }
	return max(progress.partitionedUntil, progress.packetDelay.until, s.healedAt, task.Instant(0)) > since || disrupted(id) || disrupted(leader) || s.votersDisruptedSince(since)
}
