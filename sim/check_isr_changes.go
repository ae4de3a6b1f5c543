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

// A replica that falls out of sync, or a broker that leads no more, is back soon, and no record is lost. So a broker that loses its place without
// a cause would do all that is promised, only later, and with fewer copies meanwhile.

// assignment is how a partition was led when its metadata last changed.
type assignment struct {
	leader        int32
	isr, replicas []int32
	target        []int32 // of a move; nil: it does not move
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

// failureDetectionSlack is how long it takes at most from the end of a silence until others have agreed on what follows from it.
const failureDetectionSlack = 5 * time.Second

// checkAssignmentChanges judges who has lost a place in partitions of these topics.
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
				return fmt.Sprintf("committed: %s-%d is led by %d in epoch %d, in sync are %d of %d, and eligible %d", p.Topic, p.ID, p.Leader, p.LeaderEpoch, p.ISR, p.Replicas, p.ELR)
			})
			if known {
				c.trackPartitionCoverage(now, was)
				c.checkRemovalsJustified(p, was)
			}
		}
	}
}

// checkRemovalsJustified judges a change of one partition. Who is no replica of it any more was moved away, and operators and brokers give the leadership
// back to the first replica.
func (c *cluster) checkRemovalsJustified(p *metadata.Partition, was assignment) {
	for _, id := range was.isr {
		if !p.IsInISR(id) && slices.Contains(p.Replicas, id) && c.hasCaughtUp(p, id, was.leader) && !c.mayBeRemoved(id, was.leader) {
			c.sim.reportInternalViolation("LostWithoutReason", fmt.Sprintf("%s-%d: broker %d is no longer in sync with leader %d, and nothing has hindered them%s", p.Topic, p.ID, id, was.leader, c.sim.describeReplicas()))
		}
	}
	if id := was.leader; id != metadata.NoLeader && p.Leader != id && p.Leader != p.Replicas[0] && slices.Contains(p.Replicas, id) && !c.mayBeRemoved(id, id) {
		c.sim.reportInternalViolation("LostWithoutReason", fmt.Sprintf("%s-%d: broker %d led, and now broker %d does, though nothing has hindered the first%s", p.Topic, p.ID, id, p.Leader, c.sim.describeReplicas()))
	}
}

// hasCaughtUp says whether the replica has everything that its leader has. One that has not may be slower than who writes.
func (c *cluster) hasCaughtUp(p *metadata.Partition, id, leader int32) bool {
	if leader == metadata.NoLeader {
		return false
	}
	key := logKey{p.TopicID, p.ID}
	has, _ := c.sim.broker(id).durableEndOf(key, commitPoint{})
	leaderEnd, _ := c.sim.broker(leader).durableEndOf(key, commitPoint{})
	return has >= leaderEnd
}

// mayBeRemoved says whether something may have kept the broker from its leader, or from the controller, for as long as it takes to lose its place.
func (c *cluster) mayBeRemoved(id, leader int32) bool {
	s, configs := c.sim, c.sim.brokers[0].config
	if c.inOutage || !planinfo.IsReliable(&s.plan.Network) {
		return true // a fault stays, or the network is slower than who writes
	}
	lag := configs.Duration("replica.lag.time.max.ms")
	if lag < 2*configs.Duration("replica.fetch.wait.max.ms") || lag < configs.Duration("replica.fetch.backoff.ms") {
		return true // followers fetch too seldom for that, or pause too long when they have asked a leader too early
	}
	s.updateDisruptions()
	progress := &s.progress
	since := s.kernel.Now().Add(-lag - configs.Duration("broker.session.timeout.ms") - failureDetectionSlack)
	disrupted := func(id int32) bool { return id != metadata.NoLeader && progress.disruptedUntil[id-1] > since }
	return max(progress.partitionedUntil, progress.packetDelay.until, s.healedAt, task.Instant(0)) > since || disrupted(id) || disrupted(leader) || s.votersDisruptedSince(since)
}
