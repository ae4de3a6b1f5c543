package check

import (
	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// In-sync replicas have their leader's log start offset (rule S28). They may differ only while a
// deletion is under way, or if the leader was elected before it learned of one.

// recordStart tracks the highest log start offset of a partition that no follower chose. Recovery
// chooses none, unless the run began with the log.
func (c *Replicas) recordStart(log *storage.Log, before, now cleanupProgress) {
	if before.isKnown && (now.start <= before.start || before.isFollower && now.isFollower) {
		return
	}
	key := view.KeyOfLog(log)
	if decided, isTracked := c.decidedStarts[key]; before.isKnown || !isTracked {
		c.decidedStarts[key] = max(decided, now.start)
	}
}

// CheckStartOffsets checks that no in-sync replica has deleted records on its own. It reports whether
// one has yet to reach leaderStart, which is a violation too if that deletion is overdue.
func (c *Checkers) CheckStartOffsets(p *metadata.Partition, leaderStart record.Offset, isOverdue bool) (isUnderWay bool) {
	key := view.KeyOf(p)
	for _, id := range p.ISR {
		b := c.Broker(id)
		if b == nil || b.Replica(key) == nil { // a scenario may play a follower itself
			continue
		}
		switch start, decided := b.Log(key).Start(), c.Replicas.decidedStarts[key]; {
		case start > decided:
			c.reportInternalf("ReplicasDisagree", "%s-%d: in-sync broker %d has log start offset %d, but no leader has deleted beyond %d",
				violation.Topic(p.Topic), violation.Index(p.ID), violation.Node(id), start, decided)
			return false
		case start < leaderStart && isOverdue:
			c.reportInternalf("ReplicasDisagree", "%s-%d: in-sync broker %d still has log start offset %d, but its leader has %d",
				violation.Topic(p.Topic), violation.Index(p.ID), violation.Node(id), start, leaderStart)
			return false
		case start < leaderStart:
			isUnderWay = true
		}
	}
	return isUnderWay
}
