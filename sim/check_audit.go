package sim

import (
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/task"
	"barnabas/sim/internal/rng"
)

// Brokers hold a lot of derived state: counters, indexes, caches, timers and references. If it
// becomes inconsistent, the harm may appear much later or look like bad luck. The simulator
// therefore has brokers recompute it periodically (core.Broker.Audit), and more often after a
// leader change, when most of it changes.

// The interval between two audits is uniformly random up to maxAuditInterval. After a leader
// change, the next extraAuditsAfterElection intervals are at most auditIntervalAfterElection.
const (
	maxAuditInterval           = 3 * time.Second
	auditIntervalAfterElection = 20 * time.Millisecond
	extraAuditsAfterElection   = 1
)

// auditSchedule tracks when a broker is audited next.
type auditSchedule struct {
	next      task.Instant
	count     uint64
	extraLeft int // remaining audits with the short interval
}

// onLeaderChange schedules an immediate audit, and another one soon after.
func (s *auditSchedule) onLeaderChange(now task.Instant) {
	s.next, s.extraLeft = now, extraAuditsAfterElection
}

// auditIfDue audits the broker after a step if an audit is due.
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
		s.cluster.auditVoters(b)
	}
}

// auditFollowers checks that a leader resets its follower state in each leader epoch: it must not
// know the log end of a follower that has not yet learned of the epoch.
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
				c.sim.reportInternalViolation("FollowersAsTold", fmt.Sprintf("broker %d became leader of %s in epoch %d and assumes that broker %d has replicated up to %d, but that broker does not know the epoch yet",
					b.id, p.Log.Name, epoch, f.id, end))
			}
		}
	}
}

// findMemoryLeak describes state that the broker retains for disconnected clients, or returns "".
func (b *broker) findMemoryLeak() string {
	a := assert.Audit{Quiet: true}
	if b.process.Audit(&a); len(a.Found) > 0 {
		return a.Found[0]
	}
	return ""
}
