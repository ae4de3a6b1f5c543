package sim

import (
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/task"
	"barnabas/sim/internal/rng"
)

// Brokers keep much twice: counters, indexes, caches, timers and holds follow from other state. One that does not fit any more may do harm much
// later, or in a way that looks like bad luck. So brokers are asked now and then to compute all of it anew (core.Broker.Audit), and more often
// after a change of leaders, when most of it changes.

// maxAuditInterval is how far two audits are apart at most, half of that on average. After a change of leaders that is auditIntervalAfterElection, so many times.
const (
	maxAuditInterval           = 3 * time.Second
	auditIntervalAfterElection = 20 * time.Millisecond
	extraAuditsAfterElection   = 1
)

// auditSchedule says when a broker is audited next.
type auditSchedule struct {
	next      task.Instant
	count     uint64
	extraLeft int // so many are close to each other
}

// onLeaderChange has the broker be audited at once, and soon again.
func (s *auditSchedule) onLeaderChange(now task.Instant) {
	s.next, s.extraLeft = now, extraAuditsAfterElection
}

// auditIfDue audits the broker after a step, if it is time.
func (b *broker) auditIfDue() {
	s, schedule := b.sim, &b.auditSchedule
	now := s.kernel.Now()
	if now < schedule.next || b.process == nil {
		return
	}
	apart := maxAuditInterval
	if schedule.extraLeft > 0 {
		schedule.extraLeft--
		apart = auditIntervalAfterElection
	}
	schedule.count++
	schedule.next = now.Add(1 + time.Duration(s.kernel.Random.Below(uint64(apart), rng.StreamAudits, uint64(b.id), schedule.count)))
	a := assert.Audit{}
	b.process.Audit(&a)
	for _, violations := range a.Found {
		s.reportInternalViolation("StateFits", fmt.Sprintf("broker %d, %s", b.id, violations))
	}
	if s.cluster != nil {
		s.cluster.auditFollowers(b)
	}
}

// auditFollowers sees to it that a leader begins anew in each epoch: it knows nothing of a follower that has not heard of the epoch yet.
func (c *cluster) auditFollowers(b *broker) {
	if b.process.Replicas() == nil {
		return
	}
	for p := range b.process.Replicas().All {
		if !p.IsLeader() {
			continue
		}
		_, epoch := p.Leader()
		if c.leaders[partitionEpoch{logKey{p.Log.TopicID, p.Log.Partition}, epoch}].since != c.sim.kernel.Now() {
			continue
		}
		for _, f := range c.sim.brokers {
			_, end := p.FollowerOffsets(f.id)
			if f == b || end < 0 || f.process == nil || f.process.Replicas() == nil {
				continue
			}
			if its := f.process.Replicas().Find(p.Log.TopicID, p.ID); its == nil {
				continue
			} else if _, known := its.Leader(); known < epoch {
				c.sim.reportInternalViolation("FollowersAsTold", fmt.Sprintf("broker %d begins to lead %s in epoch %d, and takes broker %d for one that has it up to %d, which has not heard of that epoch",
					b.id, p.Log.Name, epoch, f.id, end))
			}
		}
	}
}

// findMemoryLeak says what the broker holds for clients that are gone, or nothing.
func (b *broker) findMemoryLeak() string {
	a := assert.Audit{Quiet: true}
	if b.process.Audit(&a); len(a.Found) > 0 {
		return a.Found[0]
	}
	return ""
}
