package check

import (
	"time"

	"barnabas/core/assert"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/generate/rng"
)

// Audits has brokers recompute their derived state (core.Broker.Audit): counters, indexes, caches,
// timers and references. If that becomes inconsistent, the harm may appear much later or look like
// bad luck. Audits are periodic, and more frequent after a leader change, when most of it changes.
type Audits struct {
	env       *Env
	replicas  *Replicas
	schedules perBroker[auditSchedule]
}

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
func (c *Audits) onLeaderChange(b *view.Broker) {
	schedule := c.schedules.of(b)
	schedule.next, schedule.extraLeft = c.env.Now(), extraAuditsAfterElection
}

// CheckIfDue audits the broker after a step if an audit is due.
func (c *Audits) CheckIfDue(b *view.Broker) {
	if b.Process != nil && c.env.Now() >= c.schedules.of(b).next {
		c.Check(b)
	}
}

// Check audits a running broker.
func (c *Audits) Check(b *view.Broker) {
	schedule, apart := c.schedules.of(b), maxAuditInterval
	if schedule.extraLeft > 0 {
		schedule.extraLeft--
		apart = auditIntervalAfterElection
	}
	schedule.count++
	schedule.next = c.env.Now().Add(1 + time.Duration(c.env.Random.Below(uint64(apart), rng.StreamAudits, uint64(b.ID), schedule.count)))
	for _, violations := range c.env.audit(b, assert.Audit{}) {
		c.env.reportInternalf("StateFits", "broker %d, %s", violation.Node(b.ID), violations)
	}
	if c.env.IsCluster() {
		c.checkFollowers(b)
		c.checkVoters(b)
	}
}

// audit returns the findings of a broker's audit.
func (e *Env) audit(b *view.Broker, a assert.Audit) []string {
	b.Process.Audit(&a)
	return a.Found
}

// checkFollowers checks that a leader resets its follower state in each leader epoch: it must not
// know the log end of a follower that has not yet learned of the epoch.
func (c *Audits) checkFollowers(b *view.Broker) {
	for p := range b.Replicas {
		key := view.KeyOfLog(p.Log)
		_, epoch := p.Leader()
		if !p.IsLeader() || c.replicas.leaders[partitionEpoch{key, epoch}].since != c.env.Now() {
			continue
		}
		for _, f := range c.env.Brokers {
			_, end := p.FollowerOffsets(f.ID)
			if f == b || end < 0 || f.Replica(key) == nil {
				continue
			}
			if _, known := f.Replica(key).Leader(); known < epoch {
				c.env.reportInternalf("FollowersAsTold", "broker %d became leader of %s in epoch %d and assumes that broker %d has replicated up to %d, but that broker does not know the epoch yet",
					violation.Node(b.ID), violation.Partition(p.Log.Name), epoch, f.ID, end)
			}
		}
	}
}

// checkVoters checks that a node whose metadata log is exactly the committed one has the committed
// voter set. Voters change one at a time, so a change that outlives its record alters their number.
func (c *Audits) checkVoters(b *view.Broker) {
	q := b.Process.Quorum()
	if !b.Up || q.End() != c.env.Image.End || b.Process.Image().End != c.env.Image.End {
		return
	}
	if q.VoterCount() != len(c.env.VoterSet) || q.KRaftVersion() > 0 != c.env.VotersHaveDirectoryIDs() {
		c.env.reportQuorumf("MetadataAgree", "metadata at offset %d: broker %d has %d voters and kraft.version=%d, but the committed voters are %v",
			c.env.Image.End, violation.Node(b.ID), q.VoterCount(), q.KRaftVersion(), c.env.VoterSet)
	}
}
